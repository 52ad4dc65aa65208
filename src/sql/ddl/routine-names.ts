/** Routine names in DDL: resolves the types of a signature, and finds the routine that it names. */

import { findRelation } from '../binder/find-table.ts'
import { SqlFailure } from '../errors/failure.ts'
import { checkTypeVersion, namedType } from '../expression-binder/named-type.ts'
import { matchName } from '../names/name-match.ts'
import { printName } from '../names/print-name.ts'
import { ofRelation } from '../names/qualifiers.ts'
import type { RoutineName, SignatureTypeSyntax } from '../parser/routine-syntax.ts'
import { columnType, type Definitions, isTable, liveColumns } from '../schema/definition.ts'
import { PG_CATALOG } from '../schema/namespace-names.ts'
import type { RoutineDefinition, ViewColumn } from '../schema/objects.ts'
import { type NameResolution, searchedFor } from '../schema/resolver.ts'
import { PSEUDO_TYPES, pseudoTypeOf } from '../schema/routine-signature.ts'
import { inputKey, isInput, visibleRoutines } from '../schema/routines.ts'
import { typeByOid } from '../schema/user-types.ts'
import { declaredOid, postgresTypeText } from '../types/postgres/builtin-types.ts'

const MISSING_PSEUDO_TYPES = /^(any|cstring|internal|event_trigger|\w+_handler)$/

/** As in PostgreSQL, a signature ignores modifiers such as the length of a VARCHAR. Throws SqlFailure. */
export function signatureTypeOid(resolution: NameResolution, syntax: SignatureTypeSyntax): number {
  if ('column' in syntax) {
    const relation = findRelation(resolution, syntax.table)
    const columns = isTable(relation)
      ? liveColumns(relation)
      : relation.kind === 'view'
        ? relation.columns
        : []
    const column = matchName<Omit<ViewColumn, 'default'>>(columns, syntax.column.text, 'postgres')
    if (column === null)
      throw new SqlFailure('COLUMN_NOT_FOUND', [syntax.column.text, ofRelation(relation)], syntax.column.at)
    checkTypeVersion(column.type, resolution.environment)
    return declaredOid(columnType(column))
  }
  const { name, namespace = PG_CATALOG, isArray, at } = syntax
  if (namespace === PG_CATALOG && !isArray && Object.hasOwn(PSEUDO_TYPES, name))
    return PSEUDO_TYPES[name as keyof typeof PSEUDO_TYPES]
  try {
    return declaredOid(namedType(syntax, resolution))
  } catch (error) {
    const isMissing = error instanceof SqlFailure && MISSING_PSEUDO_TYPES.test(name)
    throw isMissing ? new SqlFailure('NOT_SUPPORTED', [`the type ${name}`, ''], at) : error
  }
}

export function signatureTypeText(definitions: Definitions, oid: number): string {
  const type = typeByOid(definitions, oid)
  return pseudoTypeOf(oid)?.name ?? (type === null ? `${oid}` : postgresTypeText(type))
}

/** The name and the input types, as in PostgreSQL's messages. */
export function routineLabel(
  definitions: Definitions,
  { name, parameters }: RoutineDefinition,
  separator = ',',
): string {
  const types = parameters.filter(isInput).map(({ typeOid }) => signatureTypeText(definitions, typeOid))
  return `${printName(name)}(${types.join(separator)})`
}

export function routineWord({ isProcedure }: RoutineDefinition): 'function' | 'procedure' {
  return isProcedure ? 'procedure' : 'function'
}

/** Throws SqlFailure unless the name means exactly one routine of the right kind. */
export function findRoutine(resolution: NameResolution, target: RoutineName): RoutineDefinition {
  const { word, name, parameters } = target
  const written = name.namespace === '' ? name.name : `${name.namespace}.${name.name}`
  const noun = word === 'procedure' || word === 'aggregate' ? word : 'function'
  const isRightKind = (routine: RoutineDefinition): boolean =>
    word === 'aggregate'
      ? routine.aggregate !== undefined
      : word === 'routine' || word === routineWord(routine)
  const only = ([first, second]: readonly RoutineDefinition[], missing: string): RoutineDefinition => {
    if (first === undefined) throw new SqlFailure('ROUTINE_NOT_FOUND', [missing])
    if (second !== undefined) throw new SqlFailure('ROUTINE_NOT_UNIQUE', [word, written])
    return first
  }
  if (name.namespace !== 'pg_temp' && searchedFor(resolution, name).length === 0)
    throw new SqlFailure('SCHEMA_NOT_FOUND', [name.namespace], name.at)
  const candidates = visibleRoutines(resolution, name)
  if (parameters === null)
    return only(candidates.filter(isRightKind), `could not find a ${noun} named "${written}"`)
  const oids = parameters
    .filter(({ mode }) => mode !== 'out')
    .map(({ type }) => signatureTypeOid(resolution, type))
  const key = oids.join(' ')
  // The standard lists the OUT parameters of a procedure too, without their mode.
  const mayListOutputs = word !== 'function' && parameters.every(({ mode }) => mode === null)
  const matches = (routine: RoutineDefinition): boolean =>
    inputKey(routine) === key ||
    (mayListOutputs &&
      isRightKind(routine) &&
      routine.parameters.map(({ typeOid }) => typeOid).join(' ') === key)
  const shown = `${written}(${oids.map((oid) => signatureTypeText(resolution.definitions, oid)).join(', ')})`
  const found = only(candidates.filter(matches), `${noun} ${shown} does not exist`)
  if (isRightKind(found)) return found
  throw new SqlFailure('WRONG_ROUTINE_KIND', [`${shown} is not ${word === 'aggregate' ? 'an' : 'a'} ${word}`])
}

/** Like findRoutine(), but returns the failure if the routine, its schema or one of its types does not exist. */
export function routineIfExists(
  resolution: NameResolution,
  target: RoutineName,
): RoutineDefinition | SqlFailure {
  try {
    return findRoutine(resolution, target)
  } catch (error) {
    // No routine can have a type that is not supported.
    const missing = [
      'ROUTINE_NOT_FOUND',
      'SCHEMA_NOT_FOUND',
      'TYPE_NOT_FOUND',
      'TABLE_NOT_FOUND',
      'NOT_SUPPORTED',
    ]
    if (error instanceof SqlFailure && missing.includes(error.code)) return error
    throw error
  }
}
