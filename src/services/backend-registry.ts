/**
 * The registry of this node's PostgreSQL connections and SQL requests, which also reaches those of the other nodes
 * (P24). The upper bits of a process id come from its node's peer id, so any node knows where to send a signal. Nodes
 * may share those bits, and then each of them gets it.
 */

import type {
  Backend,
  BackendKey,
  BackendListing,
  BackendSignal,
  Backends,
  DatabaseSessions,
} from '../api/backends.ts'
import type { Principal } from '../api/execute.ts'
import { mergeStatements, type StatementFilter, StatementStatistics } from '../api/statement-statistics.ts'
import { isAtLeast, ownerOf } from '../engine/accounts/account.ts'
import type { Clock } from '../lib/clock.ts'
import { type Random, SeededRandom } from '../lib/random.ts'
import type { PeerId } from '../protocol/members.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../transport/json-frame.ts'
import type { Lane } from '../transport/types.ts'

/** A process id is a positive 32-bit integer: 10 bits for the node and 21 for the connection. */
const NODE_TAGS = 2 ** 10 - 1
const CONNECTION_BITS = 21
/** How long a request waits for the other nodes. */
const DELIVERY_MS = 1_000
/** Only the oldest requests of a list have their full texts, because tens of thousands would not fit into a frame. */
const FULL_TEXTS = 1_000
/** A database reopens by itself after this time, because the node that is dropping it may die. */
const CLOSED_MS = 3_000
/** For how long a database then counts as reopened. */
const REOPENED_MS = 10_000

/** Only the answer to a `list` has contents. */
type NodeAnswer = Partial<BackendListing>

type BackendMessage =
  | ({ readonly kind: 'cancel'; readonly id: number } & BackendKey)
  | {
      readonly kind: 'list'
      readonly id: number
      readonly owner: string | null
      readonly withStatements?: boolean
      /** The database to close. A node of an earlier release ignores it, and lists the sessions of all databases. */
      readonly database?: string
    }
  | { readonly kind: 'reopen'; readonly database: string }
  | ({ readonly kind: 'delivered'; readonly id: number } & NodeAnswer)
  | { readonly kind: 'reset statements'; readonly filter: StatementFilter }
  | SignalMessage

interface SignalMessage {
  readonly kind: 'signal'
  readonly processId: number
  readonly action: BackendSignal
  /** The account whose connections may be signaled, or null for all. */
  readonly owner: string | null
}

export interface BackendRegistryOptions {
  readonly clock: Clock
  readonly random: Random
  readonly self: PeerId
  readonly nodeName: string
  /** The other nodes that are connected. */
  readonly peers: () => readonly PeerId[]
  /** Returns false if the frame cannot be sent. */
  readonly send: (to: PeerId, lane: Lane, chunks: readonly Buffer[]) => boolean
}

export class BackendRegistry implements Backends {
  readonly statements = new StatementStatistics()
  readonly #options: BackendRegistryOptions
  readonly #backends = new Map<number, { readonly backend: Backend; readonly secret: number | null }>()
  /** By request id: called for each node that confirms. */
  readonly #waiting = new Map<number, (answer: NodeAnswer) => void>()
  /** A generator of its own, so that requests do not shift the node's other draws. */
  readonly #requestIds: Random
  readonly #closedUntilMs = new Map<string, number>()
  #lastId = 0

  constructor(options: BackendRegistryOptions) {
    this.#options = options
    this.#requestIds = new SeededRandom(Math.floor(options.clock.wallMs()) + options.self)
  }

  add(backend: Backend): BackendKey {
    const bytes = this.#options.random.bytes(8)
    const secret = bytes.readInt32BE(4)
    return { processId: this.#register(backend, bytes.readUInt32BE(0), secret), secret }
  }

  addRequest(backend: Backend): number {
    return this.#register(backend, this.#requestIds.u32(), null)
  }

  /** Takes the first free process id from the upper bits of `draw`. */
  #register(backend: Backend, draw: number, secret: number | null): number {
    const tag = tagOf(this.#options.self) << CONNECTION_BITS
    for (let number = draw >>> (32 - CONNECTION_BITS); ; number++) {
      const processId = tag | (number % 2 ** CONNECTION_BITS)
      if (this.#backends.has(processId)) continue
      this.#backends.set(processId, { backend, secret })
      return processId
    }
  }

  remove({ processId }: Pick<BackendKey, 'processId'>): void {
    this.#backends.delete(processId)
  }

  /** The client waits for `done`, so that a late request cannot cancel its next statement. */
  cancel(key: BackendKey, done: () => void): void {
    if (this.#cancelHere(key)) return done()
    const id = ++this.#lastId
    this.#collect(id, this.#forward({ kind: 'cancel', id, ...key }), done)
  }

  signal(processId: number, action: BackendSignal, by: Principal): 'sent' | 'missing' | 'denied' {
    const owner = reachOf(by)
    if (owner === undefined) return 'denied'
    const message = { kind: 'signal', processId, action, owner } as const
    const backend = this.#backends.get(processId)?.backend
    if (backend === undefined) return this.#forward(message) > 0 ? 'sent' : 'missing'
    if (!belongsTo(backend, owner)) return 'denied'
    // The statement that sends the signal may be its target, and must not be ended from within itself.
    this.#options.clock.defer(() => backend.signal(action))
    return 'sent'
  }

  confirmSignals(processIds: Iterable<number>, done: () => void): void {
    const { clock, peers } = this.#options
    const tags = new Set(Array.from(processIds, (processId) => processId >>> CONNECTION_BITS))
    const id = ++this.#lastId
    // No connection has process id 0. The request follows the signals on their lane, and every release confirms it.
    const asked = peers().filter(
      (peer) => tags.has(tagOf(peer)) && this.#send(peer, { kind: 'cancel', id, processId: 0, secret: 0 }),
    )
    this.#collect(id, asked.length, () => clock.defer(done))
  }

  list(by: Principal, withStatements: boolean, done: (listing: BackendListing) => void): void {
    const owner = reachOf(by)
    if (owner === undefined) return done({ backends: [], statements: [] })
    const id = ++this.#lastId
    this.#collect(id, this.#broadcast({ kind: 'list', id, owner, withStatements }), (others) => {
      const all = [this.#listHere(owner, withStatements), ...others]
      done({
        backends: all.flatMap(({ backends = [] }) => backends),
        statements: mergeStatements(all.flatMap(({ statements = [] }) => statements)),
      })
    })
  }

  closeDatabase(database: string, done: (found: DatabaseSessions) => void): void {
    const id = ++this.#lastId
    this.#closeFor(database, CLOSED_MS)
    const asked = this.#broadcast({ kind: 'list', id, owner: null, database })
    this.#collect(id, asked, (others) => {
      const all = [this.#listHere(null, false, database), ...others].flatMap(({ backends = [] }) => backends)
      done({
        sessions: all.filter((each) => each.database === database),
        isComplete: others.length === asked,
      })
    })
  }

  reopenDatabase(database: string): void {
    this.#closeFor(database, 0)
    this.#broadcast({ kind: 'reopen', database })
  }

  databaseState(database: string): ReturnType<Backends['databaseState']> {
    const untilMs = this.#closedUntilMs.get(database)
    if (untilMs === undefined) return 'open'
    const sinceMs = this.#options.clock.monotonicMs() - untilMs
    return sinceMs < 0 ? 'closed' : sinceMs < REOPENED_MS ? 'reopened' : 'open'
  }

  #closeFor(database: string, ms: number): void {
    for (const name of this.#closedUntilMs.keys())
      if (this.databaseState(name) === 'open') this.#closedUntilMs.delete(name)
    this.#closedUntilMs.set(database, this.#options.clock.monotonicMs() + ms)
  }

  resetStatements(filter: StatementFilter): void {
    this.statements.reset(filter)
    this.#broadcast({ kind: 'reset statements', filter })
  }

  receive(from: PeerId, payload: Buffer): void {
    const message = decodeJsonFrame<BackendMessage>(payload)?.header
    switch (message?.kind) {
      case 'signal':
        this.#signalHere(message)
        break
      case 'delivered':
        this.#waiting.get(message.id)?.(message)
        break
      case 'reset statements':
        this.statements.reset(message.filter)
        break
      case 'cancel':
        this.#cancelHere(message)
        this.#send(from, { kind: 'delivered', id: message.id })
        break
      case 'reopen':
        this.#closeFor(message.database, 0)
        break
      case 'list': {
        const { id, owner, withStatements, database } = message
        if (database !== undefined) this.#closeFor(database, CLOSED_MS)
        // A long list must not delay heartbeats.
        this.#send(
          from,
          { kind: 'delivered', id, ...this.#listHere(owner, withStatements, database) },
          'bulk',
        )
      }
    }
  }

  /** Waits until `count` nodes have answered a request, or its time is up. */
  #collect(id: number, count: number, done: (answers: readonly NodeAnswer[]) => void): void {
    if (count === 0) return done([])
    const answers: NodeAnswer[] = []
    const end = (): void => {
      timer.cancel()
      this.#waiting.delete(id)
      done(answers)
    }
    const timer = this.#options.clock.setTimer(DELIVERY_MS, end)
    this.#waiting.set(id, (answer) => {
      if (answers.push(answer) === count) end()
    })
  }

  #listHere(owner: string | null, withStatements = false, database?: string): BackendListing {
    const node = this.#options.nodeName
    let requests = 0
    const backends = [...this.#backends].flatMap(([processId, { backend, secret }]) => {
      if (!belongsTo(backend, owner)) return []
      const activity = backend.activity(secret === null && ++requests > FULL_TEXTS)
      const user = backend.principal.account?.name ?? 'root'
      if (activity === null || (database !== undefined && activity.database !== database)) return []
      return [{ ...activity, processId, user, node }]
    })
    return { backends, statements: withStatements ? this.statements.list(owner) : [] }
  }

  #cancelHere({ processId, secret }: BackendKey): boolean {
    const found = this.#backends.get(processId)
    if (found === undefined || found.secret !== secret) return false
    found.backend.signal('cancel')
    return true
  }

  #signalHere({ processId, action, owner }: SignalMessage): void {
    const backend = this.#backends.get(processId)?.backend
    if (backend !== undefined && belongsTo(backend, owner)) backend.signal(action)
  }

  /** Returns the number of nodes that it was sent to. */
  #forward(message: BackendMessage & { readonly processId: number }): number {
    const tag = message.processId >>> CONNECTION_BITS
    return this.#options.peers().filter((peer) => tagOf(peer) === tag && this.#send(peer, message)).length
  }

  /** Returns the number of nodes that it was sent to. */
  #broadcast(message: BackendMessage): number {
    return this.#options.peers().filter((peer) => this.#send(peer, message)).length
  }

  #send(to: PeerId, message: BackendMessage, lane: Lane = 'control'): boolean {
    return this.#options.send(to, lane, encodeJsonFrame(message))
  }
}

/** The owner whose connections a principal may see and signal: null for all, and undefined for none. */
function reachOf(principal: Principal): string | null | undefined {
  const account = principal.account?.now
  if (account === null) return undefined
  return account === undefined || isAtLeast(account.role, 'dba') ? null : ownerOf(account)
}

function belongsTo({ principal }: Backend, owner: string | null): boolean {
  const account = principal.account?.now ?? null
  return owner === null || (account !== null && ownerOf(account) === owner)
}

/** Never 0, so that no process id is. */
function tagOf(peer: PeerId): number {
  return 1 + (peer % NODE_TAGS)
}
