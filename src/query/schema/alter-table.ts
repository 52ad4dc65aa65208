/** ALTER TABLE, CREATE INDEX and DROP INDEX. */

import { isAtLeast } from '../../engine/accounts/account.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { alteredTable, withoutIndex } from '../../sql/schema/alter-table.ts'
import { withIndex } from '../../sql/schema/constraints.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { checkUserQuota } from '../../sql/schema/user-quota.ts'
import {
  changeSchema,
  checkStorage,
  confirmSchema,
  ddlContext,
  messageResult,
  nextVersion,
  replaced,
  type SchemaRunner,
  tableOf,
} from './runner.ts'
import { replaceTable, waitForTable } from './validation.ts'

export const alterTable: SchemaRunner<'alter table'> = (host, call, statement, done) => {
  const { table: name, changes, ifExists, at } = statement
  const wanted = name.namespace === '' ? call.namespace : name.namespace
  if (ifExists && call.catalogue.table(wanted, name.name) === null) {
    const missing = messageResult(`Table ${wanted}.${name.name} does not exist (skipped)`)
    return confirmSchema(host, call, (newest) => newest.table(wanted, name.name), missing, done)
  }
  const table = tableOf(call, name)
  if (isBeingChanged(table)) return waitForTable(host, call, table, done)
  const hasRows = host.group.state.tables.rowsOf(table.id) > 0
  const {
    table: after,
    said,
    isChanged,
  } = alteredTable(table, nextVersion(table), changes, ddlContext(host, call, hasRows))
  const label = `Table ${table.namespace}.${table.name}`
  if (!isChanged) {
    const unchanged = messageResult(
      `${label} unchanged: ${said} (version ${table.version} - no changes needed)`,
    )
    return confirmSchema(host, call, (newest) => newest.tableById(table.id), unchanged, done)
  }
  checkStorage(host, after, at)
  if (!isAtLeast(call.actor.role, 'service')) checkUserQuota(table, after, at)
  replaceTable(host, call, { table, after, hasRows }, done, (version) =>
    done(messageResult(`${label} altered successfully: ${said} (version ${version})`)),
  )
}

export const createIndex: SchemaRunner<'create index'> = (host, call, statement, done) => {
  const { name, table: wanted, columns, isUnique, ifNotExists, at } = statement
  const table = tableOf(call, wanted)
  const known = name === '' ? null : call.catalogue.indexNamed(table.namespace, name)
  // The name is taken only if the statement that is building that index succeeds.
  const busy = known?.index.state === 'filling' ? known.table : table
  const isSkipped = ifNotExists && known?.index.state === 'ready'
  if (!isSkipped && isBeingChanged(busy)) return waitForTable(host, call, busy, done)
  if (isSkipped) {
    const exists = messageResult(`Index ${name} already exists (IF NOT EXISTS)`)
    return confirmSchema(host, call, (newest) => newest.tableById(known.table.id), exists, done)
  }
  const names = columns.map(({ expression }) => {
    if (expression.kind === 'column') return { text: expression.name, at: expression.at }
    const hint = 'store the value in a column and index that column'
    throw new SqlFailure('NOT_SUPPORTED', ['an index on an expression', hint], expression.at)
  })
  const hasRows = host.group.state.tables.rowsOf(table.id) > 0
  const after = withIndex(
    nextVersion(table),
    { name, columns: names, isUnique, at },
    ddlContext(host, call, hasRows),
    'idx',
  )
  const made = after.indexes.at(-1)?.name ?? name
  replaceTable(host, call, { table, after, hasRows }, done, () =>
    done(messageResult(`Index ${made} on ${table.namespace}.${table.name} created successfully`)),
  )
}

export const dropIndex: SchemaRunner<'drop index'> = (host, call, { index: name, ifExists }, done) => {
  const namespace = name.namespace === '' ? call.namespace : name.namespace
  const found = call.catalogue.indexNamed(namespace, name.name)
  if (found === null && ifExists) {
    const missing = messageResult(`Index ${namespace}.${name.name} does not exist (skipped)`)
    return confirmSchema(host, call, (newest) => newest.indexNamed(namespace, name.name), missing, done)
  }
  if (found === null) throw new SqlFailure('INDEX_NOT_FOUND', [namespace, name.name], name.at)
  const { table, index } = found
  if (table.pending !== undefined) return waitForTable(host, call, table, done)
  const after = withoutIndex(nextVersion(table), index)
  changeSchema(host, call, { tables: [replaced(table, after)] }, done, () =>
    done(messageResult(`Index ${namespace}.${index.name} dropped successfully`)),
  )
}
