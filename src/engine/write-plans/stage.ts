/**
 * The `stage` command (P23): stores a part of a write set under the id of a private table, which no other session can
 * see. The gateway node has checked all constraints under an exclusive lock, so replicas need no definition and read
 * nothing. They only give each row its `_seq` and its change log entry.
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { MapEntry } from '../../lib/persistent-map.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { encodeChange } from '../../sql/rows/changes.ts'
import { withSeq } from '../../sql/rows/row-codec.ts'
import { kinds, SHARED_START, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { failedReply } from '../../sql/write-plan/outcome.ts'
import type { CommandContext } from '../context.ts'
import { privateTableLock } from '../locks/lock-request.ts'
import { CommandAborted } from '../state/abort.ts'
import { COST } from './budget.ts'
import type { WrittenRecord } from './write-set.ts'

/** A command ends with the record that reaches one of these sizes, so that it delays other commands only briefly. */
const [COMMAND_RECORDS, COMMAND_BYTES] = [2_500, 512 * 1024]
const FLAGS = { hasValue: 1, replacesRow: 2 } as const

/**
 * Builds the arguments of the commands that store rows and index entries of one shared table.
 *
 *   table u32;  for each record: kind u8 | flags u8 | key suffix | [`_seq` of the staged row it replaces] | [value]
 */
export class StageWriter {
  readonly #head = Buffer.alloc(4)
  readonly #commands: Buffer[][] = []
  #writer = new ByteWriter()
  #count = 0

  constructor(table: number) {
    this.#head.writeUInt32LE(table)
  }

  /** Null deletes the record. */
  add(kind: number, suffix: ByteString, bytes: Buffer | null, replacedSeq = 0): void {
    const writer = this.#writer
    writer.u8(kind)
    writer.u8((bytes === null ? 0 : FLAGS.hasValue) | (replacedSeq === 0 ? 0 : FLAGS.replacesRow))
    writer.byteString(suffix)
    if (replacedSeq !== 0) writer.u64(replacedSeq)
    if (bytes !== null) writer.bytes(bytes)
    if (++this.#count === COMMAND_RECORDS || writer.size >= COMMAND_BYTES) this.#endCommand()
  }

  /** Takes the commands that are complete. */
  take(): Buffer[][] {
    return this.#commands.splice(0)
  }

  finish(): Buffer[][] {
    if (this.#count > 0) this.#endCommand()
    return this.take()
  }

  #endCommand(): void {
    this.#commands.push([this.#head, Buffer.from(`${this.#count}`), this.#writer.finish()])
    this.#writer = new ByteWriter()
    this.#count = 0
  }
}

/** Yields the commands for a part of a write set. */
export function* encodeStages(
  table: number,
  records: Iterable<MapEntry<WrittenRecord>>,
): Generator<Buffer[], undefined> {
  const writer = new StageWriter(table)
  for (const { key, value } of records) {
    const { bytes, replacedSeq } = value
    const kind = key.charCodeAt(SHARED_START - 1)
    if (kind !== kinds.index && (kind !== kinds.row || (bytes === null && replacedSeq === 0))) continue
    writer.add(kind, key.slice(SHARED_START), bytes, replacedSeq)
    yield* writer.take()
  }
  yield* writer.finish()
}

export function stageRecords(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [head, count, records] = args as [Buffer, Buffer, Buffer]
  const { rows, tables, stampMs } = context
  const id = head.readUInt32LE()
  if (!context.locks.holds(privateTableLock(id)) || tables.catalogue.tableById(id) !== null)
    throw new CommandAborted(failedReply(new SqlFailure('COMMIT_OUTDATED', [`${id}`]), 0))
  context.meter.charge(COST.inputByte * records.length)
  const keyspace = TableKeyspace.ofRecord(id, '')
  const reader = new ByteReader(records)
  for (let left = Number(`${count}`); left > 0; left--) {
    const kind = reader.u8()
    const flags = reader.u8()
    const key: ByteString = reader.byteString()
    if (flags & FLAGS.replacesRow) rows.putIndex(keyspace.change(reader.u64()), null)
    const value = flags & FLAGS.hasValue ? reader.bytes() : null
    if (kind === kinds.row && value !== null) {
      const seq = tables.takeSeq(stampMs)
      rows.put(keyspace.row(key), withSeq(value, seq))
      rows.putIndex(keyspace.change(seq), encodeChange(false, key))
    } else rows.putIndex(keyspace.prefix + String.fromCharCode(kind) + key, value)
  }
  return OK_REPLY
}
