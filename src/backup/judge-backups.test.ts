/** Tests of the judgement of backups, for states that take too long to cause on real nodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type BackupReport, type BackupWork, judgeBackups, NO_REPORT } from './judge-backups.ts'

const [MINUTE, HOUR, DAY, NOW] = [60_000, 3_600_000, 86_400_000, 1e12]
const WORK: BackupWork = {
  ...{ ledMs: DAY, newestMs: NOW - MINUTE, archivedMs: NOW - MINUTE, silentMs: 0, damaged: 0, surplus: 0 },
  ...{ hasGap: false, isRunning: false, backupError: null, archiveError: null },
}

interface Facts {
  readonly work?: Partial<BackupWork>
  readonly leader?: Partial<BackupReport>
  readonly follower?: Partial<BackupReport>
  readonly isFresh?: boolean
  readonly lastMs?: number
  readonly retentionError?: string
}

/** The kinds of the problems, or else the state. */
function judged(facts: Facts): string {
  const { work, leader, follower, isFresh = true, lastMs = NOW - MINUTE, retentionError = null } = facts
  const report = { ...NO_REPORT, everyMs: HOUR, hasArchive: true }
  const nodes = [
    { name: 'n1', isLeader: true, report: { ...report, work: { ...WORK, ...work }, ...leader } },
    { name: 'n2', isLeader: false, report: { ...report, ...follower } },
  ].map((node) => ({ ...node, isVoter: true, isFresh }))
  const history = { lastMs, retention: { atMs: lastMs, error: retentionError } }
  const { state, problems } = judgeBackups({ nodes, history, nowMs: NOW, toWall: (ms) => ms })
  return problems.map(({ kind }) => kind).join() || state
}

test('backups are healthy only if that is known', () => {
  const none = { leader: NO_REPORT, follower: NO_REPORT }
  const cases: readonly (readonly [string, Facts])[] = [
    ['healthy', {}],
    ['unknown', { isFresh: false }],
    // A leader of an older release takes backups without reporting them, and its successor has yet to list them.
    ['unknown', { isFresh: false, lastMs: NOW - 3 * HOUR }],
    ['unknown', { isFresh: false, retentionError: 'refused' }],
    ['unknown', { work: { newestMs: null, ledMs: 1_000 }, lastMs: NOW - 3 * HOUR }],
    ['overdue', { work: { newestMs: null }, lastMs: NOW - 3 * HOUR }],
    ['stopped,overdue', { leader: NO_REPORT, lastMs: NOW - 3 * HOUR }],
    ['retention', { retentionError: 'refused' }],
    ['unknown', { work: { newestMs: null } }],
    ['unknown', { work: { silentMs: 11_000 } }],
    ['unknown', { work: { newestMs: 0, ledMs: HOUR } }],
    ['overdue', { work: { newestMs: 0 } }],
    ['overdue', { work: { newestMs: NOW - 8_000_000 } }],
    ['archive behind', { work: { archivedMs: NOW - 700_000 } }],
    ['archive behind', { work: { archivedMs: 0 } }],
    ['unknown', { work: { archivedMs: 0, ledMs: 1_000 } }],
    ['archive behind', { work: { hasGap: true } }],
    ['backup,archive,damaged', { work: { backupError: '', archiveError: '', damaged: 1 } }],
    ['stopped', { leader: NO_REPORT }],
    ['stopped', { leader: { hasArchive: false } }],
    ['unconfigured', { follower: NO_REPORT }],
    ['unconfigured', { follower: { hasArchive: false } }],
    ['stopped', none],
    ['off', { ...none, lastMs: NOW - 8 * DAY }],
    ['off', { ...none, lastMs: 0 }],
  ]
  for (const [expected, facts] of cases) assert.equal(judged(facts), expected, JSON.stringify(facts))
})
