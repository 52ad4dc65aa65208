/**
 * The cost model of functions (Q8). Replicas must agree on what exceeds a limit, so work is counted and never timed.
 *
 * The base cost is in steps. Below cluster version 10 a write has `limits.sqlSteps` of them. From then on the cost
 * meter is charged STEP_COST for each, plus surcharges for the calls that take longer than that. The costs are measured
 * on the slowest arguments (costs.timing.test.ts). Log entries depend on them, so they change only with a new
 * cluster version.
 */

import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import type { LengthSurcharge, TypeSurcharges } from '../types/descriptor.ts'
import { descriptors, LONG_KINDS } from '../types/descriptors.ts'
import {
  hasKind,
  isJsonPath,
  isPgvectorKind,
  isVectorKind,
  type SqlType,
  type TypeKind,
} from '../types/sql-type.ts'
import { isLookup } from './comparison.ts'
import { isIntegerType } from './function.ts'
import { CASTS, FUNCTION } from './function-numbers.ts'
import { functionOf } from './function-table.ts'

/** Units of the cost meter for one step. */
export const STEP_COST = 2

/** Steps for most functions and operators, including casts between types with the same representation. */
const CALL = 120

/** Steps for a call that returns a DECIMAL. */
const DECIMAL = 500

/** Steps for each argument. */
const ARGUMENT = 16

/** Steps for each compared argument, by type. Normalizing decimals and intervals takes longer. */
const COMPARED: ReadonlyMap<TypeKind, number> = new Map([
  ['decimal', 150],
  ['numeric', 600],
  ['interval', 550],
])
const COMPARED_OTHERS = 80
const COMPARING: ReadonlySet<number> = new Set([FUNCTION.in, FUNCTION.greatest, FUNCTION.least])

/** Steps for the calls that are slower regardless of their arguments. */
const CALLS = byNumber({
  300: [
    15, 17, 20, 21, 22, 23, 24, 25, 40, 41, 42, 43, 44, 45, 50, 51, 65, 107, 108, 114, 116, 117, 118, 119,
    120, 121, 122, 129, 132,
  ],
  500: [
    26, 27, 33, 135, 136, 208, 211, 212, 213, 214, 250, 251, 252, 253, 255, 256, 257, 264, 267, 300, 301, 302,
    303,
  ],
  600: [304, 305, 306, 307, 308, 309, 310, 311, 312, 313, 314],
  1000: [
    62, 216, 63, 72, 73, 78, 79, 80, 104, 105, 106, 111, 112, 113, 128, 222, 258, 266, 290, 291, 292, 293,
  ],
  2500: [
    11, 19, 130, 131, 207, 210, 223, 224, 226, 237, 238, 239, 240, 241, 242, 243, 294, 295, 296, 297, 298,
  ],
  5000: [36, 52, 53, 54, 221, 225, 233, 234, 235, 236, 260, 261, 262, 263, 265, 268, 269, 346, 347, 348, 349],
  // A failed cast has to construct an error.
  12000: [12],
})

/** Steps for each character of a text, JSON or bytes argument, for most functions. */
const CHARACTER = 2

/** Steps for each character, for the slower functions. */
const CHARACTERS = byNumber({
  5: [107, 118, 119, 120, 121, 129, 311, 312, 313],
  10: [
    104, 105, 134, 135, 136, 137, 290, 291, 292, 293, 300, 301, 302, 303, 304, 305, 306, 307, 308, 309, 310,
    314,
  ],
  15: [109, 110],
  30: [14, 106, 52, 53, 54, 111, 112, 113, 114, 122, 123, 131, 260, 261, 262, 263, 266],
  50: [130],
  60: [11, 12, 19, 128, 258, 294, 295, 296, 297, 298],
  100: [265, 268, 269],
})

function byNumber(groups: Readonly<Record<number, readonly number[]>>): ReadonlyMap<number, number> {
  return new Map(
    Object.entries(groups).flatMap(([steps, numbers]) => numbers.map((number) => [number, Number(steps)])),
  )
}

/** Steps for all calls in an expression, even those that a row may skip. Argument lengths are charged separately. */
export function callSteps(expression: Expression): number {
  if (expression.kind !== 'call') return 0
  const { function: number, args } = expression
  const own =
    CALLS.get(number) ??
    functionOf(number).steps?.call ??
    (expression.type.kind === 'decimal' ? DECIMAL : CALL)
  if (number === FUNCTION.in && isLookup(expression)) return own + callSteps(must(args[0], 'operand'))
  const each = COMPARING.has(number)
    ? (COMPARED.get(must(args[0], 'operand').type.kind) ?? COMPARED_OTHERS)
    : ARGUMENT
  return args.reduce((sum, arg) => sum + each + callSteps(arg), own)
}

/** Steps for each character that is passed to function `number`. */
export function characterSteps(number: number): number {
  return CHARACTERS.get(number) ?? functionOf(number).steps?.character ?? CHARACTER
}

/** An element of an embedding counts as this many characters, the minimum length of its text. */
const NUMBER_LENGTH = 4

/** Steps for each character, byte or element of an argument of type `kind` to function `number`. */
export function lengthSteps(number: number, kind: TypeKind): number {
  return characterSteps(number) * (isVectorKind(kind) ? NUMBER_LENGTH : 1)
}

/** Every function is fast enough for strings up to this length. */
const SHORT = 65_536

/** A function call blocks the event loop, so it refuses a string that would take too long. */
export function checkArgumentLength(length: number, number: number, name?: string): void {
  if (length <= SHORT) return
  const most = Math.floor(limits.sqlCallSteps / characterSteps(number))
  if (length <= most) return
  throw new SqlFailure('TEXT_TOO_LONG_FOR', [
    (name ?? functionOf(number).name).toUpperCase(),
    `${most}`,
    `${length}`,
  ])
}

/** Units of the cost meter for each call, beyond its steps. */
const CALL_SURCHARGES = byNumber({ 10000: [221, 348], 25000: [FUNCTION.tryCast], 60000: [269] })

/** Units of the cost meter for each character of an argument, beyond its steps. */
const CHARACTER_SURCHARGES = byNumber({
  20: [135, 136, 137, 311, 312, 313],
  30: [290, 291, 301, 302, 303, 304, 305, 306, 307, 308, 309, 310],
  50: [52, 53, 54],
  60: [292, 293, 314],
  100: [265],
  250: [297, 298],
})

/** Functions that take the steps of a JSON path as arguments of any type. */
const JSON_READERS: readonly number[] = [302, 303, 304, 305, 306, 307, 308, 309, 310]
/** Functions that turn arguments of any type into text. */
const PRINTING: ReadonlySet<number> = new Set([
  FUNCTION.cast,
  FUNCTION.tryCast,
  ...JSON_READERS,
  311,
  312,
  313,
  1381,
  1382,
  1386,
  1387,
])
const PRINTED_INTEGER = 200
const PRINTED_VALUE = 2_000
const PRINTED_NUMBER = 1_100
/** The fixed cost of measuring and holding a variable-length argument. */
const LONG_ARGUMENT = 40

/** Units of the cost meter for all calls in an expression, beyond callSteps(). */
export function callSurcharge(expression: Expression): number {
  if (expression.kind !== 'call') return 0
  const { function: number, args } = expression
  if (number === FUNCTION.in && isLookup(expression)) return callSurcharge(must(args[0], 'operand'))
  let units = CALL_SURCHARGES.get(number) ?? 0
  for (const arg of args) {
    const { kind } = arg.type
    if (PRINTING.has(number) && kind !== 'text' && kind !== 'json')
      units += isIntegerType(arg.type) ? PRINTED_INTEGER : PRINTED_VALUE
    if (number === FUNCTION.switch) units += COMPARED.get(kind) ?? COMPARED_OTHERS
    if (LONG_KINDS.has(kind)) units += LONG_ARGUMENT
    units += callSurcharge(arg)
    // It evaluates its operand twice.
    if (number === FUNCTION.castWhole) units += STEP_COST * callSteps(arg)
  }
  return units
}

/** The functions of `postgres` that parse a whole JSON document, and the comparisons, which parse jsonb for its key. */
const JSON_PARSERS: ReadonlySet<number> = new Set([
  1212, 1215, 1308, 1328, 1343, 1344, 1345, 1370, 1371, 1372,
])
const COMPARISONS: ReadonlySet<number> = new Set([
  7, 9, 10, 17, 20, 21, 22, 23, 24, 25, 26, 27, 1206, 1220, 1221, 1222, 1232, 1233, 1234, 1235,
])
const PARSED_JSON: LengthSurcharge = { cost: 300, bytes: 80 }
const COLLATED_JSON: LengthSurcharge = { cost: 700, bytes: 80 }
const PARSED_PATH: LengthSurcharge = { cost: 2_000, bytes: 200 }

/** The surcharge of a type, or the highest among those of its elements and fields. */
function surchargeOf(type: SqlType, work: keyof TypeSurcharges): LengthSurcharge | undefined {
  if (type.kind === 'array') return surchargeOf(type.element, work)
  if (type.kind !== 'record') return descriptors[type.kind].surcharges?.[work]
  return type.fields
    .flatMap((field) => surchargeOf(field.type, work) ?? [])
    .sort((a, b) => b.cost - a.cost)[0]
}

function evaluatesPath(number: number): boolean {
  return functionOf(number).signatures[0]?.parameters[1] === 'jsonpath'
}

function parsesJson({ function: number, type, args }: CallExpression, at: number): boolean {
  const from = must(args[at], 'argument').type
  if (JSON_PARSERS.has(number) || evaluatesPath(number)) return true
  if (hasKind(from, 'jsonb')) return COMPARISONS.has(number)
  return hasKind(type, 'jsonb') && (hasKind(from, 'json') || CASTS.has(number))
}

/** For the long argument `at` of a call, beyond lengthSteps(). */
export function lengthSurcharge(call: CallExpression, at: number): LengthSurcharge | null {
  const { function: number, args } = call
  if (CASTS.has(number) ? isJsonPath(call.type) : at === 1 && evaluatesPath(number)) return PARSED_PATH
  if (parsesJson(call, at)) return PARSED_JSON
  const { type } = must(args[at], 'argument')
  if (number === FUNCTION.collated && hasKind(type, 'jsonb')) return COLLATED_JSON
  const ofType =
    (number === FUNCTION.collated && at === 0 && surchargeOf(call.type, 'compare')) ||
    (CASTS.has(number) && surchargeOf(call.type, 'read')) ||
    (COMPARISONS.has(number) && surchargeOf(type, 'compare')) ||
    (returnsText(call) && surchargeOf(type, 'print'))
  if (ofType) return ofType
  if (PRINTING.has(number) && args[at]?.type.kind === 'embedding') return { cost: PRINTED_NUMBER, bytes: 0 }
  if (isPgvectorKind(type.kind) && returnsText(call)) return { cost: PRINTED_NUMBER, bytes: 0 }
  // An array index with a fraction makes the search keep a table entry for each element.
  if (at === 0 && JSON_READERS.includes(number) && args.some(isReal)) return { cost: 500, bytes: 100 }
  const cost = CHARACTER_SURCHARGES.get(number)
  return cost === undefined ? null : { cost, bytes: 0 }
}

/** Whether a call turns its arguments into text or JSON. */
function returnsText({ type: { kind } }: CallExpression): boolean {
  return kind === 'text' || kind === 'json' || kind === 'jsonb'
}

function isReal({ type }: Expression): boolean {
  return type.kind === 'double' || type.kind === 'float'
}

/** Units of the cost meter for each character, byte or number of a value that is copied, hashed or printed. */
export function outputCost(kind: TypeKind): number {
  // An aggregate may divide a long numeric, or take its root.
  if (kind === 'numeric') return 100
  // An element may be a timestamp, which is slow to print.
  if (kind === 'array' || kind === 'record') return 50
  return isVectorKind(kind) ? PRINTED_NUMBER : (descriptors[kind].surcharges?.print?.cost ?? 10)
}
