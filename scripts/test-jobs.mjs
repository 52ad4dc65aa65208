/** Test jobs: which test files share a process, in which order the processes start, and how one is run. */
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { ROOT, withCompileCache } from './prepare.mjs'

/**
 * What one file of each tier may cost, in seconds. The cost of a file in a worker is its CPU time. For a process test
 * or a file with its own process, it is the elapsed time.
 */
export const BUDGETS = { fast: 3, long: 20, sim: 120, process: 120, docs: 240, timing: 120 }
export const TIERS = Object.keys(BUDGETS)

const CORES = Math.min(availableParallelism(), 4)
/** It only ends a file that hangs. The longest takes six minutes in a full run, and twice that on a slow machine. */
const FILE_TIMEOUT_MS = 1_200_000
/** node:test prints this once all tests have run. */
const SUMMARY = 'ℹ duration_ms'
/** A file that sets a variable affects the others, and one that measures the heap is slowed down by them. */
const CANNOT_SHARE =
  /^\s*(process\.env\.\w+ =|Object\.assign\(process\.env)|\b(liveBytes|collectGarbage|exposeGc|expose.gc)\b/m
/** A file that uses its worker's cluster (src/testing/processes/shared-cluster.ts), and the number of nodes if not one. */
const SHARES_CLUSTER = /\b(?:(?:open|with)SharedCluster|shareNode)\((3)?/
/** A worker runs much code a few times each, so it saves CPU time by optimizing later and collecting less often. */
const WORKER_FLAGS = [
  '--no-flush-bytecode',
  '--wasm-tiering-budget=100000000',
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
]
/** A file that has only extended tests (src/testing/extended.ts). */
const ONLY_EXTENDED = /\bextendedTest as test\b/

export function tierOf(file) {
  return /\.(long|sim|process|docs|timing)\.test\.ts$/.exec(file)?.[1] ?? 'fast'
}

export function isInGate(file) {
  return !ONLY_EXTENDED.test(readFileSync(join(ROOT, file), 'utf8'))
}

/**
 * Runs test files (paths below src/), and returns the outcome of each job, which is one process. Within each queue they
 * start in the given order. Files that need their own process, and process tests, wait for the promise `installed`.
 *
 * Loading and compiling the product takes longer than most files do, so the others share a few long-lived workers, and
 * simulations stay together. There are two lanes for each core, because many tests wait. A lane empties its queues in
 * order. The first lane that reaches the process tests starts with those that share a cluster, so that they follow each
 * other in one worker. The other lanes take such a file only when no other is left.
 */
export async function runInParallel(files, { installed, isLive }) {
  const alone = files.filter(needsOwnProcess)
  const shared = (...tiers) => files.filter((file) => tiers.includes(tierOf(file)) && !alone.includes(file))
  const [simulations, others] = [shared('sim'), shared('long', 'fast')]
  const bySize = (size) => shared('process').filter((file) => sharedClusterSize(file) === size)
  const [processes, sharing] = [bySize(0), [...bySize(1), ...bySize(3)]]
  let processLanes = 0
  const outcomes = []
  const runAlone = async () => {
    await installed
    while (alone.length > 0) outcomes.push(await runJob(alone.shift(), { isLive }))
    await (processLanes++ === 0 ? runShared(sharing, processes) : runShared(processes, sharing))
  }
  const runShared = async (first, second) => {
    const next = () => first.shift() ?? second.shift() ?? null
    for (let file = next(); file !== null; file = next()) outcomes.push(await runJob(file, { isLive, next }))
  }
  const lanes = Array.from({ length: CORES }, (_, core) => [
    (core % 2 === 0 ? runShared(simulations, others) : runShared(others, simulations)).then(runAlone),
    // One more worker uses the time in which the others wait.
    runAlone().then(() => core === 0 && runShared(others, [])),
  ])
  await Promise.all(lanes.flat())
  return outcomes
}

/** Returns 0 if the file uses no shared cluster. */
function sharedClusterSize(file) {
  const call = SHARES_CLUSTER.exec(readFileSync(join(ROOT, file), 'utf8'))
  return call === null ? 0 : Number(call[1] ?? 1)
}

function needsOwnProcess(file) {
  if (/\.(docs|timing|smoke)\.test\.ts$/.test(file)) return true
  return CANNOT_SHARE.test(readFileSync(join(ROOT, file), 'utf8'))
}

/**
 * Runs one process. With `next` it is a worker, which goes on with the files that `next` returns, but never after a
 * failure: the outcome's `file` is the last one. Output is printed as each file ends, or at once with `isLive`.
 */
export async function runJob(first, { isLive, next }) {
  mkdirSync(join(ROOT, '.tmp'), { recursive: true })
  const folder = mkdtempSync(join(ROOT, '.tmp', 'test-job-'))
  const report = join(folder, 'report')
  writeFileSync(report, '')
  const child = spawnJob(first, report, next !== undefined)
  const timeout = setTimeout(() => child.kill(), FILE_TIMEOUT_MS)
  const outcome = { file: first, costs: [], stdout: '', stderr: '' }
  let started = Date.now()
  let unprinted = ''
  const print = () => {
    process.stdout.write(unprinted.replace(/^ℹ \w+ [\d.]+\n/gm, ''))
    unprinted = ''
  }
  for (const name of ['stdout', 'stderr']) {
    child[name].setEncoding('utf8').on('data', (text) => {
      outcome[name] += text
      unprinted += text
      if (isLive) print()
    })
  }
  child.on('message', ({ cpuSeconds, isReusable }) => {
    const seconds = tierOf(outcome.file) === 'process' ? (Date.now() - started) / 1_000 : cpuSeconds
    outcome.costs.push({ file: outcome.file, seconds })
    started = Date.now()
    print()
    const file = isReusable ? next() : null
    outcome.file = file ?? outcome.file
    timeout.refresh()
    // If the worker has died meanwhile, its status reports that.
    child.send({ file }, () => {})
  })
  const exit = await new Promise((resolve) => child.on('close', (code, signal) => resolve(code ?? signal)))
  const status =
    exit === 0 && !outcome.stdout.includes(SUMMARY) ? '0 (it exited early or has no tests)' : exit
  clearTimeout(timeout)
  print()
  if (next === undefined) outcome.costs.push({ file: first, seconds: (Date.now() - started) / 1_000 })
  // The last line is empty, or cut short if the process was killed.
  const lines = readFileSync(report, 'utf8').split('\n').slice(0, -1)
  rmSync(folder, { recursive: true })
  return { ...outcome, status, results: lines.map((line) => JSON.parse(line)) }
}

export function hasFailed({ status, results }) {
  return status !== 0 || results.some(({ failed }) => failed)
}

/** Whether only waits or measurements failed. A busy machine delays a test, and also inflates its CPU time. */
export function mayBeDueToLoad({ file, results }) {
  const failures = results.filter(({ failed }) => failed)
  if (failures.length === 0) return false
  if (tierOf(file) === 'timing') return true
  return (tierOf(file) === 'process' || needsOwnProcess(file)) && failures.every(({ timedOut }) => timedOut)
}

function spawnJob(file, report, isWorker) {
  const args = [
    // The other jobs keep all cores busy, so parallel garbage collection would only add CPU time.
    '--single-threaded-gc',
    '--test-reporter=spec',
    '--test-reporter-destination=stdout',
    `--test-reporter=${new URL('test-reporter.mjs', import.meta.url)}`,
    `--test-reporter-destination=${report}`,
    ...(isWorker ? [...WORKER_FLAGS, join(ROOT, 'scripts', 'test-worker.mjs')] : []),
    file,
  ]
  const env = withCompileCache()
  // With this, each process reads certificates as it starts. No test reaches an outside host.
  delete env.NODE_EXTRA_CA_CERTS
  const stdio = ['ignore', 'pipe', 'pipe', ...(isWorker ? ['ipc'] : [])]
  return spawn(process.execPath, args, { cwd: ROOT, env, stdio })
}
