/**
 * Collection GC (C10): removes a collection's rows when its record is deleted or replaced. A few rows are deleted
 * immediately. For more, a removal mark schedules the removal, which the leader proposes in batches. Every id that has
 * rows is referenced by exactly one record or one mark.
 */
import { type ByteString, fromByteString, toByteString } from '../../../lib/bytes.ts'
import type { StorageKeyRange } from '../../../sql/rows/storage-keys.ts'
import type { Rows } from '../../state/rows.ts'
import type { Row } from '../../state/store.ts'
import type { Databases } from '../databases.ts'
import { type KeyHeader, type KeyRecord, RecordType } from '../records.ts'
import { eachEntry, HASH_ENTRY, readFieldRest, rowOfText } from './entries.ts'
import { type CollectionHead, decodeHead, groupsIdOf } from './head.ts'
import { entryEnd, LIST_ORDER, STREAM_ORDER } from './ordered-entries.ts'
import { decodeMark, encodeMark, type RemovalMark, scheduleRemoval } from './removal-mark.ts'
import {
  collectionPrefix,
  fieldExpiryKey,
  PATH_STEP_SIZE,
  parseRowKey,
  RowKind,
  removalOf,
  rowKey,
} from './row-keys.ts'

/** Up to this many rows that a record references directly are deleted with it. */
const IMMEDIATE_ROWS_MAX = 8
/** The approximate total size of the keys that one command removes. */
const COMMAND_BYTES = 256 * 1024
const NOTHING = Buffer.alloc(0)

/** Deletes the rows of the collection in `record`, or schedules their removal. */
export function releaseRows(rows: Rows, physicalDatabase: number, record: KeyRecord): void {
  if (record.type === RecordType.string) return
  const head = decodeHead(record.type, record.value)
  if (head.id === 0) return
  const prefix = collectionPrefix(physicalDatabase, head.id)
  const isHash = record.type === RecordType.hash
  const { values, expiries } = fieldsIn(
    isHash ? (head.entries ?? NOTHING) : NOTHING,
    physicalDatabase,
    head.id,
  )
  for (const key of expiries) rows.putIndex(key, null)
  if (head.rows === 0) return
  const isWhole = head.entries !== null || (head.buckets === 0 && head.root === 0)
  if (isWhole && head.rows <= IMMEDIATE_ROWS_MAX) {
    for (const number of isHash ? values : valuesAtEnds(record.type, head))
      rows.put(rowKey(prefix, RowKind.value, number), null)
    if (head.expiring > 0) rows.put(rowKey(prefix, RowKind.userKey, 0), null)
  } else {
    scheduleRemoval(rows, physicalDatabase, head, head.entries === null && head.expiring > 0)
  }
}

/** Schedules the removal of a stream's consumer groups, unless the record that replaces it still has them. */
export function releaseGroups(
  rows: Rows,
  physicalDatabase: number,
  before: KeyHeader,
  after: KeyHeader | null,
): void {
  const id = groupsIn(before)
  if (id !== 0 && id !== groupsIn(after)) scheduleRemoval(rows, physicalDatabase, { id, rows: 0 })
}

function groupsIn(record: KeyHeader | null): number {
  return record?.type === RecordType.stream ? groupsIdOf(record) : 0
}

/** The value rows of a list or stream that consists of only its ends. */
function valuesAtEnds(type: RecordType, { front, back }: CollectionHead): number[] {
  const form = type === RecordType.list ? LIST_ORDER : STREAM_ORDER
  const found: number[] = []
  for (const entries of [front, back]) {
    for (let at = 0; at < entries.length; at = entryEnd(form, entries, at)) {
      const row = rowOfText(entries, at + form.prefix)
      if (row !== 0) found.push(row)
    }
  }
  return found
}

/** The rows that these hash fields reference: long values by number, and expiry index rows by key. */
function fieldsIn(
  entries: Buffer,
  physicalDatabase: number,
  id: number,
): { values: number[]; expiries: ByteString[] } {
  const values: number[] = []
  const expiries: ByteString[] = []
  eachEntry(entries, HASH_ENTRY, (_entries, nameAt, nameEnd, end) => {
    const { value, expiresAt } = readFieldRest(entries.subarray(nameEnd, end))
    if (value.bytes === null) values.push(value.row)
    if (expiresAt === 0) return
    const name = entries.toString('latin1', nameAt, nameEnd)
    expiries.push(fieldExpiryKey(expiresAt, physicalDatabase, id, name))
  })
  return { values, expiries }
}

type RemovalPosition = Pick<RemovalMark, 'kind' | 'number' | 'rest'>

/** The range to scan next. `resumeAt` is where to continue after it, or null if the collection is then gone. */
export interface RemovalStep extends StorageKeyRange {
  /** Buckets with expiring fields are read in full. For other rows only the keys are needed. */
  readonly valueBytes: number
  readonly resumeAt: RemovalPosition | null
}

/** The next step for the collection that a mark in REMOVALS names. */
export function removalStep({ key, value }: Row): RemovalStep {
  const { kind, number, rest, isExpiring } = decodeMark(value)
  const prefix = removedPrefix(key)
  const from = rowKey(prefix, kind, number) + rest
  if (!isExpiring || kind > RowKind.bucket)
    return { from, to: `${prefix}\xff`, valueBytes: 0, resumeAt: null }
  const resumeAt = { kind: RowKind.bucket + 1, number: 0, rest: '' }
  return { from, to: rowKey(prefix, resumeAt.kind, 0), valueBytes: Number.POSITIVE_INFINITY, resumeAt }
}

/**
 * Builds the arguments of the command that removes `found`, which are the first rows of the step or, with `isAll`, all
 * of them. The arguments are the mark's key, its current value, its next value (empty = delete it), and the keys to
 * remove. Field names may be long, so rows beyond COMMAND_BYTES are left to the next command.
 */
export function encodeRemoval(
  { key, value }: Row,
  { resumeAt }: RemovalStep,
  found: readonly Row[],
  isAll: boolean,
): Buffer[] {
  const mark = decodeMark(value)
  const keys: ByteString[] = []
  let taken = 0
  for (let bytes = 0; taken < found.length && bytes < COMMAND_BYTES; taken++) {
    const row = found[taken] as Row
    const going = mark.isExpiring ? [row.key, ...expiriesOf(key, row)] : [row.key]
    for (const one of going) bytes += one.length
    keys.push(...going)
  }
  const last = isAll && taken === found.length ? undefined : found[taken - 1]
  const position = last === undefined ? resumeAt : positionAfter(last.key, removedPrefix(key).length)
  const rows = Math.max(0, mark.rows - taken)
  const next = position === null ? NOTHING : encodeMark({ ...mark, ...position, rows })
  return [fromByteString(key), value, next, ...keys.map(fromByteString)]
}

/** The common prefix of the rows that the mark with this key covers. */
export function removedPrefix(mark: ByteString): ByteString {
  const { physicalDatabase, id, path } = removalOf(mark)
  return collectionPrefix(physicalDatabase, id) + path
}

function positionAfter(key: ByteString, prefixSize: number): RemovalPosition {
  const { kind, number } = parseRowKey(key, prefixSize)
  const rest = key.slice(prefixSize + PATH_STEP_SIZE)
  return rest === '' ? { kind, number: number + 1, rest } : { kind, number, rest: `${rest}\0` }
}

/** C11: removes rows without reading them. Skips them if another command did so first, or their database is gone. */
export function removeOrphanedRows({ rows, databases }: RemovalHost, args: readonly Buffer[]): void {
  const [name, before, next, ...keys] = args as [Buffer, Buffer, Buffer, ...Buffer[]]
  const mark = toByteString(name)
  if (rows.get(mark)?.equals(before) !== true) return
  const isThere = databases.logicalOf(removalOf(mark).physicalDatabase) >= 0
  rows.put(mark, isThere && next.length > 0 ? Buffer.from(next) : null)
  if (isThere) for (const key of keys) rows.putIndex(toByteString(key), null)
}

interface RemovalHost {
  readonly rows: Rows
  readonly databases: Databases
}

/** The expiry index rows of the fields in a bucket of the collection that the mark `removal` names. */
function expiriesOf(removal: ByteString, { key, value }: Row): ByteString[] {
  if (parseRowKey(key).kind !== RowKind.bucket) return []
  const { physicalDatabase, id } = removalOf(removal)
  return fieldsIn(value, physicalDatabase, id).expiries
}
