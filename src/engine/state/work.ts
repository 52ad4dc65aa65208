/**
 * Cost model: the prices of the work of Redis commands, charged to the cost meter before the work (C13). Reading and
 * writing stored rows is charged by stored-rows.ts and rows.ts. Prices are approximate nanoseconds, which a test
 * compares with CPU time (testing/cost). They decide which commands are refused, so they change only with the cluster
 * version.
 */

import { HASHED_LENGTH_MAX, mapKey } from '../../lib/string-map.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import { ReplyWriter } from '../../protocol/reply-writer.ts'
import { LegacyLimits, type WorkKind } from '../history/limits.ts'

export const PRICE = {
  /** A command, each of its arguments, and each byte of them. */
  command: 1_500,
  argument: 400,
  argumentByte: 1,
  /** A byte that native code copies or compares, and one that a JavaScript loop visits. */
  copiedByte: 0.5,
  scannedByte: 3,
  digestedByte: 16,
  /** An entry of a collection that is visited, and one that is added, changed or removed. */
  visitedEntry: 50,
  changedEntry: 600,
  /** An entry that a search passes over in its record, bucket or node. */
  skippedEntry: 8,
  /** Splitting a bucket; visiting a B-tree node; rewriting one. */
  splitBucket: 5_000,
  visitedNode: 600,
  changedNode: 1_500,
  /** The digest of a string value, without its bytes. */
  valueDigest: 8_000,
  /** One random choice of a member. */
  draw: 900,
  /** A small object or buffer that outlives its loop, with its share of garbage collection. */
  object: 250,
  /** One comparison of a sort, without the bytes compared. */
  comparison: 100,
  /** Parsing or printing a double that is not an integer. */
  double: 3_000,
  /** Computing a geo position and its distance; printing them. */
  geoPosition: 1_500,
  printedGeoPosition: 5_000,
  /** An operand of INCRBYFLOAT, and one with an exponent or many digits, all of which are computed. */
  floatOperand: 8_000,
  largeFloatOperand: 400_000,
} as const

/** The heap that a view of a buffer takes, and a member with its score and its slot in a map. */
export const VIEW_BYTES = 120
const MEMBER_BYTES = 400
/** An argument has a view at apply, and another at the node that received it. */
const ARGUMENT_BYTES = 150
/** The part of that which a read does not need, because it is not in the log. */
const APPLIED_ARGUMENT_BYTES = 100

export class Work {
  readonly #meter: CostMeter
  /** Null from COST_METER_LEVEL on. */
  legacy: LegacyLimits | null = null
  /** Memory that is garbage once the current command of a transaction or script ends. */
  #temporaryBytes = 0
  #gatheredBytes = 0
  /** The arguments of the current command that count in full. */
  #arguments = 0

  constructor(meter: CostMeter) {
    this.#meter = meter
  }

  begin(kind: WorkKind, isMetered: boolean): void {
    this.legacy = isMetered ? null : new LegacyLimits(kind)
    this.#arguments = 0
    this.#temporaryBytes = 0
    this.#gatheredBytes = 0
  }

  /** Parsing the arguments of a client's command. */
  command(args: readonly Buffer[]): void {
    let bytes = 0
    for (const { length } of args) bytes += length
    this.#arguments = args.length
    this.hold(args.length * ARGUMENT_BYTES)
    this.charge(PRICE.command + args.length * PRICE.argument + bytes * PRICE.argumentByte)
  }

  /** A read has found no record of a key. Other keys count in full, which covers fetching their records. */
  absentKey(): void {
    if (this.#arguments-- > 0) this.hold(-APPLIED_ARGUMENT_BYTES)
  }

  /** Ends a command of a transaction or script. The caller that keeps the reply is charged for its memory. */
  endInner(reply: Buffer): void {
    this.#meter.release(this.#temporaryBytes)
    this.#temporaryBytes = 0
    this.#gatheredBytes = 0
    this.copy(reply.length)
  }

  charge(units: number): void {
    this.#meter.charge(units)
  }

  copy(bytes: number): void {
    this.#meter.charge(bytes * PRICE.copiedByte)
  }

  scan(bytes: number): void {
    this.#meter.charge(bytes * PRICE.scannedByte)
  }

  /** Memory that the current command needs until it ends. */
  hold(bytes: number): void {
    this.#temporaryBytes += bytes
    this.#meter.hold(bytes)
  }

  /** A new buffer that is filled by copying. */
  allocate(bytes: number): void {
    this.hold(bytes)
    this.copy(bytes)
  }

  /** Small objects or views that live until the command ends. */
  objects(count: number): void {
    this.hold(count * VIEW_BYTES)
    this.charge(count * PRICE.object)
  }

  /** The command holds `members` at once. Only the largest number counts, since earlier lists are garbage by then. */
  gather(members: number, bytesEach: number = MEMBER_BYTES): void {
    const more = members * bytesEach - this.#gatheredBytes
    if (more <= 0) return
    this.#gatheredBytes += more
    this.hold(more)
  }

  /** The same for commands that had a limit on members before the cost meter. */
  assureRoomFor(members: number): void {
    this.legacy?.gather(members)
    this.gather(members)
  }

  /** The key under which a Map or Set finds a name. */
  keyOf(name: Buffer): string {
    this.charge(
      PRICE.object + name.length * (name.length > HASHED_LENGTH_MAX ? PRICE.digestedByte : PRICE.scannedByte),
    )
    return mapKey(name)
  }

  /** Sorting `count` items that are compared by `bytes` in all. */
  sort(count: number, bytes: number): void {
    const rounds = 32 - Math.clz32(count)
    this.charge(rounds * (count * PRICE.comparison + bytes / 8))
  }

  /** A writer that charges each buffer that it allocates. It must not be used after the command has ended. */
  replyWriter(bytes: number): ReplyWriter {
    return new ReplyWriter(bytes, this)
  }

  /** Entries that are visited or looked up. */
  look(entries: number): void {
    this.legacy?.visit(entries)
    this.charge(entries * PRICE.visitedEntry)
  }

  /** Entries that are added, changed or removed. */
  entries(count: number): void {
    this.legacy?.change(count)
    this.charge(count * PRICE.changedEntry)
  }
}
