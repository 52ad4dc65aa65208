/** Client load: clients spread evenly over nodes, each with one request in flight, and their reply times per node. */
import assert from 'node:assert/strict'
import type { NodeProcess } from './node-process.ts'
import { until } from './wait.ts'

export interface LoadClient {
  readonly node: NodeProcess
  readonly kind: string
  /** The key that it writes, for failure messages. */
  readonly key: string
  readonly acknowledged: number
  /** How often its connection broke. */
  readonly breaks: number
  /** Errors that it received and that no client should ever see. */
  readonly errors: readonly string[]
  /** Stops once the request in flight is answered. */
  stop(): Promise<void>
}

/** Reply timestamps by node. Clients append to them. */
export type ReplyTimes = ReadonlyMap<NodeProcess, number[]>

export function replyTimesOf(nodes: readonly NodeProcess[]): ReplyTimes {
  return new Map(nodes.map((node) => [node, []]))
}

export class ClientLoad<Client extends LoadClient = LoadClient> {
  readonly clients: readonly Client[]
  readonly #stamps: ReplyTimes

  constructor(clients: readonly Client[], stamps: ReplyTimes) {
    this.clients = clients
    this.#stamps = stamps
  }

  get acknowledged(): number {
    return this.clients.reduce((sum, client) => sum + client.acknowledged, 0)
  }

  of(nodes: readonly NodeProcess[]): Client[] {
    return this.clients.filter((client) => nodes.includes(client.node))
  }

  /** Clears the reply times, so that gap() covers only what follows. */
  mark(): void {
    for (const stamps of this.#stamps.values()) stamps.length = 0
  }

  /** The number of replies from a node since mark(). */
  answersAt(node: NodeProcess): number {
    return this.#stamps.get(node)?.length ?? 0
  }

  /** The longest time since mark() in which no client of `nodes` was answered, in milliseconds. */
  gap(nodes: readonly NodeProcess[]): number {
    const all = nodes.flatMap((node) => this.#stamps.get(node) ?? []).sort((a, b) => a - b)
    let longest = 0
    for (let i = 1; i < all.length; i++) longest = Math.max(longest, (all[i] ?? 0) - (all[i - 1] ?? 0))
    return Math.round(longest * 10) / 10
  }

  /** Waits until each of `nodes` has sent `count` replies since mark(). */
  async answers(nodes: readonly NodeProcess[], count: number): Promise<void> {
    await until(`${count} answers at ${nodes.map((node) => node.name).join(', ')}`, (saw) => {
      saw(this.of(nodes).flatMap(({ errors }) => errors))
      return nodes.every((node) => this.answersAt(node) >= count)
    })
  }

  /** Waits until each of `nodes` has sent `count` more replies than the busiest of them so far. */
  moreAnswers(nodes: readonly NodeProcess[], count: number): Promise<void> {
    return this.answers(nodes, Math.max(...nodes.map((node) => this.answersAt(node))) + count)
  }

  assertNoErrors(): void {
    for (const { key, kind, errors } of this.clients)
      assert.deepEqual(errors, [], `${key} (${kind}) saw errors`)
  }

  /** Stops all clients once their requests in flight are answered. */
  async stop(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.stop()))
  }
}
