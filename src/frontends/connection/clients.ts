/**
 * Registry of the connected clients of all protocols, for CLIENT LIST, CLIENT KILL and INFO. Ids are never reused
 * within a process.
 */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import type { Principal } from '../../api/execute.ts'
import type { ConnectedClient, RedisClient } from './client.ts'

/** Sockets beyond the connection limit are not accepted, so the pool's reserve has to lie within that limit. */
const USERS_FRACTION = 0.8
export const TOO_MANY_OF_ACCOUNT =
  'the account has too many connections to this node; close some, or raise --max-clients'

export class Clients {
  readonly #all = new Map<number, ConnectedClient>()
  readonly #resp = new Map<number, RedisClient>()
  /** The connections of the accounts with the role `user`. */
  readonly #pool = new AccountPool({ node: Number.POSITIVE_INFINITY })
  readonly #claims = new Map<number, PoolClaim>()
  readonly #limit: () => number
  #lastId = 0

  /** `limit` returns the node's current connection limit. */
  constructor(limit: () => number) {
    this.#limit = limit
  }

  /** By id, in order of connection. */
  get all(): ReadonlyMap<number, ConnectedClient> {
    return this.#all
  }

  /** The RESP clients. */
  get resp(): ReadonlyMap<number, RedisClient> {
    return this.#resp
  }

  nextId(): number {
    return ++this.#lastId
  }

  add(client: ConnectedClient): void {
    this.#all.set(client.id, client)
  }

  addResp(client: RedisClient): void {
    this.add(client)
    this.#resp.set(client.id, client)
  }

  /** R20: counts a client that has logged in. Returns false if its account has used up its share of connections. */
  admit({ id }: Pick<ConnectedClient, 'id'>, principal: Principal): boolean {
    const { account } = principal
    // A connection stays counted after a request without credentials, such as a probe.
    if (account?.now?.role !== 'user' || !this.#all.has(id)) return true
    const previous = this.#claims.get(id)
    if (previous?.principal.account?.name === account.name) return true
    previous?.release()
    const hasRoom = this.#pool.roomFor(principal, Math.ceil(USERS_FRACTION * this.#limit())) >= 1
    if (hasRoom) this.#claims.set(id, this.#pool.open(principal))
    // A multiplexed connection stays open after a refusal, so its previous account still pays for it.
    this.#claims.get(id)?.add(1)
    return hasRoom
  }

  delete({ id }: ConnectedClient): void {
    this.#claims.get(id)?.release()
    this.#claims.delete(id)
    this.#all.delete(id)
    this.#resp.delete(id)
  }
}
