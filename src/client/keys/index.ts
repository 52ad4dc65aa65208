/** The public entry point `kvorum/keys`: the client without leases and SQL, for small browser bundles. */
import { openLink } from '../link/open-link.ts'
import type { Addresses, ClientOptions } from '../link/settings.ts'
import { Subscriptions } from '../link/subscriptions.ts'
import { type KeyClient, keyClient } from './key-client.ts'

export { KvorumError } from '../link/error.ts'
export type { KeyClient } from './key-client.ts'

/**
 * Connects to a cluster. Resolves once one of the nodes has authenticated the client. Without addresses, it uses
 * `KVORUM_URL` and `KVORUM_PASSWORD`, and then the default ports of `kvorum cluster start` and `kvorum start`.
 */
export function connect(addresses?: Addresses, options?: ClientOptions): Promise<KeyClient>
/** Connects to the default addresses, with options. */
export function connect(options: ClientOptions): Promise<KeyClient>
export async function connect(
  addresses?: Addresses | ClientOptions,
  options?: ClientOptions,
): Promise<KeyClient> {
  const link = await openLink(addresses, options)
  return keyClient(link, new Subscriptions(link))
}
