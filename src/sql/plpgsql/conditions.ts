/** Exception conditions: PostgreSQL's names for SQLSTATEs, and the items of GET STACKED DIAGNOSTICS. */

import { SqlFailure } from '../errors/failure.ts'
import type { ErrorReport } from '../printer/error-report.ts'

const NAMES = `
  0A000 feature_not_supported, 21000 cardinality_violation, 22000 data_exception,
  22001 string_data_right_truncation, 22003 numeric_value_out_of_range, 22004 null_value_not_allowed,
  22007 invalid_datetime_format, 22008 datetime_field_overflow, 22012 division_by_zero,
  2201B invalid_regular_expression, 22023 invalid_parameter_value, 2202E array_subscript_error,
  22P02 invalid_text_representation, 23000 integrity_constraint_violation, 23001 restrict_violation,
  23502 not_null_violation, 23503 foreign_key_violation, 23505 unique_violation, 23514 check_violation,
  23P01 exclusion_violation, 25001 active_sql_transaction, 25006 read_only_sql_transaction,
  2BP01 dependent_objects_still_exist, 3D000 invalid_catalog_name, 3F000 invalid_schema_name,
  40000 transaction_rollback, 40001 serialization_failure, 40P01 deadlock_detected,
  42000 syntax_error_or_access_rule_violation, 42501 insufficient_privilege, 42601 syntax_error, 42602 invalid_name,
  42701 duplicate_column, 42702 ambiguous_column, 42703 undefined_column, 42704 undefined_object,
  42710 duplicate_object, 42712 duplicate_alias, 42723 duplicate_function, 42803 grouping_error,
  42804 datatype_mismatch, 42809 wrong_object_type, 42830 invalid_foreign_key, 42846 cannot_coerce,
  42883 undefined_function, 428C9 generated_always, 42P01 undefined_table, 42P04 duplicate_database,
  42P06 duplicate_schema, 42P07 duplicate_table, 42P10 invalid_column_reference, 42P16 invalid_table_definition,
  42P17 invalid_object_definition, 53000 insufficient_resources, 53200 out_of_memory, 54000 program_limit_exceeded,
  55000 object_not_in_prerequisite_state, 55006 object_in_use, 55P03 lock_not_available, 58P01 undefined_file,
  P0000 plpgsql_error, P0001 raise_exception, P0002 no_data_found, P0003 too_many_rows, P0004 assert_failure,
  XX000 internal_error`

const STATES: ReadonlyMap<string, string> = new Map(
  NAMES.split(',').map((entry) => entry.trim().split(' ').reverse() as [string, string]),
)

export const SQLSTATE_FORM = /^[0-9A-Z]{5}$/

/** Throws SqlFailure. */
export function stateOfCondition(name: string): string {
  const state = STATES.get(name)
  if (state !== undefined) return state
  throw new SqlFailure('NOT_SUPPORTED', [`the exception condition "${name}"`, "write SQLSTATE '…' instead"])
}

/**
 * `state` is null for OTHERS. That does not catch a refusal or a limit, because a block would then silently skip what
 * PostgreSQL does.
 */
export function isCaught(state: string | null, code: string): boolean {
  if (state === null) return !/^(0A000|53|54|57014|P0004)/.test(code)
  return state === code || (state.endsWith('000') && code.startsWith(state.slice(0, 2)))
}

/** The fields of an error by their names in GET STACKED DIAGNOSTICS. */
export const STACKED_ITEMS: ReadonlyMap<string, keyof ErrorReport> = new Map([
  ['returned_sqlstate', 'code'],
  ['message_text', 'message'],
  ['pg_exception_detail', 'detail'],
  ['pg_exception_hint', 'hint'],
  ['pg_exception_context', 'context'],
  ['schema_name', 'schema'],
  ['table_name', 'table'],
  ['column_name', 'column'],
  ['constraint_name', 'constraint'],
])
