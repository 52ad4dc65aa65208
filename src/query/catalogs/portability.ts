/**
 * Portability: what PostgreSQL cannot restore from a dump as it is. A dump must never lack rows silently, so pg_dump
 * gets an error where some would be lost. An expression that PostgreSQL may reject must not take its table with it.
 */

import type { RowSink } from '../../api/sql.ts'
import type { OutputColumn } from '../../sql/binder/bound-query.ts'
import { POSTGRES_SYSTEM_COLUMNS } from '../../sql/ddl/names.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CallExpression } from '../../sql/expression/expression.ts'
import { FUNCTION } from '../../sql/functions/function-numbers.ts'
import { SEQUENCE } from '../../sql/functions/postgres/sequence-numbers.ts'
import { printName } from '../../sql/names/print-name.ts'
import { SqlTokens } from '../../sql/parser/lexer.ts'
import type { StoredExpression } from '../../sql/schema/definition.ts'
import { storedFileIn } from '../../sql/types/file-ref.ts'
import type { SessionState } from '../session/session-state.ts'
import type { CatalogReader } from './objects.ts'

/** The functions of our `postgres` dialect that PostgreSQL 15 lacks. A test compares the list with a real server. */
export const OWN_FUNCTIONS: ReadonlySet<string> = new Set(
  `any_value approx_distinct approx_median approx_percentile_cont cosine_distance cosine_score covar ends_with ifnull
  inner_product instr json_as_text json_contains json_get json_get_bool json_get_float json_get_int json_get_json
  json_get_str json_length l1_distance l2_distance l2_norm l2_normalize l2_score log2 mean median nvl
  pg_sequence_counter pg_stat_statements_reset quantile_cont snowflake_id subvector to_timestamp_millis today
  ulid uuid uuid_v7 uuidv4 uuidv7 var var_population var_sample vector_dims vector_norm
  json_agg_strict json_object_agg_strict json_object_agg_unique json_object_agg_unique_strict jsonb_agg_strict
  jsonb_object_agg_strict jsonb_object_agg_unique jsonb_object_agg_unique_strict to_bin to_oct uuid_extract_timestamp
  uuid_extract_version`.split(/\s+/),
)

const tokens = new SqlTokens()

function callsOwnFunction(text: string): boolean {
  tokens.read(text, 'postgres')
  for (let at = 1; at < tokens.count; at++) {
    const name = tokens.slice(at) === '(' ? tokens.slice(at - 1).toLowerCase() : ''
    if (name === 'try_cast' || OWN_FUNCTIONS.has(name)) return true
  }
  return false
}

/** Whether PostgreSQL surely accepts it. A call that `classic` has bound may have arguments that only it allows. */
export function isPortable(stored: StoredExpression): boolean {
  if (stored.source === undefined) return stored.expression.kind !== 'call' || isSerial(stored.expression)
  return !callsOwnFunction(stored.source)
}

function isSerial({ function: called, args: [operand] }: CallExpression): boolean {
  return called === FUNCTION.assignmentCast && operand?.kind === 'call'
    ? isSerial(operand)
    : called === SEQUENCE.next
}

export function isDump(session: SessionState): boolean {
  return session.applicationName === 'pg_dump'
}

/** pg_dump takes every schema with this prefix for a system schema, and skips it. Only `classic` allows the prefix. */
export function checkSchemaName(session: SessionState, name: string): void {
  if (name.startsWith('pg_') && isDump(session)) throw new SqlFailure('SCHEMA_NOT_DUMPED', [name])
}

/** Wraps the sink of a query, so that pg_dump fails on the rows of a table that PostgreSQL could not store whole. */
export function withDumpChecks(
  sink: Pick<RowSink, 'add'>,
  columns: readonly OutputColumn[],
  { session, definitions }: CatalogReader,
): Pick<RowSink, 'add'> {
  if (!isDump(session)) return sink
  const refuse = ({ name, origin }: OutputColumn, reason: string, hint: string): never => {
    const table = definitions.tableByOid(origin?.tableOid ?? 0)
    throw new SqlFailure('COLUMN_NOT_DUMPED', [name, table?.name ?? '', reason, hint])
  }
  for (const column of columns)
    if (
      POSTGRES_SYSTEM_COLUMNS.has(column.name) &&
      definitions.tableByOid(column.origin?.tableOid ?? 0) !== null
    )
      refuse(column, 'it has the name of a system column', 'rename the column')
  const files = [...columns.entries()].filter(([, { type }]) => type.kind === 'file')
  return {
    add: (row) => {
      // A warning would not do, because pg_dump shows none without --verbose.
      for (const [at, column] of files)
        if (row[at] !== null && storedFileIn(row[at] as string) !== null)
          refuse(
            column,
            'the dump would lack the contents of its files',
            "use kvorum backup, or pass --exclude-table-data and copy the rows with psql's \\copy",
          )
      const at = row.findIndex((value) => typeof value === 'string' && value.includes('\0'))
      const column = columns[at]
      if (column !== undefined)
        refuse(
          column,
          'a value has a NUL character',
          `find the rows with WHERE ${printName(column.name)} ~ '\\x00', and remove it with regexp_replace, or store such values as bytea`,
        )
      return sink.add(row)
    },
  }
}
