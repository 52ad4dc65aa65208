/** Tests of point-in-time recovery: where the replay ends for a target time, whatever follows in the archive. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { type Entry, EntryKind, encodeEntry } from '../../protocol/entry.ts'
import { encodeStamp } from '../../protocol/runs.ts'
import type { OfflineState } from './offline-state.ts'
import { PointInTimeRecovery } from './point-in-time-recovery.ts'
import type { EntryReplay } from './replay.ts'

/** Replays one entry with time 2000, after which the archive reports `code`. Returns the resulting error code. */
function runUntil(untilMs: number, code: string): string {
  const entry = encodeEntry(1, 1, 5, EntryKind.commands, [encodeStamp(2_000)])
  const answers: [Error | null, readonly Entry[]][] = [
    [null, [entry]],
    [codedError(code, 'nothing follows'), []],
  ]
  const log = new PointInTimeRecovery({
    state: { engine: { wallTime: { toWall: (ms: number) => ms } } } as unknown as OfflineState,
    archive: { next: (done) => done(...(answers.shift() as (typeof answers)[0])) },
    untilMs,
    timeMs: 1_000,
  })
  let answer = 'none'
  const replay = { advance: (_index: number, done: (error: null) => void): void => done(null) }
  log.run(replay as unknown as EntryReplay, (error) => {
    answer = errorCode(error)
  })
  assert.equal(log.timeMs, 2_000)
  return answer
}

test('the time of the last entry can be had, also where other log or a gap follows it', () => {
  for (const code of ['GAP', 'OTHER_LOG']) {
    assert.equal(runUntil(2_000, code), '')
    assert.equal(runUntil(Number.POSITIVE_INFINITY, code), '')
    assert.equal(runUntil(2_001, code), code)
  }
  assert.equal(runUntil(2_000, 'CORRUPT'), 'CORRUPT')
})
