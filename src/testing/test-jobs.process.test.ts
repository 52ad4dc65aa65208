/** Tests that the test runner (scripts/test-jobs.mjs) notices every way in which a test file can go wrong. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { runExecutable } from './processes/executables.ts'
import { testDirectory } from './test-directory.ts'

const ROOT = join(import.meta.dirname, '..', '..')
/** Runs one job and prints its outcome last. A job of several files is a worker. */
const RUN_JOB = `
  import { hasFailed, runJob } from './scripts/test-jobs.mjs'
  const [first, ...rest] = process.argv.slice(1)
  const outcome = await runJob(first, { next: rest.length > 0 ? () => rest.shift() ?? null : undefined })
  console.log(hasFailed(outcome) ? 'failed' : 'passed', outcome.file)`

const PASSES = "test('passes', () => {})"
const FAULTS = {
  'a failed test': "test('fails', () => { throw new Error('injected') })",
  'a failed hook': `${PASSES}; after(() => { throw new Error('injected') })`,
  'an error while the file loads': `${PASSES}; throw new Error('injected')`,
  'a rejection after the end of its test': `
    const ended = new AbortController()
    test('leaks', () => void new Promise((_, reject) => { ended.signal.onabort = reject }))
    test('goes on', () => { ended.abort(); return new Promise(setImmediate) })`,
  'a crash': "test('crashes', () => process.kill(process.pid, 'SIGKILL'))",
  'an exit with status 0': `${PASSES}; test('exits', () => process.exit(0))`,
  'a file without tests': '',
}

async function outputOfJob(...sources: string[]): Promise<string> {
  const directory = testDirectory()
  const files = sources.map((source, at) => {
    const path = join(directory, `file${at + 1}.mjs`)
    writeFileSync(path, `import { after, test } from 'node:test'\n${source}`)
    return relative(ROOT, path)
  })
  const args = ['--input-type=module', '--eval', RUN_JOB, ...files]
  return (await runExecutable(process.execPath, args, { cwd: ROOT })).stdout
}

test('a job passes if all its files do', async () => {
  assert.match(await outputOfJob(PASSES), /passed .*file1.mjs\n$/)
  assert.match(await outputOfJob(PASSES, PASSES, PASSES), /passed .*file3.mjs\n$/)
})

for (const [name, source] of Object.entries(FAULTS)) {
  test(`${name} fails a job of one file`, async () => {
    assert.match(await outputOfJob(source), /failed .*file1.mjs\n$/)
  })

  test(`${name} fails a worker, which takes no further file`, async () => {
    assert.match(await outputOfJob(PASSES, source, PASSES), /failed .*file2.mjs\n$/)
  })
}

test('the gate neither runs nor skips an extended test, and every other run includes it', async () => {
  const source = (setup: string) => `${setup}
    const { extendedTest, sized } = await import('${new URL('./extended.ts', import.meta.url)}')
    test('size ' + sized(1, 2), () => {})
    extendedTest('slow', () => {})`
  const gate = await outputOfJob(source("process.env.TEST_GATE = 'true'"))
  assert.match(gate, /size 1.*passed/s)
  assert.doesNotMatch(gate, /slow/)
  assert.match(await outputOfJob(source('delete process.env.TEST_GATE')), /size 2.*✔ slow.*passed/s)
})

test('only a timeout of a process test, or a failed measurement, is worth another run', async () => {
  const { mayBeDueToLoad } = await import(join(ROOT, 'scripts', 'test-jobs.mjs'))
  const [passed, failed, timedOut] = [{}, { failed: true }, { failed: true, timedOut: true }]
  const isRetried = (file: string, ...results: object[]) => mayBeDueToLoad({ file, results })
  assert.equal(isRetried('a.timing.test.ts', passed, failed), true)
  assert.equal(isRetried('a.process.test.ts', passed, timedOut), true)
  assert.equal(isRetried('a.process.test.ts', timedOut, failed), false)
  assert.equal(isRetried('src/tidy.test.ts', timedOut), false)
  // The process has crashed.
  assert.equal(isRetried('a.timing.test.ts', passed), false)
})
