/** Tests of C13 for SQL transactions: no lock, commit, cascade or local run may take much longer than its charge. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { patch } from '../patch.ts'
import { type TransactionCase, transactionCases } from './transaction-cases.ts'
import { measureTransactions } from './transaction-costs.ts'

const CASES = transactionCases(1_500)
/** Some commands occur once in a case, so V8 needs several runs to compile them. */
const RUNS = 10
/** L9: a merge step is bounded by its number of blocks, and the meter does not count the records that it stores. */
const UNMETERED_NS: Readonly<Record<string, number>> = { 'internal|mergelayer': 3_000_000 }

/** The commands that are too slow in every run, since compilation and garbage collection only ever add time. */
async function slowCommands(one: TransactionCase): Promise<string[]> {
  let slow: ReadonlyMap<number, string> | null = null
  for (let run = 0; run < RUNS && slow?.size !== 0; run++) {
    const now = new Map<number, string>()
    for (const [at, { command, cpuNs, chargedNs }] of (await measureTransactions(one)).entries())
      if (cpuNs > 6 * (chargedNs + (UNMETERED_NS[command] ?? 0)) + 5_000_000 && slow?.has(at) !== false)
        now.set(at, `${command}: ${cpuNs} ns, charged ${chargedNs}`)
    slow = now
  }
  return [...(slow?.values() ?? [])]
}

for (const one of CASES) test(`C13: ${one.name}`, async () => assert.deepEqual(await slowCommands(one), []))

test('C13: a commit that forgets the meter is found', async (t) => {
  t.after(patch(CostMeter.prototype, 'charge', () => () => {}))
  assert.match(`${await slowCommands(CASES[0] as TransactionCase)}`, /internal\|held/)
})
