/**
 * The test runner: `test.mjs [--tier NAME]... [--gate] [word]...`. docs/internals/testing.md describes the tiers.
 * Words select the test files whose path contains one of them, in any tier unless one is given. A run of the whole fast
 * tier, which is the default, includes lint and the type check. --gate leaves out the extended tests. In CI a skipped
 * test is a failure.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join, relative } from 'node:path'
import { parseArgs } from 'node:util'
import { ensureBuilt, ensureInstalled, filesUnder, ROOT, say, seconds } from './prepare.mjs'
import { longestFirst, MEASURED, recordDurations } from './test-durations.mjs'
import {
  BUDGETS,
  hasFailed,
  isInGate,
  mayBeDueToLoad,
  runInParallel,
  runJob,
  TIERS,
  tierOf,
} from './test-jobs.mjs'

/** If more jobs than this fail, a stalled machine is not the reason. */
const MAX_RETRIED_JOBS = 3
/** How much of a failed job's stderr is shown. Tests of real nodes print the nodes' states and logs there. */
const SHOWN_LINES = 300
/** Test files that start the bundled program, or read the client's declarations. The others need only the source. */
const NEEDS_BUILD = /\.(process|docs|smoke)\.test\.ts$|^src\/tools\/reference\//

const { values, positionals: words } = parseArgs({
  allowPositionals: true,
  options: { tier: { type: 'string', multiple: true }, gate: { type: 'boolean' } },
})
const scope = values.gate ? 'gate' : 'full'
// src/testing/extended.ts reads this in every job.
if (values.gate) process.env.TEST_GATE = 'true'
else delete process.env.TEST_GATE
const wanted = values.tier ?? [words.length === 0 ? 'fast' : 'all']
const tiers = wanted.includes('all') ? TIERS : wanted
const files = filesUnder('src').filter(
  (file) =>
    file.endsWith('.test.ts') &&
    tiers.includes(tierOf(file)) &&
    (words.length === 0 || words.some((word) => file.includes(word))) &&
    (!values.gate || isInGate(file)),
)
if (files.length === 0 || tiers.some((tier) => !TIERS.includes(tier))) {
  say(`no test file matches ${process.argv.slice(2).join(' ')} (the tiers are ${TIERS.join(', ')} and all)`)
  process.exit(2)
}

ensureInstalled()
const needsPrograms = process.env.CI && files.some((file) => ['process', 'docs'].includes(tierOf(file)))
const checks = words.length === 0 && tiers.includes('fast') ? ['lint.mjs', 'check-types.mjs'] : []
const installed = runScripts(needsPrograms ? ['install-test-packages.mjs'] : [], values.gate ? ['gate'] : [])
const checked = runScripts(checks)
if (files.some((file) => NEEDS_BUILD.test(file))) ensureBuilt()
process.exitCode = (await runTests()) ? 0 : 1

/** Runs scripts one after another, alongside the build and the tests. Returns the output of those that failed. */
async function runScripts(names, args = []) {
  const failures = []
  for (const name of names) {
    say(`running scripts/${name}...`)
    const child = spawn(process.execPath, [join('scripts', name), ...args], {
      cwd: ROOT,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const chunks = []
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => chunks.push(chunk))
    const [status] = await once(child, 'close')
    const output = Buffer.concat(chunks)
    process.stdout.write(output)
    if (status !== 0) failures.push(`FAILED: scripts/${name}\n${output}`)
  }
  return failures
}

async function runTests() {
  say(`running ${files.length} test files...`)
  const started = Date.now()
  const isLive = files.length === 1
  const timing = files.filter((file) => tierOf(file) === 'timing')
  const others = longestFirst(files, scope).filter((file) => !timing.includes(file))
  const outcomes = await runInParallel(others, { installed, isLive })
  const scriptFailures = [...(await installed), ...(await checked)]
  // Everything else has ended, so a timing test has the CPU to itself.
  for (const file of timing) outcomes.push(await runJob(file, { isLive }))
  const results = outcomes.flatMap((outcome) => outcome.results)
  reportCosts(outcomes.flatMap(({ costs }) => costs))
  const testsPassed = reportFailures(outcomes) || (await passesOnRetry(outcomes.filter(hasFailed)))
  const skipped = results.filter(({ skipReason }) => skipReason !== null)
  for (const { file, name, skipReason } of skipped)
    say(`skipped: ${relative(ROOT, file)}: ${name}: ${skipReason}`)
  const failsForSkips = skipped.length > 0 && Boolean(process.env.CI)
  if (failsForSkips) say('in CI a skipped test is a failure')
  for (const failure of scriptFailures) say(failure)
  const passed = testsPassed && !failsForSkips && scriptFailures.length === 0
  const count = results.filter(({ isTest }) => isTest).length
  say(`${passed ? 'passed' : 'FAILED'}: ran ${count} tests in ${seconds(started)}`)
  return passed
}

/** Repeats the failures at the end of the output. Returns true if there are none. */
function reportFailures(outcomes) {
  for (const { file, costs, status, stdout, stderr } of outcomes.filter(hasFailed)) {
    const others = costs.length > 1 ? ', in a worker that had run other files' : ''
    const failures = /^.*✖ failing tests:[\s\S]*/m.exec(stdout)?.[0] ?? ''
    say(`FAILED with status ${status}: ${file}${others}`)
    process.stdout.write(`${failures}${stderr.split('\n').slice(-SHOWN_LINES).join('\n')}\n`)
  }
  return !outcomes.some(hasFailed)
}

/** A few jobs that a busy machine may have failed run once more, one at a time. */
async function passesOnRetry(outcomes) {
  if (outcomes.length > MAX_RETRIED_JOBS || !outcomes.every(mayBeDueToLoad)) return false
  const failed = outcomes.map(({ file }) => file)
  say(`all failures were timeouts or measurements; retrying one at a time: ${failed.join(' ')}`)
  const retries = []
  for (const file of failed) retries.push(await runJob(file, { isLive: true }))
  const passed = reportFailures(retries)
  if (passed) say(`PASSED ONLY WHEN RUN AGAIN:\n${failed.join('\n')}`)
  return passed
}

/** Costs depend on the machine, so a file that exceeds its budget is named but does not fail. */
function reportCosts(costs) {
  const sorted = costs.toSorted((one, other) => other.seconds - one.seconds)
  const list = (some) =>
    some.map((cost) => `${cost.seconds.toFixed(1).padStart(7)} s  ${cost.file}`).join('\n')
  recordDurations(costs, scope)
  const budgetTier = (file) => (file.endsWith('.smoke.test.ts') ? 'process' : tierOf(file))
  for (const [tier, budget] of Object.entries(BUDGETS)) {
    const over = sorted.filter((cost) => budgetTier(cost.file) === tier && cost.seconds > budget)
    if (over.length > 0)
      say(`over the ${tier} tier's budget of ${budget} s (see ${MEASURED}):\n${list(over)}`)
  }
}
