/** Tests of the wait for shards as Redis and PostgreSQL clients see it. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open } from '../../embedded/index.ts'
import { openFixture, RawClient } from '../frontends/frontend-fixture.ts'
import { answerText, fieldsOf, WireClient } from '../postgres/wire-client.ts'

test('M9: Redis commands that change the catalog name a shard that is behind', async (t) => {
  const fixture = await openFixture()
  t.after(() => fixture.close())
  t.mock.method(fixture.executor, 'awaitShards', (_options: unknown, done: (behind: string) => void) =>
    done('shard 2'),
  )
  const client = await fixture.client()
  for (const line of [
    'ACL SETUSER ann',
    'ACL DELUSER nobody',
    'CONFIG SET notify-keyspace-events KEA',
    'KVORUM TOKENS ROTATE',
  ])
    assert.match(await client.replies(line), /^-ERR the change was committed.*: shard 2\r\n$/, line)
  assert.equal(await client.replies('CONFIG SET maxclients 100'), '+OK\r\n')
})

test('M9: a client that revokes its own account gets the answer, and then loses its connection', async (t) => {
  const node = await open({ shards: 2 })
  t.after(() => node.close())
  const portOf = (url: string): number => Number(new URL(url).port)
  await node.client.sql`CREATE USER bob WITH PASSWORD 'a long password' ROLE dba`
  const redis = await RawClient.open(portOf(node.urls.redis))
  t.after(() => redis.destroy())
  await redis.exchange(
    ['ACL SETUSER bob nopass', 'ACL SETUSER ann on nopass +@all ~*', 'AUTH ann x'],
    '+OK\r\n'.repeat(3),
  )
  redis.send('ACL DELUSER ann\r\nSET late 1\r\n')
  assert.match(await redis.rest(), /^:1\r\n(-|$)/)
  assert.equal(await node.client.get('late'), undefined)

  const postgres = await WireClient.open(
    { host: '127.0.0.1', port: portOf(node.urls.postgres) },
    { user: 'bob', database: 'kvorum' },
  )
  t.after(() => postgres.close())
  // As in PostgreSQL, it cannot drop itself.
  assert.equal(answerText(await postgres.query('DROP USER bob')), 'ERROR 55006')
  assert.match(answerText(await postgres.query('ALTER ROLE bob NOLOGIN')), /ALTER ROLE/)
  assert.equal(fieldsOf((await postgres.next())?.body ?? Buffer.alloc(0)).C, '57P01')
})
