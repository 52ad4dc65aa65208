/**
 * Type mapping from Parquet to SQL, and conversion of values to cells. Values are read in their physical form, because
 * the library would convert decimals to doubles and microseconds to milliseconds.
 */
import type { SchemaElement, SchemaTree } from 'hyparquet'
import { decimalText, MAX_PRECISION } from '../../../sql/types/decimal.ts'
import { singleText } from '../../../sql/types/double.ts'
import { integerOf } from '../../../sql/types/integer.ts'
import { printValue } from '../../../sql/types/print.ts'
import type { PlainKind, SqlType } from '../../../sql/types/sql-type.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import type { FileCell } from '../files/rows.ts'
import { NUMBER_KINDS } from './cell-reader.ts'

/** The metadata key under which an exported file records its table's types and primary key. */
export const TABLE_METADATA_KEY = 'kvorum.table'

export interface ParquetColumnDecoder {
  readonly type: SqlType
  /** Converts a non-null value. */
  readonly cell: (value: unknown) => NonNullable<FileCell>
}

interface LeafDecoder {
  readonly type: SqlType
  readonly text: (value: unknown) => string | Buffer
}

const NANOS: Readonly<Record<string, bigint>> = { MILLIS: 1_000_000n, MICROS: 1_000n, NANOS: 1n }
const PLAIN: Readonly<Record<string, PlainKind>> = {
  BOOLEAN: 'boolean',
  INT32: 'int',
  INT64: 'bigint',
  DOUBLE: 'double',
}
/** Annotations for which the library's own conversion is the desired one. */
const KEPT = /^(?:UTF8|STRING|UUID|FLOAT16|UINT_\d+|INT_\d+|INTEGER)$/

/** The schema element to pass to the library, stripped of other annotations. */
export function asStored(element: SchemaElement): SchemaElement {
  const { converted_type, logical_type, ...stored } = element
  return element.type === undefined || KEPT.test(annotationOf(element)) ? element : stored
}

function annotationOf({ converted_type, logical_type }: SchemaElement): string {
  return converted_type ?? logical_type?.type ?? ''
}

/** Nested types become JSON. Throws BadInput for an unsupported type. */
export function decoderOf(tree: SchemaTree): ParquetColumnDecoder {
  if (tree.children.length === 0 && tree.element.repetition_type !== 'REPEATED') {
    const { type, text } = leafDecoder(tree.element)
    const isJson = NUMBER_KINDS.has(type.kind)
    return { type, cell: isJson ? (value) => ({ json: `${text(value)}` }) : text }
  }
  const json = jsonDecoder(tree)
  return { type: { kind: 'json' }, cell: (value) => ({ json: json(value) }) }
}

function jsonDecoder(tree: SchemaTree): (value: unknown) => string {
  const { children, element } = tree
  const isWrapper = children.length === 1 && /^(?:LIST|MAP)/.test(annotationOf(element))
  const inner = isWrapper ? (children[0] as SchemaTree) : tree
  if (element.logical_type?.type === 'VARIANT') throw unreadable(element)
  const leaf = children.length === 0 ? leafDecoder(element) : null
  const isPassed = isWrapper && inner.children.length === (element.converted_type === 'LIST' ? 1 : 2)
  const all = isPassed ? jsonDecoder(inner.children.at(-1) as SchemaTree) : null
  const members = new Map(children.map((child) => [child.element.name, all ?? jsonDecoder(child)]))
  const only = all ?? (isWrapper ? jsonDecoder(inner) : null)
  const json = (value: unknown): string => {
    if (value === null || value === undefined) return 'null'
    if (Array.isArray(value)) return `[${value.map(only ?? json).join(',')}]`
    if (leaf !== null) return leafJson(leaf, value)
    const texts = Object.entries(value).map(([name, member]) => {
      return `${JSON.stringify(name)}:${(only ?? members.get(name) ?? JSON.stringify)(member)}`
    })
    return `{${texts.join(',')}}`
  }
  return json
}

function leafJson({ type: { kind }, text }: LeafDecoder, value: unknown): string {
  const given = text(value)
  if (typeof given !== 'string') return JSON.stringify(printValue(given, { kind: 'bytes' }))
  const isBare = kind === 'boolean' || kind === 'json' || (NUMBER_KINDS.has(kind) && /\d$/.test(given))
  return isBare ? given : JSON.stringify(given)
}

function leafDecoder(element: SchemaElement): LeafDecoder {
  const { type = '', logical_type: logical } = element
  const annotation = annotationOf(element)
  const plain = (kind: PlainKind): LeafDecoder => ({
    type: { kind },
    text: (value) => (Object.is(value, -0) ? '-0' : `${value}`),
  })
  if (annotation === 'DECIMAL') return decimalDecoder(element)
  if (type === 'INT96' || /^(?:DATE|TIME)/.test(annotation)) return temporalDecoder(element)
  if (annotation === 'UUID') return plain('uuid')
  if (annotation === 'UTF8' || annotation === 'STRING') return plain('text')
  if (annotation === 'JSON' || annotation === 'ENUM') {
    return {
      type: { kind: annotation === 'JSON' ? 'json' : 'text' },
      text: (value) => bytesOf(value).toString(),
    }
  }
  if (type === 'FLOAT' || annotation === 'FLOAT16') {
    return { type: { kind: 'float' }, text: (value) => singleText(value as number) }
  }
  if (annotation === 'INTERVAL') throw unreadable(element)
  if (type.endsWith('BYTE_ARRAY')) return { type: { kind: 'bytes' }, text: bytesOf }
  const bits = logical?.type === 'INTEGER' ? logical.bitWidth : Number(/\d+/.exec(annotation || type)?.[0])
  const isUnsigned = logical?.type === 'INTEGER' ? !logical.isSigned : annotation.startsWith('UINT')
  const needed = type.startsWith('INT') ? bits + Number(isUnsigned) : Number.NaN
  if (needed > 64) return { ...plain('bigint'), type: { kind: 'decimal', precision: 20, scale: 0 } }
  return plain(needed <= 16 ? 'smallint' : needed > 32 ? 'bigint' : (PLAIN[type] ?? 'text'))
}

function decimalDecoder({ logical_type, ...element }: SchemaElement): LeafDecoder {
  const { precision = MAX_PRECISION, scale = 0 } = logical_type?.type === 'DECIMAL' ? logical_type : element
  return {
    type: precision > MAX_PRECISION ? { kind: 'text' } : { kind: 'decimal', precision, scale },
    text: (value) => {
      if (!(value instanceof Uint8Array)) return decimalText({ units: BigInt(value as bigint), scale })
      const units = BigInt.asIntN(8 * value.length, BigInt(`0x0${bytesOf(value).toString('hex')}`))
      return decimalText({ units, scale })
    },
  }
}

/** Nanoseconds are truncated. */
function temporalDecoder(element: SchemaElement): LeafDecoder {
  const { logical_type: logical } = element
  const [name, unit = 'NANOS'] = (annotationOf(element) || 'TIMESTAMP').split('_')
  if (name === 'DATE')
    return { type: { kind: 'date' }, text: (days) => printValue(days as number, { kind: 'date' }) }
  const isTimed = logical?.type === 'TIME' || logical?.type === 'TIMESTAMP'
  const nanos = NANOS[isTimed ? logical.unit : unit] ?? 1n
  const isInUtc = isTimed ? logical.isAdjustedToUTC : element.type !== 'INT96'
  const type: SqlType = { kind: name === 'TIME' ? 'time' : isInUtc ? 'datetime' : 'timestamp' }
  return { type, text: (value) => printValue(integerOf((BigInt(value as bigint) * nanos) / 1000n), type) }
}

function bytesOf(value: unknown): Buffer {
  const { buffer, byteOffset, byteLength } = value as Uint8Array
  return Buffer.from(buffer, byteOffset, byteLength)
}

function unreadable(element: SchemaElement): BadInput {
  const what = `column ${quoteValue(element.name)} has the unsupported type ${annotationOf(element)}`
  return new BadInput(what, 'cast it to text when you create the file, or exclude it with --columns')
}
