/** The public entry point `kvorum/keys`: the client without leases and SQL, for small browser bundles. */
import { openLink } from '../link/open-link.ts'
import type { Addresses, ClientOptions } from '../link/settings.ts'
import { Subscriptions } from '../link/subscriptions.ts'
import { type KeyClient, keyClient } from './key-client.ts'

export { KvorumError } from '../link/error.ts'
export type { KeyClient } from './key-client.ts'

/** Connects to a cluster. Resolves once one of the nodes has authenticated the client. */
export async function connect(addresses: Addresses, options: ClientOptions = {}): Promise<KeyClient> {
  const link = await openLink(addresses, options)
  return keyClient(link, new Subscriptions(link))
}
