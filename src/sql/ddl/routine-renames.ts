/** The check that a schema change keeps the names and column types on which the stored texts of routines rely (F1). */

import { SqlFailure } from '../errors/failure.ts'
import { foldName } from '../names/name-match.ts'
import { type Definitions, isTable, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { usersOf } from '../schema/object-users.ts'
import type { RoutineDefinition, SchemaObject } from '../schema/objects.ts'
import type { SchemaChange } from '../schema/schema-change.ts'
import { isRetyped } from './dependencies.ts'
import { routineLabel } from './routine-names.ts'

type Definition = TableDefinition | SchemaObject

/** Throws SqlFailure. */
export function checkRoutineSources(
  definitions: Definitions,
  { tables = [], objects = [] }: Partial<SchemaChange>,
): void {
  if (!definitions.hasRoutines) return
  const dropped = new Set(objects.filter(({ after }) => after === null).map(({ oid }) => oid))
  const check = (before: Definition | null, after: Definition | null): void => {
    if (before === null || after === null) return
    for (const user of usersOf(definitions, before.oid ?? 0)) {
      if (user.kind !== 'routine' || dropped.has(user.oid)) continue
      const name = lostName(user, before, after)
      if (name === undefined) continue
      const hint = `drop ${routineLabel(definitions, user)} first, and create it again`
      throw new SqlFailure('NOT_SUPPORTED', [
        `changing ${name} while a function's default or unquoted body uses it`,
        hint,
      ])
    }
  }
  for (const { id, after } of tables) check(definitions.tableById(id), after?.pending ?? after)
  for (const { oid, after } of objects) check(definitions.objectByOid(oid), after)
}

function lostName(routine: RoutineDefinition, before: Definition, after: Definition): string | undefined {
  const uses = routine.namedInText?.filter(({ oid }) => oid === before.oid) ?? []
  if (uses.length === 0) return undefined
  const isMoved = before.name !== after.name || before.namespace !== after.namespace
  if (isMoved && mentions(routine, before.name)) return before.name
  if (!isTable(before) || !isTable(after)) {
    const kept = new Set(partNames(after))
    return partNames(before).find((name) => !kept.has(name) && mentions(routine, name))
  }
  const used = new Set(uses.map(({ column }) => column))
  const next = new Map(after.columns.map((column) => [column.id, column]))
  return liveColumns(before).find((column) => {
    const changed = used.has(column.id) ? next.get(column.id) : undefined
    return changed !== undefined && (changed.name !== column.name || isRetyped(column, changed))
  })?.name
}

function partNames(object: Definition): readonly string[] {
  if (object.kind === 'enum') return object.labels.map(({ label }) => label)
  return 'columns' in object ? object.columns.map(({ name }) => name) : []
}

/** It errs toward true, because a name can be quoted, or be a part of a string. */
function mentions({ body, bodyForm, parameters }: RoutineDefinition, name: string): boolean {
  const words = (text = ''): string => ` ${foldName(text)} `.replace(/[^\w\x80-\uffff]+/g, ' ')
  const texts = [bodyForm === 'string' ? '' : body, ...parameters.map((each) => each.default)]
  return texts.some((text) => words(text).includes(words(name)))
}
