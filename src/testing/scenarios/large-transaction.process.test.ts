/** Large transactions on a real cluster, with kills and backups in their phases. */
import { test } from 'node:test'
import { sized } from '../extended.ts'
import { ALL_PHASE_FAULTS, largeTransactions, type PhaseFault } from './large-transaction.ts'

const ROWS = sized(12_000, 300_000)
const FAULTS = sized<readonly PhaseFault[]>(
  [
    { kind: 'gateway', phase: 'staging' },
    { kind: 'backup', phase: 'merging' },
    { kind: 'leader', phase: 'merging' },
  ],
  ALL_PHASE_FAULTS,
)

test(`L6, L10, L11: a transaction of ${ROWS} rows is atomic through kills and backups`, async (t) => {
  t.diagnostic(JSON.stringify(await largeTransactions(ROWS, FAULTS)))
})
