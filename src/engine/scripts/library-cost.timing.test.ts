/**
 * Cost test of the Lua libraries. It calls every function that a script can reach with large and awkward arguments, and
 * compares the call's time and result with what the cost meter was charged. The functions are found by walking the
 * globals, so a new one is covered at once.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { compileChunk } from '../../lua/compile-statement.ts'
import { LuaTable } from '../../lua/table.ts'
import { LuaError, LuaFunction, type LuaValue } from '../../lua/values.ts'
import { CostLimitExceeded } from '../../protocol/cost-meter.ts'
import { withCostLimit } from '../../testing/cost/script-meter.ts'
import { ContextFixture } from '../../testing/engine/context-fixture.ts'
import { ENGINE_LEVEL } from '../level.ts'
import { openGlobals } from './globals.ts'
import { ScriptRun } from './script-run.ts'

/** A call may take this many times its charge, and this much longer. Uncharged work on these values takes far more. */
const SLACK_FACTOR = 10
const SLACK_NS = 200_000
/** Compilation, garbage collection and other processes only add time, so the best of several timings counts. */
const TIMINGS = 30
/** The CPU time of shorter calls is too imprecise. */
const LONG_CALL_NS = 10_000_000
const CALL_LIMIT = 3_000_000
const LONGER_CALLS = 24

const VALUES = [
  "('a'):rep(300000)",
  "('a'):rep(20000) .. 'b' .. ('a'):rep(300)",
  "('%0'):rep(20000)",
  "'%' .. ('0'):rep(300000)",
  "'[' .. ('%d'):rep(5000) .. ']*'",
  "'[' .. ('1,'):rep(20000) .. '1]'",
  "('\\1'):rep(100000)",
  "('i9'):rep(5000)",
  '1',
  '20000',
  '-1e300',
  '0/0',
  'list(function(i) return i * 1.37 end)',
  'list(function() return long end)',
  'function() end',
]
const PRELUDE = `
  local long = ('x'):rep(1000)
  local function list(item) local t = {} for i = 1, 5000 do t[i] = item(i) end return t end`

const { context } = new ContextFixture()
context.engineLevel = ENGINE_LEVEL

function newRun(): ScriptRun {
  context.meter.begin(true)
  const run = new ScriptRun(context, false)
  openGlobals(run, null)
  return run
}

function functionsOf(table: LuaTable, path: readonly string[] = []): string[][] {
  const found: string[][] = []
  for (let field = table.next(undefined); field; field = table.next(field[0])) {
    const [name, value] = [String(field[0]), field[1]]
    if (value instanceof LuaFunction) found.push([...path, name])
    if (value instanceof LuaTable && value !== table) found.push(...functionsOf(value, [...path, name]))
  }
  return found
}

function measure(path: readonly string[], args: readonly LuaValue[]) {
  const { machine } = newRun()
  const callee = path.reduce<LuaValue>((at, name) => (at as LuaTable).get(name), machine.globals)
  const { meter } = context
  meter.begin(true)
  let results: LuaValue[] = []
  const usage = process.cpuUsage()
  const sinceMs = performance.now()
  try {
    results = machine.call(callee, [...args])
  } catch (error) {
    if (error instanceof LuaError) results = [error.value]
    else if (!(error instanceof CostLimitExceeded)) throw error
  }
  const elapsedNs = (performance.now() - sinceMs) * 1e6
  // On a busy machine, every timing of a long call includes the turns of other processes.
  const { user, system } = process.cpuUsage(usage)
  const ns = elapsedNs > LONG_CALL_NS ? Math.min(elapsedNs, (user + system) * 1e3) : elapsedNs
  return { ns, results, cost: meter.cost, heldBytes: meter.heldBytes }
}

test('R20: every library function charges for its time and for the strings that it makes', () => {
  const { main } = compileChunk(`${PRELUDE} return ${VALUES.join(', ')}`, 'values')
  const paths = functionsOf(newRun().machine.globals)
  assert.ok(paths.length > 100, `${paths.length} functions`)
  const all = VALUES.map((_, i) => i)
  let values = main.call(newRun().machine, [])
  for (const path of paths) {
    const random = new SeededRandom(31).fork(path.join('.'))
    const longer = Array.from({ length: LONGER_CALLS }, (_, i) =>
      Array.from({ length: 3 + (i % 2) }, () => random.below(VALUES.length)),
    )
    for (const choice of [...all.map((a) => [a]), ...all.flatMap((a) => all.map((b) => [a, b])), ...longer]) {
      const call = `${path.join('.')}(${choice.map((i) => VALUES[i]).join(', ')})`
      const args = choice.map((i) => values[i])
      for (let timing = 1; ; timing++) {
        const { ns, results, cost, heldBytes } = withCostLimit(CALL_LIMIT, () => measure(path, args))
        assert.ok(cost >= 0, `${call} was charged ${cost}`)
        const made = results.filter((value) => typeof value === 'string' && !args.includes(value)) as string[]
        const bytes = [...new Set(made)].reduce((sum, text) => sum + text.length, 0)
        assert.ok(bytes <= heldBytes + 1_000, `${call} made ${bytes} bytes and held ${heldBytes}`)
        if (ns <= SLACK_FACTOR * Math.min(cost, CALL_LIMIT) + SLACK_NS) break
        assert.ok(timing < TIMINGS, `${call} took ${Math.round(ns)} ns and was charged ${cost}`)
      }
    }
    // Some functions change their arguments.
    if (path[0] === 'table' || /set/.test(path[0] ?? '')) values = main.call(newRun().machine, [])
  }
})
