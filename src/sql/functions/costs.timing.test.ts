/** Tests that functions are charged for the time and memory that they use (Q8). */

import assert from 'node:assert/strict'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { boundExpression, fixedStatementContext } from '../../testing/sql/expressions.ts'
import {
  measureCall,
  RANGE_TYPES,
  SEARCH_TYPES,
  VECTOR_TYPES,
  type WorstCall,
  WorstCalls,
} from '../../testing/sql/worst-calls.ts'
import { CLASSIC, POSTGRES, type SqlEnvironment } from '../environment.ts'
import { compile } from '../expression/compile.ts'
import { callSteps, characterSteps } from './costs.ts'
import type { SqlFunction } from './function.ts'
import { FUNCTION } from './function-numbers.ts'
import { allFunctions, functionOf, postgresFunctions } from './function-table.ts'

function spent(text: string): number {
  const { expression, inputs } = boundExpression(text)
  let steps = 0
  const spend = (more: number): void => {
    steps += more
  }
  compile(expression)(
    { at: () => null },
    { values: inputs.values, context: { ...fixedStatementContext(), spend } },
  )
  return steps
}

test('Q8: embeddings are charged by their dimensions', () => {
  const distance = (dimensions: number): number => {
    const embedding = `ARRAY[${Array.from({ length: dimensions }, () => '1').join()}]`
    return spent(`L2_DISTANCE(${embedding}, ${embedding})`)
  }
  assert.ok(distance(500) - distance(100) >= 2 * 400)
})

test('Q8: each value of a list is charged by what comparing it takes', () => {
  const steps = (value: string): number => {
    const list = (length: number): string => Array.from({ length }, () => value).join()
    const of = (length: number): number => callSteps(boundExpression(`GREATEST(${list(length)})`).expression)
    return of(101) - of(1)
  }
  assert.ok(steps('1.5') > steps('1'))
  assert.ok(steps("INTERVAL '1 day'") > steps('1.5'))
})

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

const LENGTH = 8_000
/** Charges are 1 to 2 times the CPU time on the reference machine. A function that forgot one is far beyond this. */
const TOLERANCE = 5
/** What one call may keep in memory beyond what it holds in the meter, with the longest arguments that it takes. */
const UNCHARGED_BYTES = 128 * 2 ** 20

/** How much slower than the reference machine this one is right now. */
function slowness() {
  const before = process.cpuUsage()
  const numbers = new Set()
  for (let i = 0; i < 20_000; i++) numbers.add(`${i}.`.toUpperCase())
  const { user, system } = process.cpuUsage(before)
  return Math.max(1, (user + system) / 4_000)
}

/** Compilation, garbage collection and other processes only add to a measurement, so the best of many counts. */
function everHolds(holds: (attempt: number) => boolean) {
  return Array.from({ length: 12 }).some((_none, attempt) => holds(attempt))
}

function takesTooLong(call: WorstCall) {
  return !everHolds((attempt) => {
    const { cpuNs, charged } = measureCall(call, LENGTH, attempt === 0 ? 50_000 : 500_000 * attempt)
    return cpuNs < TOLERANCE * charged * (attempt < 4 ? 1 : slowness())
  })
}

/** Short-lived garbage is harmless, so a call that allocates much is repeated at a length that shows what survives. */
function keepsTooMuch(calls: readonly WorstCall[], longest: number) {
  const excess = calls.map((call) => {
    const { allocatedBytes, heldBytes } = measureCall(call, LENGTH, 1)
    return ((allocatedBytes - heldBytes) * longest) / LENGTH
  })
  const most = Math.max(...excess)
  if (most < UNCHARGED_BYTES) return []
  const call = calls[excess.indexOf(most)] as WorstCall
  const length = Math.min(longest, 1_000_000)
  const fits = everHolds(() => {
    // Older garbage that was freed during the call would hide what it keeps.
    collectGarbage()
    const { survivedBytes, heldBytes } = measureCall(call, length, 1)
    return ((survivedBytes - heldBytes) * longest) / length < UNCHARGED_BYTES
  })
  return fits ? [] : [call]
}

function faultsOf(
  functions: readonly SqlFunction[],
  environment: SqlEnvironment,
  mostCalls = Number.POSITIVE_INFINITY,
) {
  const worst = new WorstCalls(new SeededRandom(1), environment)
  return functions.flatMap((callee) => {
    const all = [...worst.of(callee)]
    const calls = all.filter((_call, at) => at % Math.max(1, Math.ceil(all.length / mostCalls)) === 0)
    if (calls.length === 0) return [`no call of ${callee.name} could be built`]
    const longest = Math.min(
      limits.sqlTextLength,
      Math.floor(limits.sqlCallSteps / characterSteps(callee.number)),
    )
    return [
      ...calls.filter(takesTooLong).map(({ name }) => `time: ${name}`),
      ...keepsTooMuch(calls, longest).map(({ name }) => `memory: ${name}`),
    ]
  })
}

test('Q8: no function of the table takes much more time or memory than it is charged for', () => {
  assert.deepEqual(faultsOf(allFunctions, CLASSIC), [])
})

// The signatures of the other special forms do not say which constants they need.
const callable = postgresFunctions.filter(
  ({ isFrozen, name, names }) => isFrozen && (names.length > 0 || name === 'cast'),
)

test('Q8: nor does a function of the postgres dialect that replicas evaluate', () => {
  // All calls of a function take too long for each run. COST_CALLS says how many are measured.
  assert.deepEqual(faultsOf(callable, POSTGRES, Number(process.env.COST_CALLS ?? 8)), [])
})

test('Q8: nor does a call that takes or returns vectors', () => {
  const worst = new WorstCalls(new SeededRandom(1), POSTGRES, VECTOR_TYPES)
  const calls = callable
    .flatMap((callee) => [...worst.of(callee)])
    .filter(({ name }) => /VECTOR|HALFVEC/.test(name))
  assert.ok(calls.length > 100)
  assert.deepEqual(
    calls.filter(takesTooLong).map(({ name }) => name),
    [],
  )
})

test('Q8: nor does a cast or comparison of tsvector, tsquery, bit strings or multiranges', () => {
  const calls = [SEARCH_TYPES, RANGE_TYPES].flatMap((types) => {
    const worst = new WorstCalls(new SeededRandom(1), POSTGRES, types)
    return [FUNCTION.explicitCast, FUNCTION.less].flatMap((number) => [...worst.of(functionOf(number))])
  })
  assert.ok(calls.length > 30)
  assert.deepEqual(
    calls.filter(takesTooLong).map(({ name }) => name),
    [],
  )
})
