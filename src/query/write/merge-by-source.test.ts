/** MERGE with NOT MATCHED BY SOURCE while another transaction changes its targets (F13). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerLines } from '../../testing/postgres/scripts.ts'

test('F13: a target that stops joining is NOT MATCHED BY SOURCE, and its source NOT MATCHED', async () => {
  const first = new LocalSession()
  const { promise: isWaiting, resolve: onLockWait } = deferred()
  const second = new LocalSession(first.node, { processId: 2, onLockWait })
  await first.query('CREATE TABLE t (id int PRIMARY KEY, k int); INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)')
  await first.query('BEGIN; UPDATE t SET k = k + 10 WHERE id < 3; DELETE FROM t WHERE id = 3')
  const text = `MERGE INTO t USING (VALUES (1)) s (k) ON t.k = s.k WHEN MATCHED THEN UPDATE SET k = 0
    WHEN NOT MATCHED THEN INSERT VALUES (4, s.k) WHEN NOT MATCHED BY SOURCE THEN DELETE
    RETURNING merge_action(), id, old.k`
  const merged = second.query(text)
  await isWaiting
  await first.query('COMMIT')
  assert.deepEqual(answerLines(text, await merged).slice(1), [
    '--> DELETE | 1 | 11',
    '--> DELETE | 2 | 12',
    '--> INSERT | 4 | NULL',
  ])
})

function deferred(): { readonly promise: Promise<void>; readonly resolve: () => void } {
  let resolve = (): void => {}
  const promise = new Promise<void>((done) => {
    resolve = done
  })
  return { promise, resolve }
}
