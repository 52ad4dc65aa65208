/** What the JavaScript programs here and in ../apps/ share: the database, named steps, and running command-line tools. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'

const STEP_LIMIT_MS = 300_000

export const url = process.env.DATABASE_URL
/** A decimal that a double cannot hold. */
export const BALANCE = '12345678901234567.89'
export const PROFILE = { city: 'Zürich', languages: ['de', 'en'] }
export const TAGS = ['a,b', 'say "hi"']
export const JOINED = new Date('2024-02-29T12:34:56.789Z')

/** Runs a step. The program continues after a failure, but not after a step that hangs. */
export async function step(name, run) {
  console.log(`step ${name}`)
  const fail = (reason) => {
    console.log(`FAILED ${name}\n${reason}`)
    process.exitCode = 1
  }
  const timer = setTimeout(() => {
    fail('timed out')
    process.exit()
  }, STEP_LIMIT_MS)
  try {
    await run()
  } catch (error) {
    fail(error.stack ?? error)
  }
  clearTimeout(timer)
}

/** Exits without closing any pool, which would wait forever for a connection that a failed step did not return. */
export function finish() {
  process.exit()
}

/** Runs an installed tool, which must succeed, and returns its output. `command` is a line or a list of words. */
export function tool(command, environment = {}) {
  const PATH = `../node_modules/.bin:../../node_modules/.bin:${process.env.PATH}`
  const env = { ...process.env, ...environment, PATH }
  const [name, ...args] = Array.isArray(command) ? command : command.split(' ')
  const { status, stdout, stderr } = spawnSync(name, args, { env, encoding: 'utf8', timeout: STEP_LIMIT_MS })
  assert.equal(status, 0, `${command}\n${stdout}${stderr}`)
  return stdout + stderr
}

/** Runs a transaction whose callback ends with `throw ROLLBACK`, and checks that nothing else went wrong. */
export const ROLLBACK = new Error('roll back')
export function rolledBack(transaction) {
  return transaction.then(
    () => assert.fail('the transaction committed'),
    (error) => {
      if (error !== ROLLBACK) throw error
    },
  )
}

/** Runs `task` several times at once. */
export function concurrently(count, task) {
  return Promise.all(Array.from({ length: count }, (_, index) => task(index)))
}

export function pluck(rows, field) {
  return rows.map((row) => row[field])
}
