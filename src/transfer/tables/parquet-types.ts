/** Type mapping from Parquet's primitive types to SQL, and conversion of their stored bytes to text. */
import { isUtf8 } from 'node:buffer'
import { parseFloat16 } from 'hyparquet/src/convert.js'
import { decimalText, MAX_PRECISION } from '../../sql/types/decimal.ts'
import { singleText } from '../../sql/types/double.ts'
import { integerOf } from '../../sql/types/integer.ts'
import { intervalText } from '../../sql/types/interval.ts'
import { printValue } from '../../sql/types/print.ts'
import type { PlainKind, SqlType } from '../../sql/types/sql-type.ts'
import {
  DATE_INFINITY,
  DAY,
  dateText,
  TIMESTAMP_INFINITY,
  TIMESTAMP_MINUS_INFINITY,
} from '../../sql/types/times.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import type { ParquetField } from '../parquet/footer.ts'

/** The metadata key under which an exported file records its table's types and primary key. */
export const TABLE_METADATA_KEY = 'kvorum.table'

export interface ParquetLeafDecoder {
  readonly type: SqlType
  /** Returns bytes for a binary value, and for text that is not UTF-8. Throws BadInput for an impossible value. */
  readonly text: (bytes: Buffer) => string | Buffer
}

const NANOS: Readonly<Record<string, bigint>> = { MILLIS: 1_000_000n, MICROS: 1_000n, NANOS: 1n }
const JULIAN_DAY_OF_1970 = 2_440_588
/** Printing a number takes more than linear time. No writer has more than 76 digits. */
const DECIMAL_SIZE_MAX = 1_000
const REMEDY = 'cast it to text when you create the file, or exclude it with --columns'

/** Throws BadInput for an unsupported type. `onTruncated` is called for each value that loses nanoseconds. */
export function leafDecoder(field: ParquetField, onTruncated: () => void): ParquetLeafDecoder {
  const { type, width } = field
  // A column of the type NULL has no values.
  const annotation = field.annotation === 'NULL' ? '' : field.annotation
  const isInteger = type === 'INT32' || type === 'INT64'
  const isBinary = type === 'BYTE_ARRAY' || type === 'FIXED_LEN_BYTE_ARRAY'
  if (isInteger && /^(?:U?INT_(?:8|16|32|64))?$/.test(annotation)) return integerDecoder(annotation, width)
  if (annotation === 'DECIMAL' && (isInteger || isBinary)) return decimalDecoder(field, isInteger)
  if (annotation === 'DATE' && type === 'INT32') return plain('date', dayText)
  if (isInteger ? /^TIME(?:STAMP)?_[A-Z]+$/.test(annotation) : type === 'INT96' && annotation === '')
    return temporalDecoder(field, onTruncated)
  if (isBinary) {
    if (/^(?:BSON|GEOMETRY|GEOGRAPHY)?$/.test(annotation))
      return plain('bytes', (bytes) => Buffer.from(bytes))
    if (annotation === 'UTF8' || annotation === 'ENUM') return plain('text', utf8Text)
    if (annotation === 'JSON') return plain('json', utf8Text)
    if (annotation === 'UUID' && width === 16) return plain('uuid', uuidText)
    if (annotation === 'INTERVAL' && width === 12) return plain('text', durationText)
    if (annotation === 'FLOAT16' && width === 2)
      return floatDecoder('float', (bytes) => parseFloat16(bytes) as number)
  } else if (annotation === '') {
    if (type === 'BOOLEAN') return plain('boolean', (bytes) => `${bytes[0] === 1}`)
    if (type === 'FLOAT') return floatDecoder('float', (bytes) => bytes.readFloatLE())
    if (type === 'DOUBLE') return floatDecoder('double', (bytes) => bytes.readDoubleLE())
  }
  throw unsupportedType(field)
}

export function unsupportedType({ path, annotation, type }: ParquetField, what = annotation): BadInput {
  const stored = type === null ? '' : ` (stored as ${type})`
  return new BadInput(
    `column ${quoteValue(path.join('.'))} has the unsupported type ${what}${stored}`,
    REMEDY,
  )
}

function plain(kind: PlainKind, text: ParquetLeafDecoder['text']): ParquetLeafDecoder {
  return { type: { kind }, text }
}

function signed(bytes: Buffer): bigint {
  return bytes.length === 4 ? BigInt(bytes.readInt32LE()) : bytes.readBigInt64LE()
}

function integerDecoder(annotation: string, width: number): ParquetLeafDecoder {
  const isUnsigned = annotation.startsWith('U')
  const bits = Number(annotation.split('_')[1] ?? 8 * width) + Number(isUnsigned)
  const text = (bytes: Buffer): string => {
    if (width === 4) return `${isUnsigned ? bytes.readUInt32LE() : bytes.readInt32LE()}`
    return `${isUnsigned ? bytes.readBigUInt64LE() : bytes.readBigInt64LE()}`
  }
  if (bits > 64) return { type: { kind: 'decimal', precision: 20, scale: 0 }, text }
  return plain(bits <= 16 ? 'smallint' : bits <= 32 ? 'int' : 'bigint', text)
}

function floatDecoder(kind: 'float' | 'double', read: (bytes: Buffer) => number): ParquetLeafDecoder {
  return plain(kind, (bytes) => {
    const value = read(bytes)
    return Object.is(value, -0) ? '-0' : kind === 'float' ? singleText(value) : `${value}`
  })
}

function decimalDecoder(field: ParquetField, isInteger: boolean): ParquetLeafDecoder {
  const { scale } = field
  const precision = field.precision || MAX_PRECISION
  if (scale < 0 || scale > precision || precision > DECIMAL_SIZE_MAX)
    throw unsupportedType(field, `DECIMAL(${precision}, ${scale})`)
  return {
    type: precision > MAX_PRECISION ? { kind: 'text' } : { kind: 'decimal', precision, scale },
    text: (bytes) => {
      if (isInteger) return decimalText({ units: signed(bytes), scale })
      if (bytes.length > DECIMAL_SIZE_MAX) throw new BadInput(`a decimal has ${bytes.length} bytes`, REMEDY)
      return decimalText({
        units: BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bytes.toString('hex')}`)),
        scale,
      })
    },
  }
}

/** DuckDB writes infinite dates and timestamps as the largest integer and its negation. */
function dayText(bytes: Buffer): string {
  const days = bytes.readInt32LE()
  return days === -DATE_INFINITY ? '-infinity' : dateText(days)
}

function temporalDecoder(field: ParquetField, onTruncated: () => void): ParquetLeafDecoder {
  const [name, unit = 'NANOS'] = field.annotation.split('_')
  const isLegacy = field.type === 'INT96'
  const kind = name === 'TIME' ? 'time' : field.isUtc && !isLegacy ? 'datetime' : 'timestamp'
  const factor = NANOS[unit] as bigint
  const day = BigInt(DAY)
  return plain(kind, (bytes) => {
    const stored = isLegacy
      ? BigInt(bytes.readInt32LE(8) - JULIAN_DAY_OF_1970) * day * 1000n + bytes.readBigInt64LE()
      : signed(bytes)
    if (kind !== 'time' && (stored === TIMESTAMP_INFINITY || stored === -TIMESTAMP_INFINITY))
      return stored > 0n ? 'infinity' : '-infinity'
    // This is how -infinity is stored, and some files of Kvorum have it unchanged.
    if (kind !== 'time' && unit === 'MICROS' && stored === TIMESTAMP_MINUS_INFINITY) return '-infinity'
    const nanos = stored * factor
    // Dropping digits rounds down, also before 1970.
    const dropped = ((nanos % 1000n) + 1000n) % 1000n
    if (dropped > 0n) onTruncated()
    const micros = (nanos - dropped) / 1000n
    const [min, max] = kind === 'time' ? [0n, day] : [-TIMESTAMP_INFINITY, TIMESTAMP_INFINITY - 1n]
    if (micros < min || micros > max) throw new BadInput(`${stored} is out of range for its type`, REMEDY)
    return printValue(integerOf(micros), { kind })
  })
}

function utf8Text(bytes: Buffer): string | Buffer {
  const text = bytes.toString()
  return !text.includes('\ufffd') || isUtf8(bytes) ? text : Buffer.from(bytes)
}

function uuidText(bytes: Buffer): string {
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

function durationText(bytes: Buffer): string {
  return intervalText({
    months: bytes.readUInt32LE(0),
    days: bytes.readUInt32LE(4),
    micros: 1000 * bytes.readUInt32LE(8),
  })
}
