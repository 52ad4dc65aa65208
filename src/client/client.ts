/** The client that connect() gives: keys, leases, locks and SQL over the HTTP ports of a cluster. */
import { type Coordination, coordination } from './coordination/coordination.ts'
import { type KeyClient, keyClient } from './keys/key-client.ts'
import { openLink } from './link/open-link.ts'
import type { Addresses, ClientOptions } from './link/settings.ts'
import { Subscriptions } from './link/subscriptions.ts'
import { type SqlClient, sqlClient } from './sql/sql-client.ts'

/** One for a whole program: it asks any node, goes on at another when that fails, and applies no write twice. */
export interface Client extends KeyClient, Coordination, SqlClient {}

/** Resolves when one of the nodes has let the client in. */
export async function connect(addresses: Addresses, options: ClientOptions = {}): Promise<Client> {
  const link = await openLink(addresses, options)
  const subscriptions = new Subscriptions(link)
  return {
    ...keyClient(link, subscriptions),
    ...coordination(link, subscriptions),
    ...sqlClient(link, subscriptions),
  }
}
