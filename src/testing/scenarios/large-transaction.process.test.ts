/** Large transactions on a real cluster, with kills and backups in their phases. */
import { test } from 'node:test'
import { extendedTest, sized } from '../extended.ts'
import { largeTransactions, MAIN_FAULTS, type PhaseFault } from './large-transaction.ts'

const ROWS = sized(12_000, 300_000)
const FAULTS = sized<readonly PhaseFault[]>(
  [
    { kind: 'gateway', phase: 'staging' },
    { kind: 'backup', phase: 'merging' },
    { kind: 'leader', phase: 'merging' },
  ],
  MAIN_FAULTS,
)

test(`L6, L10, L11: a transaction of ${ROWS} rows is atomic through kills and backups`, async (t) => {
  t.diagnostic(JSON.stringify(await largeTransactions(ROWS, FAULTS)))
})

extendedTest(
  'L6, L11: it is atomic in backups before its commit, and if its gateway node is the leader',
  async (t) => {
    const faults: readonly PhaseFault[] = [
      { kind: 'backup', phase: 'changing rows' },
      { kind: 'backup', phase: 'staging' },
      { kind: 'leading gateway', phase: 'staging' },
      { kind: 'leading gateway', phase: 'merging' },
    ]
    t.diagnostic(JSON.stringify(await largeTransactions(30_000, faults)))
  },
)
