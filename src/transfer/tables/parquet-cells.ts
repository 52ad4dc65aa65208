/**
 * Record assembly for Parquet: builds a cell from the entries of a column's leaves. Nested values are written directly
 * as JSON text, so numbers keep their digits and any name can be a key.
 */

import { bytesText } from '../../lib/bytes-text.ts'
import { printValue } from '../../sql/types/print.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import type { FileCell } from '../files/rows.ts'
import { RECORD_LENGTH_MAX } from '../files/text.ts'
import type { ColumnCursor } from '../parquet/column-cursor.ts'
import { leavesOf, type ParquetField } from '../parquet/footer.ts'
import { NUMBER_KINDS } from './cell-reader.ts'
import { leafDecoder, type ParquetLeafDecoder, unsupportedType } from './parquet-types.ts'

/** Items are joined in batches, because millions of short strings take many times the memory of their text. */
const JOINED_ITEMS = 4_096

/** The state of the row that is being assembled. */
export interface ParquetRowState {
  readonly cursors: Map<ParquetField, ColumnCursor>
  /** The size of the row so far. A few bytes of a file can declare a list of any length. */
  length: number
  /** The first invalid value. The rest of the row is still consumed, so that the next row can be read. */
  problem: BadInput | null
  readonly onTruncated: (field: ParquetField) => void
}

export interface ParquetCellReader {
  readonly type: SqlType
  readonly read: () => FileCell
}

/** Consumes one value and returns it as JSON. `repetition` is the level that its first entries must have. */
type JsonReader = (repetition: number) => string

/** Throws BadInput for an unsupported type. */
export function cellReader(column: ParquetField, row: ParquetRowState): ParquetCellReader {
  if (column.type === null || column.repetition === 'repeated') {
    const json = fieldReader(column, row)
    const read = (): FileCell => {
      const text = json(0)
      return text === 'null' ? null : { json: text }
    }
    return { type: { kind: 'json' }, read }
  }
  const { type, read } = leafReader(column, row, (text) => text)
  const isNumber = NUMBER_KINDS.has(type.kind)
  const isAbsent = absenceOf(column, row)
  return { type, read: () => (isAbsent(0) ? null : isNumber ? { json: `${read(0)}` } : read(0)) }
}

function leafReader<T>(
  field: ParquetField,
  row: ParquetRowState,
  convert: (text: string | Buffer, type: SqlType) => T,
): Pick<ParquetLeafDecoder, 'type'> & { read: (repetition: number) => T | string } {
  const { type, text } = leafDecoder(field, () => row.onTruncated(field))
  const read = (repetition: number): T | string => {
    const bytes = (row.cursors.get(field) as ColumnCursor).take(repetition)
    grow(row, field, bytes.length)
    try {
      return row.problem === null ? convert(text(bytes), type) : 'null'
    } catch (error) {
      if (!(error instanceof BadInput)) throw error
      return rejected(row, field, error.message, error.remedy)
    }
  }
  return { type, read }
}

function rejected(row: ParquetRowState, { path }: ParquetField, what: string, remedy: string): string {
  row.problem ??= new BadInput(`column ${quoteValue(path.join('.'))}: ${what}`, remedy)
  return 'null'
}

function grow(row: ParquetRowState, { path }: ParquetField, length: number): void {
  row.length += length
  if (row.length <= RECORD_LENGTH_MAX) return
  const what = `the row exceeds the limit of ${bytesText(RECORD_LENGTH_MAX)} in column ${quoteValue(path.join('.'))}`
  throw new BadInput(what, 'exclude the column with --columns')
}

/** Returns a function that consumes the field if it is null or an empty list, and reports whether it did. */
function absenceOf(field: ParquetField, { cursors }: ParquetRowState): (repetition: number) => boolean {
  const leaves = leavesOf(field)
  return (repetition) => {
    const { definition } = cursors.get(leaves[0] as ParquetField) as ColumnCursor
    if (field.repetition === 'required' || definition >= field.definitionLevel) return false
    for (const leaf of leaves) cursors.get(leaf)?.skip(repetition, field.definitionLevel - 1)
    return true
  }
}

function fieldReader(field: ParquetField, row: ParquetRowState): JsonReader {
  const value = valueReader(field, row)
  if (field.repetition === 'repeated') return itemsReader(field, row, value, '[]')
  const isAbsent = absenceOf(field, row)
  return (repetition) => (isAbsent(repetition) ? 'null' : value(repetition))
}

/** Reads one occurrence of a field that is present. */
function valueReader(field: ParquetField, row: ParquetRowState): JsonReader {
  const { children, annotation } = field
  if (field.type !== null) return leafReader(field, row, leafJson).read
  if (annotation === 'VARIANT' || annotation.startsWith('number')) throw unsupportedType(field)
  const [entry] = children
  if (children.length === 1 && entry?.repetition === 'repeated' && /^(?:LIST|MAP)/.test(annotation)) {
    if (annotation !== 'LIST' && entry.children.length === 2)
      return itemsReader(entry, row, pairReader(entry, row), '{}')
    const item = isElement(entry, field)
      ? valueReader(entry, row)
      : fieldReader(entry.children[0] as ParquetField, row)
    return itemsReader(entry, row, item, '[]')
  }
  const members = children.map((child) => ({
    key: `${JSON.stringify(child.name)}:`,
    read: fieldReader(child, row),
  }))
  const overhead = members.reduce((sum, { key }) => sum + key.length + 1, 1)
  return (repetition) => {
    grow(row, field, overhead)
    return `{${members.map(({ key, read }) => key + read(repetition)).join(',')}}`
  }
}

/** The format's rules for older lists, in which the repeated field is the element instead of wrapping it. */
function isElement({ name, children }: ParquetField, list: ParquetField): boolean {
  return (
    children.length !== 1 ||
    children[0]?.repetition === 'repeated' ||
    name === 'array' ||
    name === `${list.name}_tuple`
  )
}

function itemsReader(
  field: ParquetField,
  row: ParquetRowState,
  item: JsonReader,
  empty: '[]' | '{}',
): JsonReader {
  const isAbsent = absenceOf(field, row)
  const first = leavesOf(field)[0] as ParquetField
  return (repetition) => {
    if (isAbsent(repetition)) return empty
    const cursor = row.cursors.get(first) as ColumnCursor
    let joined = ''
    const items = [item(repetition)]
    while (cursor.repetition === field.repetitionLevel) {
      grow(row, field, 'null,'.length)
      if (items.length === JOINED_ITEMS) joined += `${items.splice(0).join(',')},`
      items.push(item(field.repetitionLevel))
    }
    return `${empty[0]}${joined}${items.join(',')}${empty[1]}`
  }
}

/** A key of a JSON object is a string, so any other key of a map is written as its JSON text. */
function pairReader(pair: ParquetField, row: ParquetRowState): JsonReader {
  const [readKey, readValue] = pair.children.map((child) => fieldReader(child, row)) as [
    JsonReader,
    JsonReader,
  ]
  return (repetition) => {
    const key = readKey(repetition)
    if (key === 'null') rejected(row, pair, 'a key of a map is null', 'write the map as a list of pairs')
    // Each level of keys within keys doubles the backslashes.
    if (!key.startsWith('"')) grow(row, pair, key.length)
    return `${key.startsWith('"') ? key : JSON.stringify(key)}:${readValue(repetition)}`
  }
}

function leafJson(text: string | Buffer, type: SqlType): string {
  if (typeof text !== 'string') {
    if (type.kind === 'bytes') return JSON.stringify(printValue(text, type))
    throw new BadInput(`${quoteValue(text)} is not valid UTF-8`, 'write it as a binary value')
  }
  if (type.kind === 'json') return embeddedJson(text)
  const isBare = type.kind === 'boolean' || (NUMBER_KINDS.has(type.kind) && /\d$/.test(text))
  return isBare ? text : JSON.stringify(text)
}

/** Text such as `1,2` would change the value around it. */
function embeddedJson(text: string): string {
  try {
    JSON.parse(text)
    return text.trim()
  } catch {
    throw new BadInput(`${quoteValue(text)} is not valid JSON`, 'write it as a string')
  }
}
