/** Tests of the schema migration workload: ALTER TABLE with many actions, under faults. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import type { NodeSimParams } from './params.ts'
import { runNodeSeed } from './simulation.ts'

const MIGRATING: Partial<NodeSimParams> = {
  migrators: 3,
  clients: 1,
  tellers: 0,
  collectors: 0,
  scripters: 0,
  workers: 0,
  mirrors: 0,
  people: 0,
  backupMs: 0,
  olderPrograms: 0,
  otherProgramMs: 0,
}

test('Q18: schema changes are atomic and report true outcomes under faults', () => {
  let [succeeded, refused] = [0, 0]
  for (let seed = 1; seed <= 3; seed++) {
    const { violation, faults } = runNodeSeed(seed, { params: MIGRATING })
    assert.equal(violation, null, `seed ${seed}`)
    succeeded += faults.migrationsSucceeded ?? 0
    refused += faults.migrationsRefused ?? 0
  }
  assert.ok(succeeded > 10 && refused > 10, `${succeeded} succeeded, ${refused} were refused`)
})

test('the injected bug is found: the backfill skips existing rows', (t) => {
  t.mock.method(TableRows.prototype, 'backfillIndex', () => {})
  let violation: string | null = null
  for (let seed = 1; seed <= 20; seed++) violation ??= runNodeSeed(seed, { params: MIGRATING }).violation
  assert.match(violation ?? 'no violation', /Rows break migration/)
})
