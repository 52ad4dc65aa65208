/** SET CONSTRAINTS (P12). A key that becomes immediate is checked at once against the transaction's net changes. */

import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/parser/query-syntax.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { isConstraintName } from '../../sql/schema/default-names.ts'
import { type ForeignKeyDefinition, keysOf } from '../../sql/schema/definition.ts'
import { matchName } from '../../sql/schema/name-match.ts'
import { lookUpNamespace, pathNamespaces } from '../../sql/schema/resolver.ts'
import type { CommittedTable } from '../../sql/write-plan/commit-request.ts'
import { mayRead } from '../authorization.ts'
import type { StatementCall } from '../host.ts'
import { messageResult, type SchemaRunner } from '../schema/runner.ts'
import { ddlRunOf } from '../schema/table-walk.ts'
import { type ConstraintModes, isDeferredIn } from './constraint-modes.ts'
import { checkPrivateKeys } from './private-tables.ts'
import { committedTables } from './send-commit.ts'

const DONE = 'SET CONSTRAINTS'

export const setConstraints: SchemaRunner<'set constraints'> = (host, call, { names, isDeferred }, done) => {
  const { transaction, catalogue, actor } = call
  const keys = names?.flatMap((name) => keysNamed(call, name, isDeferred))
  if (transaction === null) {
    const { message, form } = new SqlFailure('BLOCK_REQUIRED', [DONE])
    return done(messageResult(DONE, { severity: 'WARNING', code: form.state, message }))
  }
  const before = transaction.state.constraints
  const constraints: ConstraintModes =
    keys === undefined
      ? { areAllDeferred: isDeferred, named: new Map() }
      : { ...before, named: new Map([...before.named, ...keys.map(({ oid }) => [oid, isDeferred] as const)]) }
  const isDue = (key: ForeignKeyDefinition): boolean =>
    isDeferredIn(before, key) && !isDeferredIn(constraints, key)
  const finish = (): void =>
    checkPrivateKeys(
      ddlRunOf(host, { ...call, transaction }),
      isDue,
    )((failure) => {
      if (failure === null) transaction.restore({ ...transaction.state, constraints })
      done(failure ?? messageResult(DONE))
    })
  const changed = (isDeferred ? [] : committedTables(transaction, actor.owner)).filter(({ table: id }) => {
    const table = catalogue.tableById(id)
    const { outgoing = [], incoming = [] } = table === null ? {} : linksOf(catalogue, table)
    return [...outgoing, ...incoming].some(({ key }) => isDue(key))
  })
  if (changed.length === 0) return finish()
  transaction.runLocally(
    call,
    (context) => {
      const tables = new WritePlanTables(context, { owner: actor.owner }, new WriteBudget())
      for (const table of changed) noteChanges(context, tables, table)
      tables.keys?.verify(isDue)
    },
    (outcome) => (outcome.kind === 'done' ? finish() : done(outcome)),
  )
}

function noteChanges(
  context: PrivateContext,
  tables: WritePlanTables,
  { table: id, rows, lost }: CommittedTable,
): void {
  const { committed, meter } = context
  const table = must(context.tables.catalogue.tableById(id), 'table of a write set')
  const { keyspace, onChange } = tables.open(id, table.version)
  committed.need(rows.filter(({ replacedSeq }) => replacedSeq > 0).map(({ key }) => keyspace.row(key)))
  onChange?.(lost.map((before) => ({ key: '', before, after: null })))
  onChange?.(
    rows.map(({ key, replacedSeq, bytes }) => {
      const old = replacedSeq === 0 ? null : committed.get(keyspace.row(key))
      const after = bytes && new StoredRow(meter).set(table, keyspace.row(key), bytes)
      return { key, before: old && { key, bytes: old }, after }
    }),
  )
}

/** As in PostgreSQL, a name stands for all such constraints in the first schema that has one. */
function keysNamed(
  call: StatementCall,
  { namespace, name, at }: QualifiedName,
  isDeferred: boolean,
): readonly ForeignKeyDefinition[] {
  const { catalogue, environment, actor } = call
  const named = namespace === '' ? undefined : lookUpNamespace(call, namespace)
  if (named === null) throw new SqlFailure('SCHEMA_NOT_FOUND', [namespace], at)
  for (const schema of named === undefined ? pathNamespaces(call) : [named]) {
    const keys = catalogue
      .tablesOf(schema.name)
      .filter((table) => isConstraintName(table, name, environment.dialect) && mayRead(actor.role, table))
      .map((table) => matchName(keysOf(table), name, environment.dialect))
    if (isDeferred && keys.some((key) => key === null || key.timing === 'immediate'))
      throw new SqlFailure('WRONG_CONSTRAINT_KIND', [name, 'is not deferrable'], at)
    if (keys.length > 0) return keys.filter((key) => key !== null)
  }
  throw new SqlFailure('CONSTRAINT_NOT_FOUND', [name], at)
}
