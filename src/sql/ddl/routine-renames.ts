/** The effects of a schema change on the defaults and unquoted bodies of routines, which are stored as text (F1). */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { foldName } from '../names/name-match.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { StatementSyntax } from '../parser/syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import {
  type Definitions,
  isTable,
  liveColumns,
  primaryKeyName,
  type TableDefinition,
} from '../schema/definition.ts'
import { databaseOf, schemaName } from '../schema/namespace-names.ts'
import { usersOf } from '../schema/object-users.ts'
import type { RoutineDefinition, SchemaObject } from '../schema/objects.ts'
import { isOutput } from '../schema/routines.ts'
import type { SchemaChange } from '../schema/schema-change.ts'
import { typeByOid } from '../schema/user-types.ts'
import { typeOfOid } from '../types/postgres/builtin-types.ts'
import { isRetyped } from './dependencies.ts'
import { definerOf, NameCandidates } from './name-candidates.ts'
import { mayCaptureName, type PartRename, withRenamedColumn, withRenamedLabel } from './renamed-parts.ts'
import { type ObjectRename, renamedText } from './renamed-text.ts'
import { routineLabel } from './routine-names.ts'
import { withChange } from './schema-draft.ts'

type Definition = TableDefinition | SchemaObject
type Movable = Pick<Definition, 'oid' | 'namespace' | 'name'> & {
  readonly kind: Definition['kind'] | 'index'
}
type Move = readonly [before: Movable, after: Movable]
/** `typeOid` is the type of the parameter if the text is a default, and otherwise 0. */
type Edit<Result> = (statements: string, typeOid: number) => Result

const SELECT = 'SELECT '

/** Adds the routines whose texts must follow a rename. Throws SqlFailure if a text cannot follow the change. */
export function withRoutineSources<Change extends Partial<SchemaChange>>(
  definitions: Definitions,
  change: Change,
  statement: StatementSyntax,
): Change {
  if (!definitions.hasRoutines) return change
  const objects = new Map(change.objects?.map((object) => [object.oid, object]))
  const moves = new Map<RoutineDefinition, Move[]>()
  // Parsing cannot pause, so all the texts share the limit of one routine.
  let length = 0
  const edited = (routine: RoutineDefinition, name: string, edit: Edit<string | null>): RoutineDefinition =>
    withTexts(routine, (text, typeOid) => {
      const result = edit(text, typeOid)
      length += result?.length ?? 0
      if (result !== null && length <= limits.sqlRoutineLength) return result
      throw refusal(definitions, routine, name)
    })
  const rewrite = (routine: RoutineDefinition, name: string, edit: Edit<string | null>): void => {
    objects.set(routine.oid, { oid: routine.oid, after: edited(routine, name, edit) })
  }
  const check = (before: Definition | null, after: Definition | null, isPending = false): void => {
    if (before === null || after === null) return
    if (before.kind === 'routine' && before.name !== after.name && qualifiesParameter(before))
      throw refusal(definitions, before, before.name)
    const part = renamedPart(before, after, statement)
    const moved = movesOf(before, after)
    const known = new Set(partNames(before))
    const added = partNames(after).filter((name) => !known.has(name))
    for (const old of usersOf(definitions, before.oid ?? 0)) {
      const user = objects.has(old.oid) ? objects.get(old.oid)?.after : old
      if (user?.kind !== 'routine' || !user.namedInText?.some(({ oid }) => oid === before.oid)) continue
      const name = lostPart(user, before, after)
      if (name !== undefined) {
        if (name !== part?.from || isPending || moved.length > 0) throw refusal(definitions, user, name)
        rewrite(user, name, partEdit(definitions, user, before, part))
      } else if (added.length > 0 && mentions(user, ...added, 'natural')) {
        const names = new NameCandidates(definitions, user)
        edited(user, before.name, (text) =>
          mayCaptureName(text, before.oid ?? 0, added, names) ? null : text,
        )
      }
      for (const move of moved) {
        const [{ name }] = move
        if (!mentions(user, name, `_${name}`)) continue
        if (isPending || usesOverload(definitions, user, move)) throw refusal(definitions, user, name)
        moves.set(user, [...(moves.get(user) ?? []), move])
      }
    }
  }
  for (const { id, after } of change.tables ?? [])
    check(definitions.tableById(id), after?.pending ?? after, after?.pending !== undefined)
  for (const { oid, after } of objects.values()) check(definitions.objectByOid(oid), after)
  if (moves.size === 0 && length === 0) return change
  const changed = withChange(definitions, change) ?? definitions
  for (const [routine, own] of moves) {
    const renames = own.map(([before, after]): ObjectRename => {
      if (databaseOf(after.namespace) !== databaseOf(routine.namespace))
        throw refusal(definitions, routine, before.name)
      return {
        kind: before.kind === 'routine' || before.kind === 'index' ? before.kind : 'type',
        from: { schema: schemaName(definitions, before.namespace), name: before.name },
        to: { schema: schemaName(changed, after.namespace), name: after.name },
      }
    })
    rewrite(routine, renames.map(({ from }) => from.name).join(', '), (text) => renamedText(text, renames))
  }
  return { ...change, objects: [...objects.values()] }
}

/** The changes of name or schema, including those of a table's indexes. */
function movesOf(before: Definition, after: Definition): readonly Move[] {
  const moves: Move[] = [[before, after]]
  const add = (from: string, to: string): number =>
    moves.push([
      { kind: 'index', namespace: before.namespace, name: from },
      { kind: 'index', namespace: after.namespace, name: to },
    ])
  if (isTable(before) && isTable(after)) {
    if (before.primaryKey.length > 0 && before.primaryKey.join() === after.primaryKey.join())
      add(primaryKeyName(before), primaryKeyName(after))
    for (const { id, name, state } of after.indexes)
      if (state !== 'dropped') add(before.indexes.find((index) => index.id === id)?.name ?? name, name)
  }
  return moves.filter(([from, to]) => from.name !== to.name || from.namespace !== to.namespace)
}

function refusal(definitions: Definitions, routine: RoutineDefinition, name: string): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', [
    `changing ${name} while a function's default or unquoted body uses it`,
    `drop ${routineLabel(definitions, routine)} first, and create it again`,
  ])
}

function withTexts(routine: RoutineDefinition, rewrite: Edit<string>): RoutineDefinition {
  const parameters = routine.parameters.map((each) =>
    each.default === undefined
      ? each
      : { ...each, default: rewrite(SELECT + each.default, each.typeOid).slice(SELECT.length) },
  )
  return {
    ...routine,
    parameters,
    body: routine.bodyForm === 'string' ? routine.body : rewrite(routine.body, 0),
  }
}

/** A body can write a parameter as routine.parameter. */
function qualifiesParameter({ name, parameters, body, bodyForm }: RoutineDefinition): boolean {
  if (bodyForm === 'string') return false
  let isFound = false
  for (const { statement } of parse(body, 'postgres'))
    walkSyntax(statement, null, (given) => {
      const node = given as ExpressionSyntax
      if (node.kind !== 'column' && node.kind !== 'star') return null
      const [first, second] = [node.namespace, node.table, node.kind === 'column' && node.name].filter(
        Boolean,
      )
      isFound ||= first === name && parameters.some((each) => each.name === second)
      return null
    })
  return isFound
}

/** The text does not show which of two overloads a call means. */
function usesOverload(definitions: Definitions, { dependsOn }: RoutineDefinition, move: Move): boolean {
  return move.some(
    ({ kind, oid, namespace, name }) =>
      kind === 'routine' &&
      definitions
        .routines(namespace, name)
        .some((other) => other.oid !== oid && dependsOn.some((used) => used.oid === other.oid)),
  )
}

/** A column, field or label that the routine uses, and that the change renames or retypes. */
function lostPart(routine: RoutineDefinition, before: Definition, after: Definition): string | undefined {
  const uses = routine.namedInText?.filter(({ oid }) => oid === before.oid) ?? []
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

/** Returns null unless the change renames exactly one column, field or label, and retypes none. */
function renamedPart(before: Definition, after: Definition, statement: StatementSyntax): PartRename | null {
  // Fields have no ids, so only the statement distinguishes a rename from a DROP with an ADD.
  if (before.kind === 'composite' && !renamesAttribute(statement)) return null
  const [old, next] = [partNames(before), partNames(after)]
  const [from, ...others] = old.filter((name, at) => name !== next[at])
  const to = next.find((name, at) => name !== old[at])
  if (from === undefined || to === undefined || others.length > 0 || old.length !== next.length) return null
  if (isTable(before) && isTable(after)) {
    const kept = liveColumns(after)
    if (liveColumns(before).some((column, at) => kept[at]?.id !== column.id || isRetyped(column, kept[at])))
      return null
  }
  return { owner: before.oid ?? 0, from, to }
}

function renamesAttribute(statement: StatementSyntax): boolean {
  let isFound = false
  walkSyntax(statement, null, ({ kind }) => {
    isFound ||= kind === 'rename'
    return null
  })
  return isFound
}

function partEdit(
  definitions: Definitions,
  routine: RoutineDefinition,
  owner: Definition,
  part: PartRename,
): Edit<string | null> {
  const names = new NameCandidates(definitions, routine)
  if (owner.kind === 'enum')
    return (text, typeOid) => withRenamedLabel(text, part, names, definerOf(typeByOid(definitions, typeOid)))
  // An untyped record takes the names of its fields from the columns.
  const showsNames = typeOfOid(routine.typeOid)?.kind === 'record' && !routine.parameters.some(isOutput)
  return (text) => (showsNames ? null : withRenamedColumn(text, part, names))
}

function partNames(object: Definition): readonly string[] {
  if (object.kind === 'enum') return object.labels.map(({ label }) => label)
  return 'columns' in object ? object.columns.map(({ name }) => name) : []
}

/** It errs toward true, because a name can be quoted, or be a part of a string. */
function mentions({ body, bodyForm, parameters }: RoutineDefinition, ...names: string[]): boolean {
  const words = (text = ''): string => ` ${foldName(text)} `.replace(/[^\w\x80-\uffff]+/g, ' ')
  const texts = [bodyForm === 'string' ? '' : body, ...parameters.map((each) => each.default)]
  return texts.map((text) => words(text)).some((text) => names.some((name) => text.includes(words(name))))
}
