/**
 * Minimal cluster model for testing blocked clients (C14). It has one log of pushes and pops, which every node applies
 * late but in order. Commands may reach the log late, twice or after a refusal, and ReadIndex rounds confirm the log's
 * length. Time is virtual and all randomness comes from a seed.
 */

import type { BlockedCommand } from '../api/blocking.ts'
import type { Session } from '../api/execute.ts'
import { ROOT } from '../api/execute.ts'
import type { Effects } from '../engine/effects/effects.ts'
import { RecordScratch } from '../engine/keyspace/record-scratch.ts'
import { encodeRecord, RecordType, writeU48 } from '../engine/keyspace/records.ts'
import type { Clock, Timer } from '../lib/clock.ts'
import type { Random } from '../lib/random.ts'
import type { CommandSpec } from '../protocol/commands.ts'
import { arrayReply, errorCodeReply, NULL_ARRAY_REPLY, textReply } from '../protocol/reply.ts'
import { BlockedClients } from '../services/blocking/blocked-clients.ts'

/** Any type that has members will do. */
export const TYPE = RecordType.set
const SPEC = { name: 'pop', kind: 'write' } as CommandSpec

interface Event {
  readonly atMs: number
  readonly order: number
  readonly run: () => void
}

/** A virtual clock that jumps straight to the next timer. */
export class ModelTime implements Clock {
  #events: Event[] = []
  #order = 0
  #nowMs = 0

  monotonicMs(): number {
    return this.#nowMs
  }

  wallMs(): number {
    return this.#nowMs
  }

  uptimeMs(): number {
    return this.#nowMs
  }

  setTimer(delayMs: number, run: () => void): Timer {
    const event = { atMs: this.#nowMs + delayMs, order: this.#order++, run }
    this.#events.push(event)
    return { cancel: () => (this.#events = this.#events.filter((other) => other !== event)) }
  }

  defer(run: () => void): void {
    this.setTimer(0, run)
  }

  get timers(): number {
    return this.#events.length
  }

  /** Advances the clock by `ms` and runs the timers that become due. */
  advance(ms: number): void {
    const untilMs = this.#nowMs + ms
    for (;;) {
      let next: Event | null = null
      for (const event of this.#events) {
        if (event.atMs > untilMs) continue
        if (next === null || event.atMs < next.atMs || (event.atMs === next.atMs && event.order < next.order))
          next = event
      }
      if (next === null) break
      const { atMs, run } = next
      this.#events = this.#events.filter((event) => event !== next)
      this.#nowMs = Math.max(this.#nowMs, atMs)
      run()
    }
    this.#nowMs = untilMs
  }
}

type Entry =
  | { readonly kind: 'push'; readonly key: string; readonly element: string; readonly isFirst: boolean }
  | { readonly kind: 'pop'; readonly id: number; readonly node: ModelNode; readonly keys: readonly string[] }

/** The state of the lists after a prefix of the log. */
class Lists {
  readonly #lists = new Map<string, string[]>()
  readonly #popped = new Map<number, string | null>()

  of(key: string): string[] {
    const list = this.#lists.get(key) ?? []
    this.#lists.set(key, list)
    return list
  }

  /** Returns the changed key, or null. A pop that was already applied does nothing (R13). */
  apply(entry: Entry): string | null {
    if (entry.kind === 'push') {
      if (entry.isFirst) this.of(entry.key).unshift(entry.element)
      else this.of(entry.key).push(entry.element)
      return entry.key
    }
    if (this.#popped.has(entry.id)) return null
    const key = entry.keys.find((one) => this.of(one).length > 0) ?? null
    const element = key === null ? null : (this.of(key).shift() as string)
    this.#popped.set(entry.id, element === null ? null : `${key} ${element}`)
    return key
  }

  /** Returns `key element`, or null if there was nothing to pop. */
  popped(id: number): string | null {
    return this.#popped.get(id) ?? null
  }
}

export class ModelLog {
  readonly time = new ModelTime()
  readonly random: Random
  readonly entries: Entry[] = []
  readonly nodes: ModelNode[] = []
  lastId = 0
  /** The probability that the cluster refuses a command. */
  refusals = 0
  /** The fraction of clients that block while their own earlier writes are pending. */
  aheadShare = 0
  /** The state after the whole log. */
  readonly newest = new Lists()
  /** When each list was last empty. */
  readonly #emptyMs = new Map<string, number>()

  constructor(random: Random, nodes: number) {
    this.random = random
    for (let i = 0; i < nodes; i++) this.nodes.push(new ModelNode(this))
  }

  append(entry: Entry): void {
    this.#noteEmpty()
    this.entries.push(entry)
    this.newest.apply(entry)
    for (const node of this.nodes) node.follow()
  }

  push(key: string, element: string, isFirst = false): void {
    this.append({ kind: 'push', key, element, isFirst })
  }

  /** The earliest of the times at which the keys were last empty: now, or just before an element arrived. */
  emptyMs(keys: readonly string[]): number {
    this.#noteEmpty()
    return Math.min(...keys.map((key) => this.#emptyMs.get(key) ?? 0))
  }

  #noteEmpty(): void {
    for (const key of ['a', 'b', 'c']) {
      if (this.newest.of(key).length === 0) this.#emptyMs.set(key, this.time.monotonicMs())
    }
  }

  later(ms: number, run: () => void): void {
    this.time.setTimer(this.random.float() * ms, run)
  }
}

/** A model node: its own prefix of the log, applied late, and its blocked clients. */
export class ModelNode {
  readonly #log: ModelLog
  #lists = new Lists()
  #applied = 0
  #isFollowing = false
  readonly #awaited = new Map<number, (reply: Buffer) => void>()
  readonly #confirming: { readonly index: number; readonly done: () => void }[] = []
  readonly room: BlockedClients
  /** Counts of the commands that were submitted to the cluster, and of those refused. */
  given = 0
  refused = 0
  /** When the most recently submitted command will reach the log. */
  #arrivesMs = 0
  /** Makes every ReadIndex round fail. */
  isCutOff = false

  constructor(log: ModelLog) {
    this.#log = log
    const { time } = log
    this.room = new BlockedClients({
      clock: time,
      execute: ({ blocking }, done) =>
        this.#give(blocking.keys.map(String), (reply, error) => done({ reply, error })),
      readKeyStates: (_database, keys, done) => {
        const respond = (): void => done(keys.map(({ key }) => this.#stateOf(key)))
        // Data that is in memory is returned synchronously.
        if (log.random.below(2) === 0) respond()
        else log.later(1, respond)
      },
      confirm: (_session, done) => this.#confirm(done),
      isAhead: () => log.random.float() < log.aheadShare,
      putBack: (_request, reply, _expiryOf, done) => {
        const [key, element] = wordsOf(reply)
        log.later(5, () => {
          log.push(key, element, true)
          done()
        })
      },
    })
  }

  /** Applies new entries after a delay. */
  follow(): void {
    if (this.#isFollowing) return
    this.#isFollowing = true
    this.#log.later(this.#log.random.float() < 0.05 ? 100 : 3, () => {
      this.#isFollowing = false
      const { entries } = this.#log
      const count = 1 + this.#log.random.below(4)
      for (let i = 0; i < count && this.#applied < entries.length; i++)
        this.#apply(entries[this.#applied++] as Entry)
      if (this.#applied < entries.length) this.follow()
      this.#settleRounds()
    })
  }

  /** Installs a snapshot. The entries in between are never applied on this node. */
  install(): void {
    const { entries } = this.#log
    for (; this.#applied < entries.length; this.#applied++) this.#lists.apply(entries[this.#applied] as Entry)
    this.room.reset()
    for (const [id, resolve] of [...this.#awaited]) {
      if (!entries.some((entry) => entry.kind === 'pop' && entry.id === id)) continue
      this.#awaited.delete(id)
      resolve(replyOf(this.#lists.popped(id)))
    }
    this.#settleRounds()
  }

  #apply(entry: Entry): void {
    const key = this.#lists.apply(entry)
    if (key !== null) this.room.effects(effectsOf(key, this.#lists.of(key).length))
    if (entry.kind !== 'pop') return
    const resolve = this.#awaited.get(entry.id)
    this.#awaited.delete(entry.id)
    resolve?.(replyOf(this.#lists.popped(entry.id)))
  }

  #give(keys: readonly string[], done: (reply: Buffer, error: 'OVERLOADED' | null) => void): void {
    const log = this.#log
    this.given++
    if (log.random.float() < log.refusals) {
      this.refused++
      return log.later(2, () => done(errorCodeReply('OVERLOADED'), 'OVERLOADED'))
    }
    const id = ++log.lastId
    this.#awaited.set(id, (reply) => done(reply, null))
    const entry = { kind: 'pop', id, node: this, keys } as const
    // A frame may be lost with its leader and resent before later ones (R14), or both copies may arrive.
    const nowMs = log.time.monotonicMs()
    this.#arrivesMs = Math.max(
      this.#arrivesMs,
      nowMs + log.random.float() * (log.random.float() < 0.1 ? 300 : 6),
    )
    log.time.setTimer(this.#arrivesMs - nowMs, () => log.append(entry))
    if (log.random.below(2) === 0) log.time.setTimer(this.#arrivesMs - nowMs + 50, () => log.append(entry))
  }

  #confirm(done: (isConfirmed: boolean) => void): void {
    if (this.isCutOff) return this.#log.later(5, () => done(false))
    this.#log.later(3, () => {
      this.#confirming.push({ index: this.#log.entries.length, done: () => done(true) })
      this.#settleRounds()
    })
  }

  #settleRounds(): void {
    for (const round of [...this.#confirming]) {
      if (round.index > this.#applied) continue
      this.#confirming.splice(this.#confirming.indexOf(round), 1)
      round.done()
    }
  }

  #stateOf(key: string): { type: typeof TYPE | null; members: number; expiresAt: number } {
    const members = this.#lists.of(key).length
    return { type: members === 0 ? null : TYPE, members, expiresAt: 0 }
  }
}

export function requestOf(session: Session, keys: readonly string[], timeoutMs: number): BlockedCommand {
  const names = keys.map((key) => Buffer.from(key))
  const wish = { keys: names, type: TYPE, isTaking: true, takenFrom: 'LEFT', timeoutMs } as const
  return {
    command: { spec: SPEC, database: 0, args: [] },
    blocking: wish,
    session,
    principal: ROOT,
    refusal: () => null,
  }
}

/** The key and the element of a reply. */
export function wordsOf(reply: Buffer): [string, string] {
  const [, , key = '', , element = ''] = reply.toString().split('\r\n')
  return [key, element]
}

function replyOf(popped: string | null): Buffer {
  return popped === null ? NULL_ARRAY_REPLY : arrayReply(popped.split(' ').map(textReply))
}

const pad = new RecordScratch()

function effectsOf(key: string, members: number): Effects {
  const value = Buffer.alloc(40)
  writeU48(value, 9, members)
  const times = { createRevision: 1, modRevision: 1, version: 1, createdAt: 0, updatedAt: 0, expiresAt: 0 }
  pad.begin()
  const record = members === 0 ? null : encodeRecord(pad, { type: TYPE, ...times }, value)
  const change = { kind: 'put', database: 0, key: Buffer.from(key), record, created: false, sub: 0 } as const
  return { changes: [change] } as unknown as Effects
}
