/**
 * Proposer: the leader's end of the gateway nodes' write streams (R1, R14). It takes runs in order from each gateway,
 * refuses a stream from a gap on, and cuts log entries: when group commit says so (group-commit.ts), at 1 MiB or 1 000
 * commands, or after 4 ms.
 *
 * When it drops runs it forgets their stream. The stream's next frame is then refused, and the gateway resends the
 * writes that clients still wait for.
 */
import { assert } from '../../lib/assert.ts'
import { readU64, viewOf } from '../../lib/bytes.ts'
import { Histogram } from '../../lib/histogram.ts'
import { type Entry, EntryKind, encodeEntry } from '../../protocol/entry.ts'
import { limits } from '../../protocol/limits.ts'
import type { PeerId } from '../../protocol/members.ts'
import { encodeStamp, RUN_HEADER_SIZE, runCommands, runEnd } from '../../protocol/runs.ts'
import { decodeForwardHeader, FORWARD_HEADER_SIZE, type ForwardHeader, type RefuseReason } from '../frames.ts'
import { type CommitRounds, GroupCommit } from '../group-commit.ts'

const NOBODY: readonly PeerId[] = []

/** The part of the Raft core the proposer drives. */
export interface ProposalTarget {
  readonly term: number
  readonly lastIndex: number
  propose(entry: Entry): 'ok' | 'notLeader' | 'transferring' | 'full'
}

export interface ProposerOptions {
  /** Shared with the other groups of the node. */
  readonly rounds?: CommitRounds
  readonly group: number
  readonly self: PeerId
  readonly target: ProposalTarget
  readonly stampMs: () => number
  readonly isLeader: () => boolean
  /** The longest that anybody waits for a command. */
  readonly holdMs: number
  readonly refuse: (gateway: PeerId, header: ForwardHeader, reason: RefuseReason) => void
}

interface QueuedRun {
  readonly gateway: PeerId
  readonly bytes: Buffer
  readonly commands: number
  readonly takenMs: number
}

interface RemoteCommands {
  readonly index: number
  readonly gateway: PeerId
}

interface Stream {
  /** The session of the gateway's process (R13). Later processes have higher ones. */
  readonly session: number
  /** Grows within one process. */
  readonly stream: number
  nextFrame: number
}

export class Proposer {
  readonly #options: ProposerOptions
  readonly #streams = new Map<PeerId, Stream>()
  #queue: QueuedRun[] = []
  #bytes = 0
  #commands = 0
  readonly #groupCommit: GroupCommit
  /** The entries that carry commands of other nodes, oldest first, until takeRemote() returns them. */
  #remote: RemoteCommands[] = []
  /** Counters for status and tests (entries per operation). */
  entriesCut = 0
  commandsCut = 0
  /** Seconds that the oldest run of an entry waited here. */
  readonly queued = new Histogram()

  constructor(options: ProposerOptions) {
    this.#options = options
    this.#groupCommit = new GroupCommit(options.rounds)
  }

  get queuedBytes(): number {
    return this.#bytes
  }

  /** The number of commands that were proposed and are not applied here yet. */
  get commandsInFlight(): number {
    return this.#groupCommit.inFlight
  }

  /**
   * A forward frame. Frames of one stream are taken in order without gaps, or the stream is refused from there on;
   * false for a frame that is refused.
   */
  receive(gateway: PeerId, payload: Buffer, nowMs: number): boolean {
    if (!isRunChain(payload)) return false
    const header = decodeForwardHeader(payload)
    if (!this.#options.isLeader()) return this.#refuse(gateway, header, 'notLeader')
    const known = this.#streams.get(gateway)
    if (header.frame === 0) {
      const begun = { session: sessionOf(payload), stream: header.stream, nextFrame: 1 }
      // The frame is from a connection that the gateway has abandoned. Its writes were already resent.
      if (known !== undefined && isOlder(begun, known)) return true
      this.#drop(gateway)
      this.#streams.set(gateway, begun)
    } else if (known?.stream !== header.stream || known.nextFrame !== header.frame) {
      if (known?.stream === header.stream) this.#streams.delete(gateway)
      return this.#refuse(gateway, header, 'gap')
    } else known.nextFrame++
    this.#queueRuns(payload, gateway, nowMs)
    return true
  }

  #refuse(gateway: PeerId, header: ForwardHeader, reason: RefuseReason): false {
    this.#options.refuse(gateway, header, reason)
    return false
  }

  /** Forgets the gateway's stream and its queued runs. Its next stream resends everything unresolved. */
  #drop(gateway: PeerId): void {
    this.#streams.delete(gateway)
    const kept = this.#queue.filter((run) => run.gateway !== gateway)
    this.#queue = kept
    this.#bytes = kept.reduce((sum, run) => sum + run.bytes.length, 0)
    this.#commands = kept.reduce((sum, run) => sum + run.commands, 0)
  }

  /**
   * Drops runs whose clients have timed out and may have moved on: they must not take effect now. After a stall of this
   * process, some of those clients may still be waiting.
   */
  #dropOld(nowMs: number): void {
    for (;;) {
      const oldest = this.#queue[0]
      if (oldest === undefined || nowMs - oldest.takenMs < this.#options.holdMs) return
      this.#drop(oldest.gateway)
    }
  }

  /** The other nodes with commands in entries up to `commitIndex`. Each entry is reported once. */
  takeRemote(commitIndex: number): readonly PeerId[] {
    if (this.#remote.length === 0) return NOBODY
    const next = this.#remote.findIndex(({ index }) => index > commitIndex)
    return this.#remote.splice(0, next < 0 ? this.#remote.length : next).map(({ gateway }) => gateway)
  }

  /** The last entry up to `index` that has commands of another node, unless takeRemote() has reported it. */
  lastRemote(index: number): RemoteCommands | undefined {
    return this.#remote.findLast((remote) => remote.index <= index)
  }

  /** Leadership is lost. Nothing in the queue was proposed, and the gateways resend it. */
  clear(): void {
    this.#streams.clear()
    this.#groupCommit.clear()
    this.#remote = []
    this.#queue = []
    this.#bytes = 0
    this.#commands = 0
  }

  forgetGateway(gateway: PeerId): void {
    this.#streams.delete(gateway)
  }

  /** Cuts entries as R1 says. Returns the ms after which it must be called again even if nothing happens, or 0. */
  cut(nowMs: number): number {
    this.#groupCommit.onIteration(nowMs)
    this.#dropOld(nowMs)
    while (this.#queue.length > 0) {
      const full = this.#bytes >= limits.entryBytes || this.#commands >= limits.entryCommands
      const waited = nowMs - (this.#queue[0] as QueuedRun).takenMs
      const waitMs = this.#groupCommit.waitMs(this.#commands, waited, nowMs)
      if (waitMs > 0 && !full) return waitMs
      if (!this.#cutOne(nowMs)) return 0
      this.queued.record(waited / 1000)
    }
    return 0
  }

  /** Entries up to `index` are applied here. */
  applied(index: number, nowMs: number): void {
    this.#groupCommit.applied(index, this.#commands, nowMs)
  }

  #queueRuns(payload: Buffer, gateway: PeerId, nowMs: number): void {
    const newest = this.#queue.at(-1)
    assert(
      newest === undefined || newest.takenMs <= nowMs,
      () => `Commands received at ${nowMs} ms are queued after those received at ${newest?.takenMs} ms`,
    )
    let at = FORWARD_HEADER_SIZE
    while (at < payload.length) {
      const commands = runCommands(payload, at)
      const end = runEnd(payload, at)
      this.#queue.push({ gateway, bytes: viewOf(payload, at, end), commands, takenMs: nowMs })
      this.#bytes += end - at
      this.#commands += commands
      at = end
    }
  }

  #cutOne(nowMs: number): boolean {
    const chunks: Buffer[] = [encodeStamp(this.#options.stampMs())]
    let bytes = 0
    let commands = 0
    const gateways = new Set<PeerId>()
    let next = 0
    while (next < this.#queue.length) {
      const run = this.#queue[next] as QueuedRun
      const tooLarge =
        bytes + run.bytes.length > limits.entryBytes || commands + run.commands > limits.entryCommands
      if (commands > 0 && tooLarge) break
      chunks.push(run.bytes)
      bytes += run.bytes.length
      commands += run.commands
      if (run.gateway !== this.#options.self) gateways.add(run.gateway)
      next++
    }
    const { target, group } = this.#options
    const entry = encodeEntry(group, target.term, target.lastIndex + 1, EntryKind.commands, chunks)
    if (target.propose(entry) !== 'ok') return false
    assert(
      target.lastIndex === entry.index,
      () => `Entry ${entry.index} was proposed, the last is ${target.lastIndex}`,
    )
    this.#groupCommit.sent(entry.index, commands, nowMs)
    for (const gateway of gateways) this.#remote.push({ index: entry.index, gateway })
    this.#queue.splice(0, next)
    this.#bytes -= bytes
    this.#commands -= commands
    this.entriesCut++
    this.commandsCut += commands
    if (this.#queue.length === 0) {
      const left = this.#bytes + this.#commands
      assert(
        left === 0,
        () => `The queue is empty, but ${this.#bytes} bytes and ${this.#commands} commands are accounted for`,
      )
    }
    return true
  }
}

/** Whether the payload is a header and whole runs. Anything else must never become an entry that all replicas read. */
function isRunChain(payload: Buffer): boolean {
  let at = FORWARD_HEADER_SIZE
  while (at + RUN_HEADER_SIZE <= payload.length) at = runEnd(payload, at)
  return at === payload.length
}

/** The session of the first run; 0 if there is none. */
function sessionOf(payload: Buffer): number {
  return payload.length === FORWARD_HEADER_SIZE ? 0 : readU64(payload, FORWARD_HEADER_SIZE)
}

function isOlder(one: Stream, other: Stream): boolean {
  return one.session === other.session ? one.stream < other.stream : one.session < other.session
}
