/** CREATE, ALTER and DROP for functions and procedures (F1). */

import type { Scheduler } from '../../lib/scheduler.ts'
import { limits } from '../../protocol/limits.ts'
import { checkNotOfExtension } from '../../sql/ddl/extension-names.ts'
import { findRoutine, routineIfExists, routineLabel } from '../../sql/ddl/routine-names.ts'
import { defineRoutine, inPlaceOfRoutine, withAttributes } from '../../sql/ddl/routines.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type Pauses, withoutPauses } from '../../sql/expression/pauses.ts'
import type { RoutineChange, SettingClause } from '../../sql/parser/routine-syntax.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { schemaName } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, type RoutineDefinition, type RoutineSetting } from '../../sql/schema/objects.ts'
import { creationNamespace } from '../../sql/schema/resolver.ts'
import { inputKey } from '../../sql/schema/routines.ts'
import { schemaLimit } from '../../sql/schema/schema-change.ts'
import { authorOf } from '../authorize-change.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { message, Restart } from '../runtime/outcome.ts'
import { confirmSchema } from '../schema/change-schema.ts'
import { changeObjects, confirmUnchanged } from '../schema/objects.ts'
import { settingText } from '../session/change-settings.ts'
import { SessionState } from '../session/session-state.ts'
import { SETTINGS } from '../session/setting-table.ts'
import { withAggregate } from './aggregate-ddl.ts'
import { checkedRoutine } from './routine-check.ts'
import { STATEMENT_WEIGHT } from './routine-run.ts'

/** Q11: an unquoted body of this many characters is checked in time slices. */
const LONG_BODY = 2_000
/** The statements during whose check the schema has changed. Their next check does not pause, so they cannot starve. */
const overtaken = new WeakSet<object>()

export const createRoutine: RunnerOf<'create routine'> = function* (call, statement) {
  const { host, reads, definitions, session } = call
  let after = defineRoutine(call, statement, {
    oid: definitions.nextOid,
    namespace: creationNamespace(call, statement.name).name,
    author: authorOf(call),
    settings: routineSettings(session, [], statement.settings),
  })
  if (statement.aggregate) after = withAggregate(call, after, statement.aggregate)
  const old = overloadLike(definitions, after)
  if (old !== undefined) {
    if (!statement.isReplace) throw new SqlFailure('FUNCTION_EXISTS', [after.name])
    after = inPlaceOfRoutine(definitions, old, after)
  }
  checkNotOfExtension(definitions, after)
  // A dump turns the setting off. It creates every routine as root, and only then names the owner.
  if (old === undefined && session.setting('check_function_bodies') === 'on')
    refuseServiceOverloads(definitions, after)
  const text = `${old === undefined ? 'Created' : 'Replaced'} ${statement.word} ${routineLabel(definitions, after)}`
  if (after.aggregate) return yield* changeObjects(call, { objects: [{ oid: after.oid, after }] }, text)
  const check = checkedRoutine(call, after, new GatewayContext(host, call))
  if (after.bodyForm === 'string' || after.body.length < LONG_BODY || overtaken.has(statement))
    after = withoutPauses(check)
  else {
    const { epoch } = host.group.state.tables.definitions
    after = yield* reads.inSlices(call, fillingSlices(host.scheduler, check))
    if (host.group.state.tables.definitions.epoch !== epoch) {
      overtaken.add(statement)
      throw new Restart('schema')
    }
  }
  return yield* changeObjects(call, { objects: [{ oid: after.oid, after }] }, text)
}

/** `check` pauses before every statement of a body. Each such pause would wait for all other queries. */
function* fillingSlices<Result>(scheduler: Scheduler, check: Pauses<Result>): Pauses<Result> {
  for (;;) {
    const step = check.next()
    if (step.done) return step.value
    scheduler.currentSlice.weigh?.(STATEMENT_WEIGHT)
    if (!scheduler.currentSlice.shouldContinue()) yield 'again'
  }
}

export const alterRoutine: RunnerOf<'alter routine'> = (call, { word, target, change }) => {
  const old = findRoutine(call, target)
  const after = altered(call, old, change)
  checkNotOfExtension(call.definitions, after)
  const text = `Altered ${word} ${routineLabel(call.definitions, old)}`
  if (after !== old) return changeObjects(call, { objects: [{ oid: old.oid, after }] }, text)
  return confirmSchema(call, ({ definitions }) => definitions.objectByOid(old.oid), message(text))
}

export const dropRoutine: RunnerOf<'drop routine'> = (call, { word, targets, ifExists, isCascade }) => {
  const found = targets.map((target) => (ifExists ? routineIfExists : findRoutine)(call, target))
  for (const each of word === 'function' ? found : [])
    if (!(each instanceof SqlFailure)) refuseAggregate(each)
  const oids = new Set(found.flatMap((each) => (each instanceof SqlFailure ? [] : each.oid)))
  if (oids.size === 0) return confirmUnchanged(call, `${(found[0] as SqlFailure).message}, skipping`)
  const objects = [...oids].map((oid) => ({ oid, after: null }))
  return changeObjects(call, { objects }, `Dropped ${oids.size} ${word}(s)`, isCascade)
}

function refuseAggregate({ aggregate, name }: RoutineDefinition): void {
  if (aggregate !== undefined)
    throw new SqlFailure('WRONG_ROUTINE_KIND', [`"${name}" is an aggregate function`])
}

function altered(call: StatementCall, old: RoutineDefinition, change: RoutineChange): RoutineDefinition {
  const { definitions, session } = call
  if (change.kind === 'options') refuseAggregate(old)
  if (change.kind === 'options')
    return withAttributes(
      { ...old, settings: routineSettings(session, old.settings, change.settings) },
      change.attributes,
    )
  const { text, at } = change.to
  const after =
    change.kind === 'rename'
      ? { ...old, name: text }
      : { ...old, namespace: creationNamespace(call, { namespace: text, name: old.name, at }).name }
  if (change.kind === 'set schema' && after.namespace === old.namespace) return old
  if (overloadLike(definitions, after) !== undefined)
    throw new SqlFailure('ROUTINE_NAME_TAKEN', [
      routineLabel(definitions, after, ', '),
      schemaName(definitions, after.namespace),
    ])
  refuseServiceOverloads(definitions, after)
  return after
}

/** F26: they could capture even the qualified calls of an administrator's routine. Throws SqlFailure. */
function refuseServiceOverloads(
  definitions: Definitions,
  { author, namespace, name }: RoutineDefinition,
): void {
  const other = definitions.routines(namespace, name).find((one) => one.author !== ROOT_AUTHOR)
  if (author === ROOT_AUTHOR && other !== undefined)
    throw new SqlFailure('NAME_OF_SERVICE', [routineLabel(definitions, other)])
}

/** The routine with the same name and inputs. Throws SqlFailure if there is none, and no room for another overload. */
function overloadLike(definitions: Definitions, routine: RoutineDefinition): RoutineDefinition | undefined {
  const overloads = definitions.routines(routine.namespace, routine.name)
  const found = overloads.find((other) => inputKey(other) === inputKey(routine))
  if (found !== undefined || overloads.length < limits.sqlRoutineOverloads) return found
  throw schemaLimit('functions with one name', 'sqlRoutineOverloads')
}

/** Applies SET and RESET clauses. Throws SqlFailure for a value that the session could not set. */
export function routineSettings(
  session: SessionState,
  old: readonly RoutineSetting[],
  clauses: readonly SettingClause[],
): readonly RoutineSetting[] {
  const settings = new Map(old.map(({ name, value }) => [name, value]))
  for (const { name: written, values } of clauses) {
    const key = written?.toLowerCase()
    const name = SETTINGS.get(key ?? '')?.name ?? key
    if (name === undefined) settings.clear()
    else if (values === null) settings.delete(name)
    else {
      const value = values === 'current' ? session.show(name) : settingText(name, values)
      if (key === 'role') throw new SqlFailure('ROLE_IN_ROUTINE')
      new SessionState(session.principal, session).set(name, value, true)
      settings.set(name, value)
    }
  }
  return Array.from(settings, ([name, value]) => ({ name, value }))
}
