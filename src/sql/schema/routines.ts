/** Routine lookups (F1): by name and by OID. */

import type { SqlEnvironment } from '../environment.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { Definitions } from './definition.ts'
import type { RoutineDefinition, RoutineParameter } from './objects.ts'
import { FIRST_OID } from './oids.ts'
import { type NameResolution, searchedFor } from './resolver.ts'
import { reverseIndex } from './reverse-index.ts'

export function isInput({ mode }: Pick<RoutineParameter, 'mode'>): boolean {
  return mode !== 'out' && mode !== 'table'
}

export function isOutput({ mode }: Pick<RoutineParameter, 'mode'>): boolean {
  return mode !== 'in' && mode !== 'variadic'
}

const inputKeys = new WeakMap<object, string>()

/** The OIDs of the input types, which distinguish the overloads of a name. */
export function inputKey({ parameters }: Pick<RoutineDefinition, 'parameters'>): string {
  let key = inputKeys.get(parameters)
  if (key === undefined) {
    key = parameters
      .filter(isInput)
      .map(({ typeOid }) => typeOid)
      .join(' ')
    inputKeys.set(parameters, key)
  }
  return key
}

export function routineOf(definitions: Definitions, oid: number): RoutineDefinition | null {
  const object = definitions.objectByOid(oid)
  return object?.kind === 'routine' ? object : null
}

/** No other session knows of a temporary routine, so it disappears when something that it needs is dropped. */
export function temporaryRoutinesOf({
  definitions,
  environment,
}: NameResolution): readonly RoutineDefinition[] {
  const all = (environment.temporaryRoutines ?? []) as readonly RoutineDefinition[]
  return all.filter(({ dependsOn }) =>
    dependsOn.every(
      ({ oid }) => oid < FIRST_OID || (definitions.tableByOid(oid) ?? definitions.objectByOid(oid)) !== null,
    ),
  )
}

/** What a routine, parameter or setting counts, besides its texts. */
const ENTRY_LENGTH = 64

/** The size of temporary routines in characters. */
export function temporaryLength({
  temporaryRoutines = [],
}: Pick<SqlEnvironment, 'temporaryRoutines'>): number {
  let length = 0
  for (const { body, parameters, settings, bodyNames } of temporaryRoutines as readonly RoutineDefinition[]) {
    const texts = [
      body + JSON.stringify([bodyNames, ...parameters.map((each) => each.defaultNames)].filter(Boolean)),
      ...parameters.map((one) => one.default ?? ''),
      ...settings.map(({ name, value }) => name + value),
    ]
    for (const text of texts) length += ENTRY_LENGTH + text.length
  }
  return length
}

/** All routines of this name, in the order of the search path. It includes those that an earlier one hides. */
export function lookUpRoutines(
  resolution: NameResolution,
  name: QualifiedName,
): readonly RoutineDefinition[] {
  const { definitions } = resolution
  if (name.namespace === 'pg_temp')
    return temporaryRoutinesOf(resolution).filter((routine) => routine.name === name.name)
  if (!definitions.hasRoutines) return []
  return searchedFor(resolution, name).flatMap((namespace) => definitions.routines(namespace.name, name.name))
}

/** The routines of this name that no earlier one with the same inputs hides. */
export function visibleRoutines(
  resolution: NameResolution,
  name: QualifiedName,
): readonly RoutineDefinition[] {
  const all = lookUpRoutines(resolution, name).toReversed()
  return [...new Map(all.map((routine) => [inputKey(routine), routine])).values()]
}

/** The routines of the namespace with exactly this name, sorted by OID. */
export const routinesIn = reverseIndex(
  (definition) => definition.kind === 'routine',
  ({ namespace }) => [namespace],
)
