/** Program cache (F5): the parsed bodies of stored routines. A program lives at most as long as its definition. */

import type { RoutineDefinition } from '../schema/objects.ts'
import { isPolymorphic, PSEUDO_TYPES } from '../schema/routine-signature.ts'
import { isOutput } from '../schema/routines.ts'
import { typeOfOid } from '../types/postgres/builtin-types.ts'
import { parseProgram } from './parse-program.ts'
import { type EmbeddedSql, type PlHeader, type PlProgram, SYNTAX_BYTES } from './syntax.ts'

const CACHE_BYTES = 32 * 1024 * 1024
const PROGRAM_BYTES = 2_048

export const INLINE_HEADER: PlHeader = {
  name: 'inline_code_block',
  parameters: [],
  returns: 'void',
  returnsSet: false,
  isProcedure: false,
  hasPolymorphicResult: false,
}

let programs = new WeakMap<RoutineDefinition, object>()
let cachedBytes = 0

/** Throws SqlFailure. */
export function programOf(routine: RoutineDefinition): PlProgram {
  return parsedBodyOf(routine, () => {
    const steps = parseProgram(routine.body, headerOf(routine))
    for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value
  })
}

export function cachedProgramOf(routine: RoutineDefinition): PlProgram | undefined {
  return programs.get(routine) as PlProgram | undefined
}

/** The cache serves every language. A body is parsed again unless it `fits`. */
export function parsedBodyOf<Body extends object>(
  routine: RoutineDefinition,
  parse: () => Body,
  fits?: (body: Body) => boolean,
): Body {
  const known = programs.get(routine) as Body | undefined
  if (known !== undefined && fits?.(known) !== false) return known
  const program = parse()
  const bytes = PROGRAM_BYTES + ((program as Partial<PlProgram>).bytes ?? SYNTAX_BYTES * routine.body.length)
  if (cachedBytes + bytes > CACHE_BYTES) {
    programs = new WeakMap()
    cachedBytes = 0
  }
  cachedBytes += bytes
  programs.set(routine, program)
  return program
}

export function headerOf({
  name,
  parameters,
  typeOid,
  returnsSet,
  isProcedure,
}: RoutineDefinition): PlHeader {
  const kind = typeOid === PSEUDO_TYPES.trigger ? 'trigger' : typeOfOid(typeOid)?.kind
  const plain = kind === 'trigger' || kind === 'void' || kind === 'record' ? kind : 'value'
  return {
    name,
    parameters: parameters.map((parameter) => ({
      name: parameter.name,
      mayHaveFields: (typeOfOid(parameter.typeOid)?.kind ?? 'record') === 'record',
    })),
    returns: parameters.some(isOutput) ? 'outputs' : plain,
    returnsSet,
    isProcedure,
    hasPolymorphicResult: isPolymorphic(typeOid),
    isStored: true,
  }
}

/** F9: the field c and the expression e, if the body of a trigger function is just `NEW.c := e; RETURN NEW`. */
export function timestampAssignment({
  body,
  triggerVariables,
}: PlProgram): { readonly column: string; readonly value: EmbeddedSql } | null {
  const [first, second] = body
  if (body.length !== 2 || first?.action.kind !== 'assign' || second?.kind !== 'return') return null
  const row = triggerVariables.find(({ name }) => name === 'new')
  const { variable, field } = first.action.target
  const returned = second.operand?.expression?.kind === 'parameter' ? second.operand.references[0] : undefined
  if (variable !== row || field === null || returned?.variable !== row || returned.field !== null) return null
  return first.operand?.expression ? { column: field, value: first.operand } : null
}
