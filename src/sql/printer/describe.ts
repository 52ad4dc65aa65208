/** Formatting of definitions for DESCRIBE, EXPLAIN and the system tables. */

import { rewriteExpression } from '../expression-binder/hoist.ts'
import { printName } from '../names/print-name.ts'
import type {
  CheckDefinition,
  ColumnDefinition,
  Definitions,
  IndexDefinition,
  StoredExpression,
  TableDefinition,
} from '../schema/definition.ts'
import { isGateway } from '../schema/gateway-expressions.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { typeText } from '../types/print.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'
import { withCurrentNames } from './current-names.ts'
import { printExpression } from './expression.ts'

/** Prints a stored expression as SQL that would recreate it. */
export function storedText(
  stored: StoredExpression,
  table: TableDefinition,
  definitions?: Definitions,
): string {
  if (isGateway(stored)) return withCurrentNames(stored, table, definitions ?? null)
  const { expression, values } = stored
  return printExpression(
    expression,
    values,
    (id) => table.columns.find((column) => column.id === id)?.name ?? '',
  )
}

/** The type as it is written in CREATE TABLE. */
export function columnTypeText({ type, maxLength }: Pick<ColumnDefinition, 'type' | 'maxLength'>): string {
  if (maxLength > 0) return `VARCHAR(${maxLength})`
  const item = type.kind === 'array' ? type.element : type
  const isDeclared = 'variant' in item || 'modifiers' in item
  return isDeclared ? postgresTypeText(type).toUpperCase() : typeText(type)
}

/** How the default of a generated column starts. */
export const GENERATED_PREFIX = 'GENERATED ALWAYS AS ('

/** Without `definitions`, a sequence is shown by its OID. */
export function defaultText(
  column: ColumnDefinition,
  table: TableDefinition,
  definitions?: Definitions,
): string | null {
  if (column.generated !== undefined) {
    const kind = column.isVirtual ? 'VIRTUAL' : 'STORED'
    return `${GENERATED_PREFIX}${storedText(column.generated, table, definitions)}) ${kind}`
  }
  if (column.identity !== undefined) return `GENERATED ${column.identity.toUpperCase()} AS IDENTITY`
  return column.default === null
    ? null
    : storedText(withSequenceNames(column.default, definitions), table, definitions)
}

function withSequenceNames(stored: StoredExpression, definitions: Definitions | undefined): StoredExpression {
  const expression = rewriteExpression(stored.expression, (part) => {
    if (part.type.kind !== 'oid' || part.type.variant !== 'regclass') return null
    const oid =
      part.kind === 'value' ? stored.values[part.index] : part.kind === 'constant' ? part.value : null
    const sequence = definitions?.objectByOid(Number(oid))
    return sequence ? { kind: 'constant', type: { kind: 'text' }, value: printName(sequence.name) } : null
  })
  return { ...stored, expression }
}

/** The keys of an index, separated by commas. */
export function indexKeysText({ columns, keys }: IndexDefinition, table: TableDefinition): string {
  const texts = columns.map((id, at) => {
    const { expression, isDescending = false } = keys?.[at] ?? {}
    const key = expression
      ? storedText(expression, table)
      : table.columns.find((column) => column.id === id)?.name
    return `${key ?? ''}${isDescending ? ' DESC' : ''}`
  })
  return texts.join(', ')
}

export function checkText({ name, condition }: CheckDefinition, table: TableDefinition): string {
  return `${printName(name)} CHECK ${storedText(condition, table)}`
}

/** The options as a JSON object, under their names in CREATE TABLE. */
export function optionsText({ kind, options }: TableDefinition): string {
  const kept = {
    FLUSH_POLICY: flushPolicyText(options),
    DELETED_RETENTION_HOURS: options.deletedRetentionHours,
  }
  return JSON.stringify({
    TYPE: kind.toUpperCase(),
    STORAGE_ID: options.storage,
    ...(kind === 'stream' ? { TTL_SECONDS: options.ttlSeconds } : kept),
    ...(kind === 'shared' ? { ACCESS_LEVEL: options.accessLevel.toUpperCase() } : {}),
    ...(options.compression === '' ? {} : { COMPRESSION: options.compression }),
  })
}

function flushPolicyText({ flushRows, flushSeconds }: TableDefinition['options']): string {
  const rows = flushRows === 0 ? [] : [`rows:${flushRows}`]
  const parts = [...rows, ...(flushSeconds === 0 ? [] : [`interval:${flushSeconds}`])]
  return parts.length === 0 ? 'none' : parts.join(',')
}

/** The type names of PostgreSQL's information_schema. */
const STANDARD_NAMES: Readonly<Partial<Record<TypeKind, string>>> = {
  int: 'integer',
  float: 'real',
  double: 'double precision',
  decimal: 'numeric',
  json: 'jsonb',
  array: 'ARRAY',
  enum: 'USER-DEFINED',
  bytes: 'bytea',
  timestamp: 'timestamp without time zone',
  datetime: 'timestamp with time zone',
  time: 'time without time zone',
}

export function standardTypeName({ kind }: SqlType): string {
  return STANDARD_NAMES[kind] ?? kind
}
