/** Body analysis (F7): whether a routine can tell if the earlier rows of its statement have been stored yet. */

import { SqlFailure } from '../errors/failure.ts'
import type { Definitions } from '../schema/definition.ts'
import type { RoutineDefinition } from '../schema/objects.ts'
import { programOf } from './programs.ts'

/** These bound the parsing for one answer. */
const [MAX_FOLLOWED, MAX_BODY] = [8, 8_192]
/** These would see the values that the defaults of later rows have drawn. */
const SEQUENCE_FUNCTIONS = ['nextval', 'currval', 'lastval', 'setval']
/** A body in SQL that is one SELECT without a table or a quoted name. */
const SELECT_WITHOUT_TABLES = /^\s*select\b(?![\s\S]*\b(?:from|table|into)\b)[^;"\u0080-\uffff]*(?:;\s*)?$/i

const routinesByName = new WeakMap<Definitions, ReadonlyMap<string, readonly RoutineDefinition[]>>()

/** The routines that a name in a body may mean. The search path is known only when the body runs. */
export function routinesInAnySchema(definitions: Definitions, name: string): readonly RoutineDefinition[] {
  const known = routinesByName.get(definitions)
  if (known !== undefined) return known.get(name) ?? []
  const all = new Map<string, RoutineDefinition[]>()
  for (const object of definitions.objects)
    if (object.kind === 'routine' && all.get(object.name)?.push(object) === undefined)
      all.set(object.name, [object])
  routinesByName.set(definitions, all)
  return all.get(name) ?? []
}

/** Errs toward true. A routine that is not volatile reads the snapshot of its statement, and so does not count. */
export function mayUseTables(definitions: Definitions, called: Iterable<RoutineDefinition>): boolean {
  const isVolatile = ({ volatility }: RoutineDefinition): boolean => volatility === 'volatile'
  const reached = new Set([...called].filter(isVolatile))
  // The loop visits what it adds.
  for (const routine of reached) {
    const names = reached.size > MAX_FOLLOWED ? null : calledNames(routine)
    if (names === null || SEQUENCE_FUNCTIONS.some((name) => names.has(name))) return true
    for (const name of names)
      for (const callee of routinesInAnySchema(definitions, name).filter(isVolatile)) reached.add(callee)
  }
  return false
}

/** Null if the body may use tables itself, or through the functions of a session. */
function calledNames(routine: RoutineDefinition): ReadonlySet<string> | null {
  const { body, language } = routine
  if (body.length > MAX_BODY || /pg_temp/i.test(body)) return null
  if (language === 'sql')
    return SELECT_WITHOUT_TABLES.test(body) ? new Set(body.toLowerCase().match(/[\w$]+/g)) : null
  try {
    const program = programOf(routine)
    return program.hasQueries ? null : program.calledNames
  } catch (error) {
    // Calling it will report the error.
    if (error instanceof SqlFailure) return null
    throw error
  }
}
