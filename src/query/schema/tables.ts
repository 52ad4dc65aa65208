/** CREATE, DROP and TRUNCATE TABLE. */

import { isAtLeast } from '../../engine/accounts/account.ts'
import { ACCOUNTS_LEVEL, ATOMIC_SCHEMA_LEVEL } from '../../engine/level.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/parser/query-syntax.ts'
import type { Catalogue, TableDefinition } from '../../sql/schema/definition.ts'
import { emptied, isSameTable, newTable } from '../../sql/schema/new-table.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import type { NamespaceReplacement } from '../../sql/schema/schema-change.ts'
import { systemNamespaces } from '../../sql/schema/system-tables.ts'
import { checkUserTable } from '../../sql/schema/user-share.ts'
import { kindOfNew } from '../authorization.ts'
import type { QueryHost, StatementCall } from '../host.ts'
import {
  changeSchema,
  checkStorage,
  confirm,
  type Done,
  failed,
  making,
  nextVersion,
  replaced,
  type SchemaRunner,
  tableOf,
  told,
} from './runner.ts'
import { waitForTable } from './settle.ts'

export const createTable: SchemaRunner<'create table'> = (host, call, statement, done) => {
  const { table, at } = statement
  const { catalogue } = call
  const wanted = namespaceOf(call, table)
  const namespace = catalogue.namespace(wanted)
  if (namespace === null) throw new SqlFailure('CREATE_NAMESPACE_FIRST', [wanted], at)
  if (systemNamespaces.has(namespace.name)) {
    throw new SqlFailure('MANAGED_TABLE', [`${namespace.name}.${table.name}`], table.at)
  }
  const known = catalogue.table(wanted, table.name)
  const kind = kindOfNew(statement, call.actor, wanted)
  // R7: members of the previous cluster version do not support these kinds of tables.
  if (kind !== 'shared' && host.group.state.engineLevel < ACCOUNTS_LEVEL)
    return done({ kind: 'error', error: { kind: 'cluster', code: 'UPGRADING', detail: '' } })
  const after = newTable(statement, kind, namespace, making(host, call, false), known?.id ?? 0)
  checkStorage(host, after, at)
  if (known !== null) {
    // The same statement may be sent to every node of a cluster.
    if (!statement.ifNotExists && !isSameTable(known, after)) {
      throw new SqlFailure('TABLE_EXISTS', [known.namespace, known.name], table.at)
    }
    const exists = told(`Table ${known.namespace}.${known.name} already exists (IF NOT EXISTS)`)
    return confirm(host, call, (newest) => newest.table(wanted, table.name), exists, done)
  }
  if (!isAtLeast(call.actor.role, 'service')) checkUserTable(catalogue, after, at)
  const created = told(
    `${kind[0]?.toUpperCase()}${kind.slice(1)} table ${after.namespace}.${after.name} created successfully`,
  )
  const change = { id: 0, before: 0, after, isEmptied: false, isEmpty: false }
  changeSchema(host, call, { tables: [change] }, done, () => done(created))
}

export const dropTable: SchemaRunner<'drop table'> = (host, call, statement, done) => {
  const { tableKind, tables, ifExists } = statement
  const found = new Set<TableDefinition>()
  const missing: QualifiedName[] = []
  for (const name of tables) {
    const isMissing = ifExists && call.catalogue.table(namespaceOf(call, name), name.name) === null
    if (isMissing) missing.push(name)
    else found.add(tableOf(call, name))
  }
  for (const { kind, namespace, name } of found) {
    if (tableKind === '' || tableKind === kind) continue
    const kinds = [kind, tableKind].map((one) => one.toUpperCase())
    throw new SqlFailure('OTHER_TABLE_KIND', [`${namespace}.${name}`, ...kinds], statement.at)
  }
  const skipped = missing.map(
    (name) => `Table ${namespaceOf(call, name)}.${name.name} does not exist (skipped)`,
  )
  const drop = (): void =>
    dropTables(host, call, [...found], [], done, () => {
      const dropped = [...found].map(({ id, namespace, name }) => {
        const job = host.group.state.tables.cold.cleanupOf(id)
        return `Table ${namespace}.${name} dropped successfully${job === '' ? '' : `. Cleanup job: ${job}`}`
      })
      done(told([...dropped, ...skipped].join('; ')))
    })
  if (missing.length === 0) return drop()
  const look = (catalogue: Catalogue): boolean =>
    missing.some((name) => catalogue.table(namespaceOf(call, name), name.name) !== null)
  const answer = told(skipped.join('; '))
  confirm(host, call, look, answer, (outcome) => {
    if (outcome === answer && found.size > 0) drop()
    else done(outcome)
  })
}

/** A binary of cluster version 9 takes quadratic time to drop many tables in one command. */
const LEVEL_9_DROPS_MAX = 1_000

/** Drops all tables and namespaces in one command. */
export function dropTables(
  host: QueryHost,
  call: StatementCall,
  tables: readonly TableDefinition[],
  namespaces: readonly NamespaceReplacement[],
  done: Done,
  then: () => void,
): void {
  if (tables.length > LEVEL_9_DROPS_MAX && host.group.state.engineLevel < ATOMIC_SCHEMA_LEVEL) {
    return done(
      failed(new SqlFailure('NEEDS_ATOMIC_CHANGES', [`dropping more than ${LEVEL_9_DROPS_MAX} tables`])),
    )
  }
  changeSchema(host, call, { namespaces, tables: tables.map((table) => replaced(table, null)) }, done, then)
}

/** Each table gets a new id, so the time does not depend on the number of rows. */
export const truncate: SchemaRunner<'truncate'> = (host, call, statement, done) => {
  const tables = new Set(statement.tables.map((name) => tableOf(call, name)))
  const busy = [...tables].find(isBeingChanged)
  if (busy !== undefined) return waitForTable(host, call, busy, done)
  const changes = [...tables].map((table) => {
    return { ...replaced(table, emptied(nextVersion(table))), isEmptied: true }
  })
  const names = [...tables].map(({ namespace, name }) => `${namespace}.${name}`)
  const answer = told(`Table ${names.join(', ')} truncated successfully`)
  changeSchema(host, call, { tables: changes }, done, () => done(answer))
}

function namespaceOf(call: StatementCall, { namespace }: QualifiedName): string {
  return namespace === '' ? call.namespace : namespace
}
