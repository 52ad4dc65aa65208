/** Test jobs: which test files share a process, in which order the processes start, and how one is run. */
import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { outputOf, ROOT } from './prepare.mjs'

/** The number of concurrent jobs. It exceeds the number of cores because many tests wait for other processes. */
export const CONCURRENCY = Math.min(2 * availableParallelism(), 8)
const JOB_TIMEOUT_MS = 600_000
/**
 * Files that share a process, by tier. Loading and warming up a thousand modules takes longer than most test files do.
 * Larger groups would leave a core idle at the end of a run.
 */
const GROUP_SIZE = { fast: 56, sim: 8 }
/** A file with a top-level await cannot be loaded by require(), and one that sets a variable affects the others. */
const CANNOT_SHARE = /^((const|let) [^=]+= )?await |^process\.env\./m
/** These start first, each in its own process, so that no run ends with one long file. See .tmp/test-durations. */
const LONGEST = [
  'src/cli/manual.docs.test.ts',
  'src/cli/disasters.docs.test.ts',
  'src/cli/migration.docs.test.ts',
  'src/testing/released/folders.process.test.ts',
  'src/testing/released/backups.process.test.ts',
  'src/testing/scenarios/backup.process.test.ts',
  'src/testing/scenarios/backup-schedule.process.test.ts',
  'src/testing/scenarios/links.process.test.ts',
  'src/testing/scenarios/parquet-export.process.test.ts',
  'src/testing/scenarios/discovery.process.test.ts',
  'src/testing/deploy/cluster-script.process.test.ts',
  'src/cli/demo.process.test.ts',
  'src/cli/restore-missing/restore-missing.process.test.ts',
  'src/cli/restore/restore.process.test.ts',
  'src/testing/scenarios/leader-loss.process.test.ts',
  'src/testing/scenarios/disaster.process.test.ts',
  'src/testing/node-sim/injected-bugs.sim.test.ts',
  'src/testing/cost/command-costs.timing.test.ts',
  'src/testing/sql/oracle.sim.test.ts',
  'src/testing/isolation/isolation.sim.test.ts',
]

export const TIERS = ['fast', 'process', 'docs', 'sim', 'timing']

export function tierOf(file) {
  return /\.(process|docs|sim|timing)\.test\.ts$/.exec(file)?.[1] ?? 'fast'
}

/** Divides test files (paths below src/) into jobs, in starting order. A job is a list of files. */
export function planJobs(files) {
  const missing = LONGEST.find((file) => !existsSync(join(ROOT, file)))
  if (missing !== undefined)
    throw new Error(`LONGEST in scripts/test-jobs.mjs names ${missing}, which does not exist`)
  const others = files.filter((file) => !LONGEST.includes(file))
  const alone = others.filter(needsOwnProcess)
  const groups = ['sim', 'fast'].flatMap((tier) => {
    const all = others.filter((file) => tierOf(file) === tier && !alone.includes(file))
    const size = Math.min(GROUP_SIZE[tier], Math.ceil(all.length / CONCURRENCY))
    return all.flatMap((_, index) => (index % size === 0 ? [all.slice(index, index + size)] : []))
  })
  const longest = LONGEST.filter((file) => files.includes(file))
  return [...longest.map((file) => [file]), ...groups, ...alone.map((file) => [file])]
}

function needsOwnProcess(file) {
  if (GROUP_SIZE[tierOf(file)] === undefined || file.endsWith('.smoke.test.ts')) return true
  return CANNOT_SHARE.test(readFileSync(join(ROOT, file), 'utf8'))
}

/** Runs jobs in their order. Output is printed as each job ends, or at once if they run one at a time. */
export async function runJobs(jobs, concurrency) {
  const waiting = [...jobs]
  const outcomes = []
  const work = async () => {
    while (waiting.length > 0) outcomes.push(await runJob(waiting.shift(), concurrency === 1))
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  return outcomes
}

async function runJob(files, isLive) {
  mkdirSync(join(ROOT, '.tmp'), { recursive: true })
  const folder = mkdtempSync(join(ROOT, '.tmp', 'test-job-'))
  const [entry, report] = [join(folder, 'job.mjs'), join(folder, 'report')]
  writeFileSync(entry, entryOf(files))
  writeFileSync(report, '')
  const args = [
    '--enable-source-maps',
    // The other jobs keep all cores busy, so parallel garbage collection would only add CPU time.
    '--single-threaded-gc',
    '--test-reporter=spec',
    '--test-reporter-destination=stdout',
    `--test-reporter=${new URL('test-reporter.mjs', import.meta.url)}`,
    `--test-reporter-destination=${report}`,
    entry,
  ]
  // Node.js 22 and later cache compiled code there, for the tests and for every node that they start.
  const env = { NODE_COMPILE_CACHE: join(ROOT, '.tmp', 'compile-cache'), ...process.env }
  const options = { cwd: ROOT, env, stdio: ['ignore', 'pipe', 'pipe'], timeout: JOB_TIMEOUT_MS }
  const child = spawn(process.execPath, args, options)
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr']) {
    child[name].setEncoding('utf8').on('data', (text) => {
      output[name] += text
      if (isLive) process.stdout.write(text)
    })
  }
  const status = await new Promise((resolve) => child.on('close', (code, signal) => resolve(code ?? signal)))
  if (!isLive) process.stdout.write(output.stdout.replace(/^ℹ \w+ [\d.]+\n/gm, '') + output.stderr)
  // The last line is empty, or cut short if the process was killed.
  const lines = readFileSync(report, 'utf8').split('\n').slice(0, -1)
  rmSync(folder, { recursive: true })
  return { files, status, ...output, results: lines.map((line) => JSON.parse(line)) }
}

/** In a group each file is a suite, so that its top-level hooks apply to its own tests only. */
function entryOf(files) {
  const quote = JSON.stringify
  if (files.length === 1) return `import ${quote(pathToFileURL(outputOf(files[0])))}\n`
  return [
    "import { createRequire } from 'node:module'",
    "import { describe } from 'node:test'",
    'const require = createRequire(import.meta.url)',
    ...files.map((file) => `describe(${quote(file)}, () => void require(${quote(outputOf(file))}))`),
  ].join('\n')
}
