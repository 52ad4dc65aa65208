/** The full client that connect() returns: keys, leases, locks, SQL and topics over a cluster's HTTP ports. */
import { type Coordination, coordination } from './coordination/coordination.ts'
import { type KeyClient, keyClient } from './keys/key-client.ts'
import { openLink } from './link/open-link.ts'
import type { Addresses, ClientOptions } from './link/settings.ts'
import { Subscriptions } from './link/subscriptions.ts'
import { type SqlClient, sqlClient } from './sql/sql-client.ts'
import { type TopicClient, topicClient } from './topics/consumer.ts'

/** A client to share across an application. It can use any node, fails over, and never applies a write twice. */
export interface Client extends KeyClient, Coordination, SqlClient, TopicClient {}

/**
 * Connects to a cluster. Resolves once one of the nodes has authenticated the client. Without addresses, it uses
 * `KVORUM_URL` and `KVORUM_PASSWORD`, and then the default ports of `kvorum cluster start` and `kvorum start`.
 */
export function connect(addresses?: Addresses, options?: ClientOptions): Promise<Client>
/** Connects to the default addresses, with options. */
export function connect(options: ClientOptions): Promise<Client>
export async function connect(
  addresses?: Addresses | ClientOptions,
  options?: ClientOptions,
): Promise<Client> {
  const link = await openLink(addresses, options)
  const subscriptions = new Subscriptions(link)
  return {
    ...keyClient(link, subscriptions),
    ...coordination(link, subscriptions),
    ...sqlClient(link, subscriptions),
    ...topicClient(link),
  }
}
