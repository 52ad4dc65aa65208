/**
 * The test runner: `test.mjs [--tier NAME]... [word]...`. docs/internals/testing.md describes the tiers.
 * Words select the test files whose path contains one of them, in any tier unless one is given. A run of the whole fast
 * tier, which is the default, begins with lint and the type check. In CI a skipped test is a failure.
 */
import { writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { parseArgs } from 'node:util'
import {
  checkTypes,
  ensureBuilt,
  ensureInstalled,
  filesUnder,
  ROOT,
  runOrExit,
  say,
  seconds,
} from './prepare.mjs'
import { CONCURRENCY, planJobs, runJobs, TIERS, tierOf } from './test-jobs.mjs'

/** If more jobs than this fail, a stalled machine is not the reason. */
const MAX_RETRIED_JOBS = 3
/** How much of a failed job's stderr is shown. Tests of real nodes print the nodes' states and logs there. */
const SHOWN_LINES = 300
const SHOWN_DURATIONS = 10
const DURATIONS = join('.tmp', 'test-durations')

const { values, positionals: words } = parseArgs({
  allowPositionals: true,
  options: { tier: { type: 'string', multiple: true } },
})
const wanted = values.tier ?? [words.length === 0 ? 'fast' : 'all']
const tiers = wanted.includes('all') ? TIERS : wanted
const files = filesUnder('src').filter(
  (file) =>
    file.endsWith('.test.ts') &&
    tiers.includes(tierOf(file)) &&
    (words.length === 0 || words.some((word) => file.includes(word))),
)
if (files.length === 0 || tiers.some((tier) => !TIERS.includes(tier))) {
  say(`no test file matches ${process.argv.slice(2).join(' ')} (the tiers are ${TIERS.join(', ')} and all)`)
  process.exit(2)
}

ensureInstalled()
if (process.env.CI && files.some((file) => ['process', 'docs'].includes(tierOf(file)))) {
  runOrExit(process.execPath, [join(ROOT, 'scripts', 'install-test-packages.mjs')])
}
if (words.length === 0 && tiers.includes('fast')) {
  say('lint...')
  runOrExit(process.execPath, [join(ROOT, 'scripts', 'lint.mjs')])
  checkTypes()
}
await ensureBuilt()
process.exitCode = (await runTests()) ? 0 : 1

async function runTests() {
  say(`running ${files.length} test files...`)
  const started = Date.now()
  const jobs = planJobs(files)
  const outcomes = await runJobs(jobs, Math.min(CONCURRENCY, jobs.length))
  const results = outcomes.flatMap((outcome) => outcome.results)
  reportDurations(outcomes)
  const passed = reportFailures(outcomes) || (await passesOnRetry(outcomes.filter(hasFailed)))
  const skipped = results.filter(({ skipReason }) => skipReason !== null)
  for (const { file, name, skipReason } of skipped)
    say(`skipped: ${relative(ROOT, file)}: ${name}: ${skipReason}`)
  const failsForSkips = skipped.length > 0 && Boolean(process.env.CI)
  if (failsForSkips) say('in CI a skipped test is a failure')
  const count = results.filter(({ isTest }) => isTest).length
  say(`${passed && !failsForSkips ? 'passed' : 'FAILED'}: ran ${count} tests in ${seconds(started)}`)
  return passed && !failsForSkips
}

function hasFailed({ status, results }) {
  return status !== 0 || results.some(({ failed }) => failed)
}

/** Repeats the failures at the end of the output. Returns true if there are none. */
function reportFailures(outcomes) {
  for (const { files, status, stdout, stderr } of outcomes.filter(hasFailed)) {
    const others = files.length > 1 ? ` and the ${files.length - 1} files that share its process` : ''
    const failures = /^.*✖ failing tests:[\s\S]*/m.exec(stdout)?.[0] ?? ''
    say(`FAILED with status ${status}: ${files[0]}${others}`)
    process.stdout.write(`${failures}${stderr.split('\n').slice(-SHOWN_LINES).join('\n')}\n`)
  }
  return !outcomes.some(hasFailed)
}

/** A shared machine may stall, so a few jobs in which only waits timed out run once more, one at a time. */
async function passesOnRetry(outcomes) {
  const onlyTimedOut = ({ results }) =>
    results.some(({ failed }) => failed) && results.every(({ failed, timedOut }) => !failed || timedOut)
  if (outcomes.length > MAX_RETRIED_JOBS || !outcomes.every(onlyTimedOut)) return false
  const jobs = outcomes.map((outcome) => outcome.files)
  say(`all failures were timeouts; retrying one at a time: ${jobs.flat().join(' ')}`)
  const passed = reportFailures(await runJobs(jobs, 1))
  if (passed) say(`PASSED ONLY WHEN RUN AGAIN:\n${jobs.flat().join('\n')}`)
  return passed
}

function reportDurations(outcomes) {
  const byFile = new Map()
  for (const { files, results } of outcomes) {
    for (const { name, nesting, ms } of results) {
      const file = files.length === 1 ? files[0] : name
      if (nesting === 0) byFile.set(file, (byFile.get(file) ?? 0) + ms)
    }
  }
  const lines = [...byFile]
    .sort((one, other) => other[1] - one[1])
    .map(([file, ms]) => `${(ms / 1_000).toFixed(1).padStart(7)} s  ${file}\n`)
  writeFileSync(join(ROOT, DURATIONS), lines.join(''))
  say(
    `slowest files (the full list is in ${DURATIONS}):\n${lines.slice(0, SHOWN_DURATIONS).join('').trimEnd()}`,
  )
}
