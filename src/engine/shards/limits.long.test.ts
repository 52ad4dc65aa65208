/** Tests of the limits of the catalog log and the outbox. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { encodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { limits } from '../../protocol/limits.ts'
import { ShardedEngines, send } from '../../testing/engine/sharded-engines.ts'
import { extendedTest } from '../../testing/extended.ts'
import { accountKey, revisionIn } from '../accounts/account.ts'
import { internalCommands } from '../commands/command-table.ts'

extendedTest(
  'M7: the size limit admits only administrators while a shard lags, and then deletes records',
  async () => {
    const groups = new ShardedEngines()
    const { meta } = groups
    const { sharding } = meta.engine
    for (const role of ['user', 'dba'])
      await groups.change(`CREATE USER a_${role} WITH PASSWORD 'a long password' ROLE ${role}`)
    const setAs = (account: string): string => {
      const revision = revisionIn(must(meta.store.get(accountKey(account)), 'account'))
      const args = [Buffer.from('set-max-intset-entries'), Buffer.from('7')]
      return send(
        meta,
        { code: internalCommands.settings.code, args },
        encodeAuthStamp({ account, revision, note: Buffer.alloc(0) }),
      )
    }
    const comment = 'c'.repeat(0.3 * limits.sqlSchemaBytes)
    const table = meta.create('CREATE TABLE t (id INT PRIMARY KEY)')
    while (sharding.head.bytes <= limits.catalogLogBytes) meta.replace(table.id, { ...table, comment })
    groups.relay(undefined, groups.shards.slice(0, 1))
    assert.match(setAs('a_user'), /^-TRYAGAIN .*shard 2 lacks/)
    assert.equal(meta.engine.setting('set-max-intset-entries'), null)
    assert.equal(setAs('a_dba'), '+OK\r\n')
    groups.relay()
    assert.equal(setAs('a_user'), '+OK\r\n')
    groups.runCatalogJobs()
    assert.equal(Math.round((sharding.head.bytes - sharding.deleted.bytes) / comment.length), 6)
  },
)

test('M13: a full outbox refuses large commands first, and none that add nothing to it', async (t) => {
  const { outboxBytes, outboxBytesMax, relayBatchBytes } = limits
  Object.assign(limits, { outboxBytes: 2 ** 21, outboxBytesMax: 2 ** 22, relayBatchBytes: 2 ** 16 })
  t.after(() => Object.assign(limits, { outboxBytes, outboxBytesMax, relayBatchBytes }))
  const groups = new ShardedEngines()
  const shard = groups.shardOf('root')
  await groups.change(`CREATE USER TABLE notes (id INT PRIMARY KEY, body TEXT); CREATE TOPIC events;
    ALTER TOPIC events ADD SOURCE notes ON UPDATE WITH (payload = 'full')`)
  const update = (bytes: number): number => shard.as('root', `UPDATE notes SET body = REPEAT('x', ${bytes})`)
  const fill = (bytes: number, untilBytes: number): void => {
    for (let at = 0; shard.engine.sharding.outbox.bytes <= untilBytes; at++) update(bytes + (at % 2))
    assert.throws(() => update(bytes + 2), /undelivered messages/)
  }
  const large = limits.outboxBytes / 16
  shard.as('root', 'INSERT INTO notes (id) VALUES (1)')
  fill(large, limits.outboxBytes)
  fill(limits.outboxSmallBytes - 1_000, limits.outboxBytesMax)
  assert.equal(shard.as('root', 'INSERT INTO notes (id) VALUES (2)'), 1)
  groups.relay()
  assert.ok(groups.meta.log.every(({ args }) => args.every(({ length }) => length < 2 * large)))
  assert.equal(update(large), 2)
})
