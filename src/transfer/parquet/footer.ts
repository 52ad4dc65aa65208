/** The footer of a Parquet file: its schema and row groups. The field ids are those of the format's parquet.thrift. */
import type { ParquetType } from 'hyparquet'
import { ConvertedTypes, ParquetTypes } from 'hyparquet/src/constants.js'
import { bytesText } from '../../lib/bytes-text.ts'
import { BadInput } from '../bad-input.ts'
import { ByteCursor, corrupt } from './byte-cursor.ts'
import { ThriftStruct } from './thrift.ts'

export const PARQUET_MAGIC = 'PAR1'
export const ENCRYPTED_MAGIC = 'PARE'
const FOOTER_BYTES_MAX = 500e6
const GROUPS_MAX = 1_000_000
const FIELDS_MAX = 100_000
/** A level must fit into a byte. */
const DEPTH_MAX = 200

const REPETITIONS = ['required', 'optional', 'repeated'] as const
const LOGICAL_TYPES =
  '- UTF8 MAP LIST ENUM DECIMAL DATE TIME TIMESTAMP - INT NULL JSON BSON UUID FLOAT16 VARIANT GEOMETRY GEOGRAPHY'.split(
    ' ',
  )
const TIME_UNITS = ['-', 'MILLIS', 'MICROS', 'NANOS']
const WIDTHS: Readonly<Record<string, number>> = {
  BOOLEAN: 1,
  INT32: 4,
  INT64: 8,
  INT96: 12,
  FLOAT: 4,
  DOUBLE: 8,
}

export interface SeekableFile {
  readonly size: number
  /** Returns fewer bytes at the end of the file. */
  read(at: number, length: number): Buffer
}

export interface ParquetField {
  readonly name: string
  readonly path: readonly string[]
  readonly repetition: (typeof REPETITIONS)[number]
  /** The levels of an entry in which this field is present, and in which it repeats. */
  readonly definitionLevel: number
  readonly repetitionLevel: number
  readonly children: readonly ParquetField[]
  /** Null for a group. */
  readonly type: ParquetType | null
  /** The size of a decoded value in bytes, or 0 if it varies. */
  readonly width: number
  /** The logical type, spelled like a converted type: UTF8, UINT_32, TIMESTAMP_NANOS. Empty if there is none. */
  readonly annotation: string
  readonly isUtc: boolean
  readonly precision: number
  readonly scale: number
}

export interface ParquetRowGroup {
  readonly rows: number
  /** The column chunks, in the order of the schema's leaves. */
  readonly chunks: () => Iterator<ThriftStruct>
}

export interface ParquetFooter {
  readonly columns: readonly ParquetField[]
  readonly rows: number
  readonly groups: readonly ParquetRowGroup[]
  readonly metadata: (key: string) => string | undefined
}

export function encrypted(): BadInput {
  return new BadInput('the Parquet data is encrypted', 'write the file without encryption')
}

/** Throws BadInput. */
export function readFooter(file: SeekableFile): ParquetFooter {
  const tail = file.read(Math.max(0, file.size - 8), 8)
  if (tail.toString('latin1', 4) !== PARQUET_MAGIC)
    throw new BadInput('it is missing', 'the file is truncated: copy it again')
  const length = tail.readUInt32LE(0)
  if (length > file.size - 12) throw corrupt('it is longer than the file')
  if (length > FOOTER_BYTES_MAX)
    throw new BadInput(
      `it is larger than ${bytesText(FOOTER_BYTES_MAX)}`,
      'write larger row groups, or several files',
    )
  const footer = new ThriftStruct(new ByteCursor(file.read(file.size - 8 - length, length)))
  const groups = Array.from(footer.structs(4), (group, index) => {
    if (index >= GROUPS_MAX)
      throw new BadInput(`it has more than ${GROUPS_MAX} row groups`, 'write larger row groups')
    return { rows: group.count(3), chunks: () => group.structs(1) }
  })
  const rows = groups.reduce((sum, group) => sum + group.rows, 0)
  if (rows !== footer.count(3))
    throw corrupt(`it declares ${footer.count(3)} rows, but its row groups have ${rows}`)
  const metadata = (key: string): string | undefined => {
    for (const pair of footer.has(5) ? footer.structs(5) : []) if (pair.text(1) === key) return pair.text(2)
    return undefined
  }
  return { columns: readSchema(footer.structs(2)), rows, groups, metadata }
}

export function leavesOf(field: ParquetField): ParquetField[] {
  return field.type === null ? field.children.flatMap(leavesOf) : [field]
}

type Ancestry = Pick<ParquetField, 'path' | 'definitionLevel' | 'repetitionLevel'>

/** The elements are the tree in depth-first order. */
function readSchema(elements: Iterator<ThriftStruct>): ParquetField[] {
  let count = 0
  const next = (): ThriftStruct => {
    const { done, value } = elements.next()
    if (done === true) throw corrupt('the schema is incomplete')
    if (++count > FIELDS_MAX)
      throw new BadInput(`the schema has more than ${FIELDS_MAX} fields`, 'write fewer columns')
    return value
  }
  const childrenOf = (element: ThriftStruct, parent: Ancestry): ParquetField[] => {
    if (parent.path.length > DEPTH_MAX)
      throw new BadInput(
        `the schema has more than ${DEPTH_MAX} levels`,
        'write deeply nested columns as JSON',
      )
    const children: ParquetField[] = []
    while (children.length < element.count(5, 0)) children.push(fieldOf(next(), parent))
    return children
  }
  const fieldOf = (element: ThriftStruct, parent: Ancestry): ParquetField => {
    const name = element.text(4)
    const repetition = REPETITIONS[element.count(3)]
    const ancestry = {
      path: [...parent.path, name],
      definitionLevel: parent.definitionLevel + Number(repetition !== 'required'),
      repetitionLevel: parent.repetitionLevel + Number(repetition === 'repeated'),
    }
    const children = childrenOf(element, ancestry)
    const type = children.length > 0 ? null : ParquetTypes[element.count(1)]
    if (type === undefined || repetition === undefined)
      throw corrupt('a field of the schema has an unknown type')
    const width = type === 'FIXED_LEN_BYTE_ARRAY' ? element.count(2) : (WIDTHS[type ?? ''] ?? 0)
    return { name, repetition, ...ancestry, children, type, width, ...annotationOf(element) }
  }
  const columns = childrenOf(next(), { path: [], definitionLevel: 0, repetitionLevel: 0 })
  if (elements.next().done !== true) throw corrupt('the schema has fields that belong to no column')
  return columns
}

/** A logical type takes precedence over the converted type, which is its older and less precise form. */
function annotationOf(
  element: ThriftStruct,
): Pick<ParquetField, 'annotation' | 'isUtc' | 'precision' | 'scale'> {
  const converted = {
    annotation: element.has(6) ? (ConvertedTypes[element.count(6)] ?? `number ${element.count(6)}`) : '',
    isUtc: true,
    precision: element.integer(8, 0),
    scale: element.integer(7, 0),
  }
  const union = element.has(10) ? element.struct(10) : null
  if (union === null || union.member < 0) return converted
  const name = LOGICAL_TYPES[union.member] ?? '-'
  if (name === '-') return { ...converted, annotation: converted.annotation || `number ${union.member}` }
  const details = union.struct(union.member)
  if (name === 'DECIMAL')
    return { ...converted, annotation: name, scale: details.integer(1), precision: details.integer(2) }
  if (name === 'INT')
    return { ...converted, annotation: `${details.boolean(2, true) ? '' : 'U'}INT_${details.count(1)}` }
  if (!name.startsWith('TIME')) return { ...converted, annotation: name }
  return {
    ...converted,
    annotation: `${name}_${TIME_UNITS[details.struct(2).member]}`,
    isUtc: details.boolean(1, true),
  }
}
