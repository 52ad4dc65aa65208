/**
 * The apply trace: a small file that names the log entry being applied, so that the next start can tell which entry
 * crashed or hung the process (R21). A process that is killed for its memory use cannot say so itself.
 *
 * An entry that has crashed a node is in its log at the next start. Only those entries are traced, so new writes cost
 * nothing. Each is traced as a whole, and command by command once it has failed. The file is not synced: the page cache
 * outlives the process, and one stale record after a power loss is no crash loop.
 *
 * Format: SLOTS records of u64 index (0: unused), u32 command and u32 count, then the CRC-32 of them.
 */
import { readU32, readU64, writeU32, writeU64 } from '../lib/bytes.ts'
import type { Clock } from '../lib/clock.ts'
import { crc32 } from '../lib/crc32.ts'
import { META_GROUP } from '../protocol/shards.ts'
import type { Disk, DiskFile } from '../storage/disk.ts'

export const TRACE_FILE = 'applying'
const SLOTS = 4
const SLOT_BYTES = 16
const CHECKSUM_AT = SLOTS * SLOT_BYTES
const FILE_BYTES = CHECKSUM_AT + 4
/** A command that has been under way for this long when the node is stopped counts as hanging. */
const HANG_MS = 30_000

export interface LogPosition {
  /** Absent in the meta group, and where the group is implied. */
  readonly shard?: number
  readonly index: number
  /** The command's position in the entry, counted from 1; 0 stands for the whole entry. */
  readonly command: number
}

export interface ApplyFailure extends LogPosition {
  /** How often applying the entry began and did not finish. */
  readonly count: number
}

/** One failure proves nothing: any kill -9 during a replay interrupts some entry. */
export function isCrashLoop({ count }: ApplyFailure): boolean {
  return count >= 2
}

/** As the flag --skip takes it. */
export function positionText({ shard, index, command }: LogPosition): string {
  return `${shard === undefined ? '' : `shard${shard}:`}${index}${command === 0 ? '' : `:${command}`}`
}

/** 'entry 4711', or 'entry 4711 of shard 2'. */
export function entryText({ shard, index }: LogPosition): string {
  return `entry ${index}${shard === undefined ? '' : ` of shard ${shard}`}`
}

/** Adds the group to a position in its log. */
export function inShard<T extends LogPosition>(position: T, group: number): T {
  return group === META_GROUP ? position : { ...position, shard: group }
}

/** The entries in (applied, last] that have failed, in log order. A missing or damaged file has none. */
export function decodeFailures(bytes: Buffer | null, applied: number, last: number): ApplyFailure[] {
  if (bytes?.length !== FILE_BYTES) return []
  if (readU32(bytes, CHECKSUM_AT) !== crc32(bytes.subarray(0, CHECKSUM_AT))) return []
  const failures: ApplyFailure[] = []
  for (let at = 0; at < CHECKSUM_AT; at += SLOT_BYTES) {
    const index = readU64(bytes, at)
    if (index > applied && index <= last)
      failures.push({ index, command: readU32(bytes, at + 8), count: readU32(bytes, at + 12) })
  }
  return failures.sort((a, b) => a.index - b.index)
}

/** The failure to report, if any. */
export function worstFailure(failures: readonly ApplyFailure[]): ApplyFailure | null {
  return failures.find(isCrashLoop) ?? failures[0] ?? null
}

export interface ApplyTraceOptions {
  readonly disk: Disk
  readonly clock: Clock
  /** The data directory. */
  readonly folder: string
  /** The last entry in the store. */
  readonly applied: number
  /** The last entry to trace. */
  readonly last: number
}

/** Never fails: a node whose disk is full must still start, and does so without a trace. */
export function openApplyTrace(options: ApplyTraceOptions, done: (trace: ApplyTrace) => void): void {
  const { disk, folder, applied, last } = options
  disk.open(`${folder}/${TRACE_FILE}`, 'create', (error, file) => {
    if (error !== null) return done(new ApplyTrace(options, null, []))
    file.read(0, FILE_BYTES, (failure, bytes) =>
      done(new ApplyTrace(options, file, decodeFailures(failure === null ? bytes : null, applied, last))),
    )
  })
}

export class ApplyTrace {
  readonly #options: ApplyTraceOptions
  readonly #bytes = Buffer.alloc(FILE_BYTES)
  #file: DiskFile | null
  #failures: readonly ApplyFailure[]
  /** What is being applied; index 0 means nothing. */
  #index = 0
  #command = 0
  #sinceMs = 0
  #isWritten = false

  constructor(options: ApplyTraceOptions, file: DiskFile | null, failures: readonly ApplyFailure[]) {
    this.#options = options
    this.#file = file
    this.#failures = failures
    // Records that were filtered out must not come back to life when the log grows.
    this.#write(failures)
  }

  /** What earlier processes failed to apply, and this one has not applied yet. */
  get failures(): readonly ApplyFailure[] {
    return this.#failures
  }

  /** An entry (`command` 0) or one of its commands is about to be applied, or to be tried again after a miss. */
  enter(index: number, command: number): void {
    if (index === this.#index && command === this.#command) return
    if (index > this.#options.last && this.#isWritten) this.leave(index - 1)
    this.#index = index
    this.#command = command
    if (index > this.#options.last || (command > 0 && this.#failures[0]?.index !== index)) return
    this.#sinceMs = this.#options.clock.monotonicMs()
    this.#record()
  }

  /** Everything up to `applied` is applied, and nothing else is under way. */
  leave(applied: number): void {
    if (this.#index > applied && this.#isHanging) this.#failures = this.#withCurrent()
    this.#index = 0
    if (!this.#isWritten && this.#failures.length === 0) return
    this.#forgetUpTo(applied)
    this.#write(this.#failures)
    this.#isWritten = false
  }

  /** Applying threw an exception. Records the exact position, traced or not; null when nothing was under way. */
  fail(): LogPosition | null {
    if (this.#index === 0) return null
    const position = { index: this.#index, command: this.#command }
    this.#record(true)
    this.#failures = this.#withCurrent(true)
    this.#index = 0
    return position
  }

  close(done: () => void): void {
    const file = this.#file
    this.#file = null
    if (file === null) done()
    else file.close(() => done())
  }

  get #isHanging(): boolean {
    const { clock, last } = this.#options
    return this.#index <= last && clock.monotonicMs() - this.#sinceMs >= HANG_MS
  }

  /** Counts the attempt as failed in advance. */
  #record(isCertain = false): void {
    this.#forgetUpTo(this.#index - 1)
    this.#write(this.#withCurrent(isCertain))
    this.#isWritten = true
  }

  /** A kill can interrupt any command, so one that an earlier attempt got past is blamed only for an exception. */
  #withCurrent(isCertain = false): ApplyFailure[] {
    const index = this.#index
    const earlier = this.#failures.find((failure) => failure.index === index)
    const command = Math.max(this.#command, isCertain ? 0 : (earlier?.command ?? 0))
    return [
      { index, command, count: (earlier?.count ?? 0) + 1 },
      ...this.#failures.filter((failure) => failure.index > index),
    ]
  }

  #forgetUpTo(applied: number): void {
    const passed = this.#failures.filter(({ index }) => index <= applied)
    if (passed.length === 0) return
    this.#failures = this.#failures.slice(passed.length)
    this.#write(this.#failures)
    // Otherwise a power loss could bring back the report of a crash loop that is over.
    if (passed.some(isCrashLoop)) this.#file?.sync(() => {})
  }

  #write(failures: readonly ApplyFailure[]): void {
    const bytes = this.#bytes.fill(0)
    for (const [slot, { index, command, count }] of failures.slice(0, SLOTS).entries()) {
      writeU64(bytes, slot * SLOT_BYTES, index)
      writeU32(bytes, slot * SLOT_BYTES + 8, command)
      writeU32(bytes, slot * SLOT_BYTES + 12, count)
    }
    writeU32(bytes, CHECKSUM_AT, crc32(bytes.subarray(0, CHECKSUM_AT)))
    this.#file?.writeNow(0, bytes)
  }
}
