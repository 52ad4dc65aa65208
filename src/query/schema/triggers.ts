/** CREATE, ALTER and DROP TRIGGER. */

import { ROUTINES_LEVEL } from '../../protocol/cluster-versions.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { findTrigger, triggerNamed, withCreatedTrigger, withTrigger } from '../../sql/ddl/triggers.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { markedAuthor } from '../../sql/printer/author-marks.ts'
import { isTable, nextVersion, type TableDefinition } from '../../sql/schema/definition.ts'
import { SERVICE_AUTHOR } from '../../sql/schema/objects.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import { authorOf } from '../authorize-change.ts'
import { type CallbackRunnerOf, type StatementCall, type SyntaxOf, tableOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { messageResult, refusedWith, type StatementCallback } from '../runtime/outcome.ts'
import { waitForTableCallback } from '../write-sets/table-wait.ts'
import { changeSchemaCallback, ddlContext, replaced } from './change-schema.ts'
import { confirmUnchangedCallback } from './objects.ts'

export const createTrigger: CallbackRunnerOf<'create trigger'> = (host, call, statement, done) => {
  if (call.environment.clusterVersion < ROUTINES_LEVEL) return done(refusedWith('UPGRADING'))
  const author = markedAuthor(statement.marks, authorOf(call), call.definitions)
  changeTriggers(host, call, statement, 'created', done, (table) =>
    withCreatedTrigger(table, statement, author, ddlContext(host, call, table)),
  )
}

export const alterTrigger: CallbackRunnerOf<'alter trigger'> = (host, call, statement, done) =>
  changeTriggers(host, call, statement, 'altered', done, (table) => {
    const trigger = triggerNamed(table, statement.name)
    return withTrigger(table, trigger, {
      ...trigger,
      ...(statement.to === null ? { author: SERVICE_AUTHOR } : { name: statement.to.text }),
    })
  })

export const dropTrigger: CallbackRunnerOf<'drop trigger'> = (host, call, statement, done) => {
  const { name, table: wanted, ifExists } = statement
  const found = lookUpRelation(call, wanted)
  if (ifExists && (found === null || !isTable(found) || findTrigger(found, name) === undefined)) {
    const missing = `${found === null ? '' : `trigger "${name.text}" for `}relation "${wanted.name}"`
    return confirmUnchangedCallback(host, call, `${missing} does not exist, skipping`, done)
  }
  changeTriggers(host, call, statement, 'dropped', done, (table) =>
    withTrigger(table, triggerNamed(table, name)),
  )
}

function changeTriggers(
  host: QueryHost,
  call: StatementCall,
  statement: SyntaxOf<'create trigger' | 'alter trigger' | 'drop trigger'>,
  verb: string,
  done: StatementCallback,
  change: (table: TableDefinition) => TableDefinition,
): void {
  const { name, table: wanted } = statement
  const found = findRelation(call, wanted)
  if (!isTable(found)) {
    if (statement.kind !== 'create trigger')
      throw new SqlFailure('UNKNOWN_TRIGGER', [name.text, found.name], name.at)
    if (found.kind === 'view' && statement.level === 'statement' && !statement.events.includes('truncate'))
      throw new SqlFailure('NOT_SUPPORTED', ['a trigger on a view', 'views are read-only'], wanted.at)
    throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a table', ''], wanted.at)
  }
  const table = tableOf(call, wanted)
  if (table.partitioning !== undefined && statement.kind === 'create trigger')
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['a trigger on a partitioned table', 'create it on each partition'],
      wanted.at,
    )
  if (isBeingChanged(table)) return waitForTableCallback(host, call, table, done)
  changeSchemaCallback(host, call, { tables: [replaced(table, change(nextVersion(table)))] }, done, () =>
    done(messageResult(`Trigger ${name.text} on ${table.namespace}.${table.name} ${verb}`)),
  )
}
