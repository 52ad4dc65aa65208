/**
 * The `stage` command (P23): stores a part of a write set under the id of a private table, which no other session can
 * see. The gateway node has checked all constraints under an exclusive lock, so replicas need no definition and read
 * nothing. They only give each row its `_seq` and its change log entry.
 */

import { assert } from '../../lib/assert.ts'
import { dataViewOf } from '../../lib/byte-ranges.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, fromByteString, readU32, readU64 } from '../../lib/bytes.ts'
import type { RecordBatch } from '../../lib/record-batch.ts'
import { limits } from '../../protocol/limits.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { beginChange } from '../../sql/rows/changes.ts'
import { setSeq } from '../../sql/rows/row-codec.ts'
import {
  CHANGE_KEY_SIZE,
  INDEX_SIZE,
  kinds,
  SHARED_START,
  TableKeyspace,
  writeChangeSuffix,
} from '../../sql/rows/storage-keys.ts'
import { failedReply } from '../../sql/write-format/outcome.ts'
import type { CommandContext } from '../context.ts'
import { privateTableLock } from '../locks/lock-request.ts'
import { checkMetaGroup } from '../shards/own-rows.ts'
import { CommandAborted } from '../state/abort.ts'
import type { BulkWrite } from '../state/rows.ts'
import { putBatched } from '../state/store.ts'
import { COST } from './budget.ts'

/** A command ends with the record that reaches one of these sizes, so that it delays other commands only briefly. */
const [COMMAND_RECORDS, COMMAND_BYTES] = [2_500, 512 * 1024]
/** An index entry has the number of its index, its columns and a primary key. */
const KEY_BYTES_MAX = INDEX_SIZE + 2 * limits.sqlKeyBytes
const FLAGS = { hasValue: 1, replacesRow: 2 } as const

/**
 * Builds the arguments of the commands that store rows and index entries of shared tables. A command has three
 * arguments for each table, and before cluster version 17 only one table.
 *
 *   table u32;  for each record: kind u8 | flags u8 | key suffix | [`_seq` of the staged row it replaces] | [value]
 */
export class StageWriter {
  #table: number
  readonly #commands: Buffer[][] = []
  #writer = new ByteWriter()
  #count = 0
  /** The earlier tables of the current command. */
  #earlier = { args: [] as Buffer[], count: 0, size: 0 }

  constructor(table: number) {
    this.#table = table
  }

  /** The next records belong to `table`. */
  switchTo(table: number): void {
    if (table !== this.#table) this.#endTable()
    this.#table = table
  }

  /** The value is `bytes` up to `end`. Null deletes the record. */
  add(
    kind: number,
    suffix: ByteString,
    bytes: Buffer | null,
    replacedSeq = 0,
    end = bytes?.length ?? 0,
  ): void {
    const writer = this.#writer
    writer.u8(kind)
    writer.u8((bytes === null ? 0 : FLAGS.hasValue) | (replacedSeq === 0 ? 0 : FLAGS.replacesRow))
    writer.byteString(suffix)
    if (replacedSeq !== 0) writer.u64(replacedSeq)
    if (bytes !== null) writer.firstBytes(bytes, end)
    const { count, size } = this.#earlier
    if (count + ++this.#count === COMMAND_RECORDS || size + writer.size >= COMMAND_BYTES) this.#endCommand()
  }

  /** Whether a command is complete. */
  get hasCommand(): boolean {
    return this.#commands.length > 0
  }

  /** Takes the commands that are complete. */
  take(): Buffer[][] {
    return this.#commands.splice(0)
  }

  finish(): Buffer[][] {
    if (this.#earlier.count + this.#count > 0) this.#endCommand()
    return this.take()
  }

  #endCommand(): void {
    this.#endTable()
    this.#commands.push(this.#earlier.args)
    this.#earlier = { args: [], count: 0, size: 0 }
  }

  #endTable(): void {
    if (this.#count === 0) return
    const head = Buffer.alloc(4)
    head.writeUInt32LE(this.#table)
    this.#earlier.count += this.#count
    this.#earlier.size += this.#writer.size
    this.#earlier.args.push(head, Buffer.from(`${this.#count}`), this.#writer.finish())
    this.#writer = new ByteWriter()
    this.#count = 0
  }
}

export function stageRecords(context: CommandContext, args: readonly Buffer[]): Buffer {
  const writes: BulkWrite[] = []
  for (let at = 0; at < args.length; at += 3) writes.push(stageTable(context, args.slice(at, at + 3)))
  context.rows.putAtCommit((put) => {
    for (const write of writes) write(put)
  })
  return OK_REPLY
}

function stageTable(context: CommandContext, args: readonly Buffer[]): BulkWrite {
  const [head, count, records] = args as [Buffer, Buffer, Buffer]
  const { rows, tables, stampMs } = context
  checkMetaGroup(context.sharding, 'private tables')
  const id = head.readUInt32LE()
  if (!context.locks.holds(privateTableLock(id)) || tables.definitions.tableById(id) !== null)
    throw new CommandAborted(failedReply(new SqlFailure('COMMIT_OUTDATED', [`${id}`]), 0))
  context.meter.charge(COST.inputByte * records.length)
  const keyspace = TableKeyspace.ofRecord(id, '')
  let firstSeq = 0
  let left = Number(`${count}`)
  for (const record = new RecordCursor(records); record.next(); left--) {
    const keyLength = SHARED_START + record.keyEnd - record.keyStart
    if (record.replacedSeq !== 0) rows.putIndex(keyspace.change(record.replacedSeq), null)
    if (record.start >= 0) rows.chargeNew(keyLength, record.end - record.start)
    else {
      const suffix = records.toString('latin1', record.keyStart, record.keyEnd)
      rows.putIndex(keyspace.prefix + String.fromCharCode(record.kind) + suffix, null)
    }
    if (!record.isRow) continue
    // Within a command, each `_seq` is one more than the last.
    const seq = tables.takeSeq(stampMs)
    firstSeq ||= seq
    rows.chargeNew(CHANGE_KEY_SIZE, 1 + record.keyEnd - record.keyStart)
  }
  assert(left === 0, 'A stage command has the wrong number of records')
  return (put) => putBatched(put, (out) => writeRecords(out, keyspace, records, firstSeq))
}

/** A cursor over the records of a command, which allocates nothing for each. */
class RecordCursor {
  kind = 0
  keyStart = 0
  keyEnd = 0
  /** 0 if there is none. */
  replacedSeq = 0
  /** The value. `start` is -1 if the record is deleted. */
  start = 0
  end = 0
  readonly #bytes: Buffer

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get isRow(): boolean {
    return this.kind === kinds.row && this.start >= 0
  }

  next(): boolean {
    const bytes = this.#bytes
    const at = this.end
    if (at === bytes.length) return false
    const flags = bytes[at + 1] as number
    this.kind = bytes[at] as number
    this.keyStart = at + 6
    this.keyEnd = this.keyStart + readU32(bytes, at + 2)
    this.replacedSeq = flags & FLAGS.replacesRow ? readU64(bytes, this.keyEnd) : 0
    const valueAt = this.keyEnd + (flags & FLAGS.replacesRow ? 8 : 0)
    this.start = flags & FLAGS.hasValue ? valueAt + 4 : -1
    this.end = this.start < 0 ? valueAt : this.start + readU32(bytes, valueAt)
    assert(this.end <= bytes.length && this.keyEnd - this.keyStart <= KEY_BYTES_MAX, 'Invalid staged record')
    return true
  }
}

/**
 * Writes the records that have a value, and then the change log entries of the rows. In that order, the keys of a
 * sorted load ascend, which spares the memtable a sort.
 */
function writeRecords(out: RecordBatch, keyspace: TableKeyspace, records: Buffer, firstSeq: number): void {
  const prefix = dataViewOf(fromByteString(keyspace.prefix))
  const from = dataViewOf(records)
  let seq = firstSeq
  for (const record = new RecordCursor(records); record.next();) {
    const { start, end } = record
    if (start < 0) continue
    out.begin()
    out.copy(prefix, 0, SHARED_START - 1)
    out.u8(record.kind)
    out.copy(from, record.keyStart, record.keyEnd)
    out.endKey()
    out.copy(from, start, end)
    out.endValue()
    if (record.isRow) setSeq(out.bytes, out.size - (end - start), seq++)
  }
  seq = firstSeq
  for (const record = new RecordCursor(records); record.next();) {
    if (!record.isRow) continue
    out.begin()
    out.copy(prefix, 0, SHARED_START - 1)
    writeChangeSuffix(out, seq++)
    out.endKey()
    beginChange(out, false)
    out.copy(from, record.keyStart, record.keyEnd)
    out.endValue()
  }
}
