/**
 * Tables as Parquet has them: the columns that they have now, each with its permanent id, then `_seq` and `_deleted`.
 * All but the key are optional: of a deleted row nothing else is known. Who reads several files takes the highest
 * `_seq` of each key.
 */
import type { SchemaElement } from 'hyparquet'
import {
  type ColumnDefinition,
  DELETED_COLUMN,
  livingColumns,
  SEQ_COLUMN,
  type TableDefinition,
} from '../../../sql/schema/definition.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import type { Decimal, Integer, Value } from '../../../sql/types/value.ts'

/** What a column holds in the file, before its encoding. */
export type PhysicalValue = null | boolean | number | bigint | string | Uint8Array | readonly number[]

/** The key of tables that have none of their own. */
const ROW_COLUMN = 65_533
const KEY_ROW: ColumnDefinition = {
  id: ROW_COLUMN,
  name: '_row_id',
  type: { kind: 'bigint' },
  isNullable: false,
  default: null,
  addedIn: 1,
  initial: null,
  maxLength: 0,
  isAlwaysGenerated: false,
  droppedIn: 0,
  earlier: [],
}

export interface FileColumn {
  readonly id: number
  readonly name: string
  /** Its place in the primary key; -1 = it is no part of that. */
  readonly keyAt: number
  /** One, or for lists several. */
  readonly elements: readonly SchemaElement[]
  readonly physical: (value: Value) => PhysicalValue
}

export function columnsOf(table: TableDefinition): readonly FileColumn[] {
  const own = livingColumns(table)
  const columns = table.primaryKey.length === 0 ? [KEY_ROW, ...own] : own
  return [
    ...columns.map((column) => columnOf(column, keyAt(table, column.id))),
    system(SEQ_COLUMN, '_seq', { kind: 'bigint' }),
    system(DELETED_COLUMN, '_deleted', { kind: 'boolean' }),
  ]
}

/** The elements of all columns behind their root. */
export function schemaOf(columns: readonly FileColumn[]): SchemaElement[] {
  return [{ name: 'root', num_children: columns.length }, ...columns.flatMap(({ elements }) => elements)]
}

function keyAt({ primaryKey }: TableDefinition, id: number): number {
  return id === ROW_COLUMN ? 0 : primaryKey.indexOf(id)
}

function columnOf({ id, name, type }: ColumnDefinition, place: number): FileColumn {
  const { elements, physical } = formOf(type)
  const repetition_type = place >= 0 ? 'REQUIRED' : 'OPTIONAL'
  const [first, ...others] = elements
  return {
    id,
    name,
    keyAt: place,
    elements: [{ name, field_id: id, repetition_type, ...first }, ...others],
    physical: (value) => (value === null ? null : physical(value)),
  }
}

function system(id: number, name: string, type: SqlType): FileColumn {
  const { elements, physical } = formOf(type)
  return {
    id,
    name,
    keyAt: -1,
    elements: [{ name, field_id: id, repetition_type: 'REQUIRED', ...elements[0] }],
    physical: (value) => physical(value as NonNullable<Value>),
  }
}

interface Form {
  /** The first one lacks what belongs to its column. */
  readonly elements: readonly [Omit<SchemaElement, 'name'>, ...SchemaElement[]]
  readonly physical: (value: NonNullable<Value>) => PhysicalValue
}

const same = (value: NonNullable<Value>): PhysicalValue => value as PhysicalValue
const wide = (value: NonNullable<Value>): PhysicalValue => BigInt(value as Integer)
const TEXT: Form = { elements: [{ type: 'BYTE_ARRAY', converted_type: 'UTF8' }], physical: same }

function formOf(type: SqlType): Form {
  switch (type.kind) {
    case 'boolean':
      return { elements: [{ type: 'BOOLEAN' }], physical: same }
    case 'smallint':
      return { elements: [{ type: 'INT32', converted_type: 'INT_16' }], physical: same }
    case 'int':
      return { elements: [{ type: 'INT32' }], physical: same }
    case 'bigint':
      return { elements: [{ type: 'INT64' }], physical: wide }
    case 'float':
      return { elements: [{ type: 'FLOAT' }], physical: (value) => Math.fround(value as number) }
    case 'double':
      return { elements: [{ type: 'DOUBLE' }], physical: same }
    case 'decimal':
      return decimalForm(type)
    case 'bytes':
      return { elements: [{ type: 'BYTE_ARRAY' }], physical: same }
    case 'timestamp':
    case 'datetime': {
      const isAdjustedToUTC = type.kind === 'datetime'
      const logical_type = { type: 'TIMESTAMP', isAdjustedToUTC, unit: 'MICROS' } as const
      return { elements: [{ type: 'INT64', logical_type }], physical: wide }
    }
    case 'date':
      return { elements: [{ type: 'INT32', converted_type: 'DATE' }], physical: same }
    case 'time': {
      const logical_type = { type: 'TIME', isAdjustedToUTC: false, unit: 'MICROS' } as const
      return { elements: [{ type: 'INT64', logical_type }], physical: wide }
    }
    case 'uuid': {
      const element = {
        type: 'FIXED_LEN_BYTE_ARRAY',
        type_length: 16,
        logical_type: { type: 'UUID' },
      } as const
      return {
        elements: [element],
        physical: (value) => Buffer.from((value as string).replaceAll('-', ''), 'hex'),
      }
    }
    case 'embedding':
      return {
        elements: [
          { num_children: 1, converted_type: 'LIST' },
          { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
          { name: 'element', type: 'FLOAT', repetition_type: 'REQUIRED' },
        ],
        physical: (value) => [...(value as Float32Array)],
      }
    default:
      return TEXT
  }
}

/** In the smallest form that holds its precision. */
function decimalForm({ precision, scale }: SqlType & { kind: 'decimal' }): Form {
  const element = { converted_type: 'DECIMAL', precision, scale } as const
  const physical = (value: NonNullable<Value>): PhysicalValue => (value as Decimal).units
  if (precision <= 9) return { elements: [{ type: 'INT32', ...element }], physical }
  if (precision <= 18) return { elements: [{ type: 'INT64', ...element }], physical }
  return { elements: [{ type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16, ...element }], physical }
}
