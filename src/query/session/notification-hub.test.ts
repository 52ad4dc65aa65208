/** Which listeners a notification reaches. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'

test('both names of the default database have the same channels, and another database has its own', async () => {
  const first = new LocalSession(undefined, { database: 'kvorum' })
  await runAll(first, 'CREATE DATABASE other')
  const sessions = [
    first,
    ...['postgres', 'other'].map((database) => new LocalSession(first.node, { database })),
  ]
  for (const session of sessions) await runAll(session, 'LISTEN news')
  for (const session of sessions) await runAll(session, "SELECT pg_notify('news', current_database())")
  const heard = []
  for (const session of sessions) {
    const connection = await session.connection()
    heard.push([1, 2, 3].flatMap(() => connection.takeNotification()?.payload ?? []).join())
  }
  assert.deepEqual(heard, ['kvorum,postgres', 'kvorum,postgres', 'other'])
})
