/** CREATE, ALTER and DROP TRIGGER. */

import type { StatementResult } from '../../api/sql.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { withPartitionDependents } from '../../sql/ddl/partition-dependencies.ts'
import { findTrigger, triggerNamed, withCreatedTrigger, withTrigger } from '../../sql/ddl/triggers.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { markedAuthor } from '../../sql/printer/author-marks.ts'
import { isTable, type TableDefinition, triggersOf, withTriggers } from '../../sql/schema/definition.ts'
import { SERVICE_AUTHOR } from '../../sql/schema/objects.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import { tableOfView, withTriggersOf } from '../../sql/schema/view-table.ts'
import { authorOf } from '../authorize-change.ts'
import { type RunnerOf, type StatementCall, type SyntaxOf, tableOf } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import { changeSchema, ddlContext, nextVersions, requireIdle } from './change-schema.ts'
import { confirmUnchanged } from './objects.ts'

export const createTrigger: RunnerOf<'create trigger'> = (call, statement) => {
  const author = markedAuthor(statement.marks, authorOf(call), call.definitions)
  return changeTriggers(call, statement, 'created', (table) =>
    withCreatedTrigger(table, statement, author, ddlContext(call, table)),
  )
}

export const alterTrigger: RunnerOf<'alter trigger'> = (call, statement) =>
  changeTriggers(call, statement, 'altered', (table) => {
    const trigger = triggerNamed(table, statement.name)
    if (trigger.isInherited)
      throw notSupported(
        'altering a trigger that a partition has inherited',
        'alter it on the partitioned table',
      )
    return withTrigger(table, trigger, {
      ...trigger,
      ...(statement.to === null ? { author: SERVICE_AUTHOR } : { name: statement.to.text }),
    })
  })

export const dropTrigger: RunnerOf<'drop trigger'> = (call, statement) => {
  const { name, table: wanted, ifExists } = statement
  const found = lookUpRelation(call, wanted)
  const table = found?.kind === 'view' ? tableOfView(found) : found
  if (ifExists && (table === null || !isTable(table) || findTrigger(table, name) === undefined)) {
    const missing = `${found === null ? '' : `trigger "${name.text}" for `}relation "${wanted.name}"`
    return confirmUnchanged(call, `${missing} does not exist, skipping`)
  }
  return changeTriggers(call, statement, 'dropped', (table) => {
    const trigger = triggerNamed(table, name)
    if (trigger.isInherited) throw new SqlFailure('INHERITED_TRIGGER', [name.text, table.name])
    return withTrigger(table, trigger)
  })
}

function* changeTriggers(
  call: StatementCall,
  statement: SyntaxOf<'create trigger' | 'alter trigger' | 'drop trigger'>,
  verb: string,
  change: (table: TableDefinition) => TableDefinition,
): Pauses<StatementResult> {
  const { name, table: wanted } = statement
  const found = findRelation(call, wanted)
  const answer = message(`Trigger ${name.text} on ${found.namespace}.${found.name} ${verb}`)
  if (found.kind === 'view') {
    const changed = change(tableOfView(found))
    const numbered = triggersOf(changed).map((each) =>
      each.oid ? each : { ...each, oid: call.definitions.nextOid },
    )
    const after = withTriggersOf(found, withTriggers(changed, numbered))
    return yield* changeSchema(call, { objects: [{ oid: found.oid, after }] }, answer)
  }
  if (!isTable(found)) {
    if (statement.kind !== 'create trigger')
      throw new SqlFailure('UNKNOWN_TRIGGER', [name.text, found.name], name.at)
    throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a table', ''], wanted.at)
  }
  const table = tableOf(call, wanted)
  const partitions = partitionsOf(call.definitions, table)
  yield* requireIdle(call, partitions)
  // With OR REPLACE, the copy of a row trigger takes the place of a partition's own trigger of that name.
  const isReplace = statement.kind === 'create trigger' && statement.isReplace && statement.level === 'row'
  const yielding = partitions.filter((partition) => {
    const own = isReplace ? findTrigger(partition, name) : undefined
    return own !== undefined && !own.isInherited && !own.constraintTiming
  })
  const changes = yield* nextVersions(call, [table, ...yielding], (each) =>
    each.id === table.id ? change(each) : withTrigger(each, triggerNamed(each, name)),
  )
  return yield* changeSchema(call, { tables: withPartitionDependents(call.definitions, changes) }, answer)
}
