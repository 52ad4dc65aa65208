/**
 * Registry of the connected clients of all protocols, for CLIENT LIST, CLIENT KILL and INFO. Ids are never reused
 * within a process.
 */
import type { ConnectedClient, RedisClient } from './client.ts'

export class Clients {
  readonly #all = new Map<number, ConnectedClient>()
  readonly #resp = new Map<number, RedisClient>()
  #lastId = 0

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

  delete({ id }: ConnectedClient): void {
    this.#all.delete(id)
    this.#resp.delete(id)
  }
}
