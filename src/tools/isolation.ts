/**
 * User isolation runner (`npm run tool -- isolation [--statements N] [--seed S]`): runs generated statements of several
 * users against one database and compares each result with what the user gets alone. It runs seeds from S until N
 * statements are done, and prints its progress. On a difference it prints both results and exits with status 1.
 */
import { parseArgs } from 'node:util'
import { compareUsers } from '../testing/isolation/comparison.ts'
import { Violation } from '../testing/node-sim/violation.ts'

const ROUNDS = 100
const REPORT_MS = 10_000

const { values } = parseArgs({
  options: {
    statements: { type: 'string', default: '10000' },
    seed: { type: 'string', default: '1' },
  },
})
const target = Number(values.statements)
let seed = Number(values.seed)
let [statements, refused, notified, combined] = [0, 0, 0, 0]
let reportMs = performance.now() + REPORT_MS
try {
  for (; statements < target; seed++) {
    const compared = await compareUsers(seed, ROUNDS)
    statements += compared.statements
    refused += compared.refused
    notified += compared.notified
    combined += compared.combined
    if (performance.now() < reportMs) continue
    reportMs += REPORT_MS
    report()
  }
  report()
} catch (error) {
  if (!(error instanceof Violation)) throw error
  console.log(error.message)
  process.exitCode = 1
}

function report(): void {
  console.log(
    `up to seed ${seed - 1}: ${statements} statements, ${refused} requests refused, ` +
      `${combined} results from several tables, ${notified} live query messages`,
  )
}
