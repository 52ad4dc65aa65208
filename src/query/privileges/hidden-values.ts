/** Hidden values (F29): an error must not show a row that the role could not select. */

import type { Actor } from '../../api/actor.ts'
import { schemaOf } from '../../engine/write-plans/violations.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type Definitions, foreignKeysOf, type TableDefinition } from '../../sql/schema/definition.ts'
import { canonicalDatabase, databaseOf } from '../../sql/schema/namespace-names.ts'
import { isAdministrator, isService } from './holders.ts'
import { mayWrite } from './object-access.ts'
import { mayReadAllRows } from './row-security.ts'

const HIDDEN = '(hidden)'

/** It keeps the SQLSTATE. */
export function withoutValues({ code, values, at, row }: SqlFailure): SqlFailure {
  return new SqlFailure(
    code,
    values.map(() => HIDDEN),
    at,
    row,
  )
}

/** A data error does not name its table, which withoutHiddenValues() needs if policies may hide the row. */
export function asErrorOfTable(failure: SqlFailure, { oid, rowSecurity }: TableDefinition): SqlFailure {
  const { form, values, at, row } = failure
  if (rowSecurity === undefined || !form.state.startsWith('22')) return failure
  return new SqlFailure('CASCADE_DATA_ERROR', [`${oid}`, `${form.number}`, ...values], at, row)
}

/** Replicas know no privileges, so the gateway node removes the values from their error. */
export function withoutHiddenValues(
  failure: SqlFailure,
  actor: Actor | null,
  definitions: Definitions,
  { dialect, database }: SqlEnvironment,
): SqlFailure {
  if (failure.code === 'CASCADE_DATA_ERROR') {
    const [oid, number, ...values] = failure.values
    const cause = SqlFailure.ofNumber(Number(number), values, failure.row)
    const table = definitions.tableByOid(Number(oid))
    const isShown = actor !== null && table !== null && mayReadAllRows(actor, definitions, table)
    return isShown ? cause : withoutValues(cause)
  }
  // Only a grant, on a table or on a view, lets a role write rows that it cannot read.
  if (actor !== null && (isAdministrator(actor.role) || actor.holders === undefined)) return failure
  const { code, values, at, row } = failure
  const [schema, name, constraint] = values
  const named = (): readonly TableDefinition[] =>
    definitions.tables.filter(
      (table) =>
        table.name === name &&
        schemaOf(table.namespace) === schema &&
        (dialect === 'classic' || databaseOf(table.namespace) === canonicalDatabase(database)),
    )
  // The table may have been renamed or dropped since.
  const unlessReadable = (tables: readonly TableDefinition[], hidden: readonly string[]): SqlFailure =>
    actor !== null && tables.length > 0 && tables.every((table) => mayReadAllRows(actor, definitions, table))
      ? failure
      : new SqlFailure(code, hidden, at, row)
  switch (code) {
    case 'UNIQUE_VIOLATION':
    case 'INDEX_HAS_DUPLICATES':
    case 'EXCLUSION_VIOLATION':
    case 'EXCLUSION_HAS_CONFLICTS':
    case 'NOT_NULL_VIOLATION':
    case 'ROW_FAILS_CHECK':
    case 'ROW_OUTSIDE_PARTITION':
      return unlessReadable(named(), values.slice(0, 3))
    case 'ROW_BREAKS_INDEX':
    case 'ROW_BREAKS_CHECK':
    case 'ROW_NOT_EVALUATED': {
      const table = definitions.tableById(Number(values[1]))
      return table?.rowSecurity === undefined ? failure : unlessReadable([table], [HIDDEN])
    }
    case 'NO_PARTITION_FOR_ROW':
      return unlessReadable(named(), values.slice(0, 2))
    case 'ORPHAN_ROW':
      if (!values[3]?.startsWith('Key (')) return failure
      return unlessReadable(named(), values.with(3, `Key is not present in table "${values[4]}".`))
    case 'STILL_REFERENCED': {
      const keys = named()
        .flatMap(foreignKeysOf)
        .filter((key) => key.name === constraint)
      const parents = keys.flatMap(({ parent }) => definitions.tableByOid(parent) ?? [])
      return unlessReadable(parents, values.with(3, `Key is still referenced from table "${name}".`))
    }
    case 'DUPLICATE_KEY':
    case 'DUPLICATE_VALUE': {
      if (actor !== null && isService(actor.role)) return failure
      // These do not name their table, which a cascade may have reached.
      const writesShared =
        actor === null ||
        definitions.tables.some((table) => table.kind === 'shared' && mayWrite(actor, definitions, table))
      return writesShared ? new SqlFailure(code, values.with(1, HIDDEN), at, row) : failure
    }
    default:
      return failure
  }
}
