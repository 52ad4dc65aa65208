/** Tests of the limits of the catalog log and the outbox. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { encodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { limits } from '../../protocol/limits.ts'
import { ShardedEngines, send } from '../../testing/engine/sharded-engines.ts'
import { accountKey, revisionIn } from '../accounts/account.ts'
import { internalCommands } from '../commands/command-table.ts'
import { publish } from '../effects/publish.ts'

test('M7: the size limit admits only administrators while a shard lags, and then deletes records', async () => {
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
})

test('M13: a full outbox refuses only the commands that add to it, until it is delivered and trimmed', async () => {
  const groups = new ShardedEngines()
  const shard = groups.shardOf('root')
  await groups.change('CREATE USER TABLE notes (id BIGINT PRIMARY KEY)')
  const message = { code: publish.code, args: [Buffer.from('news'), Buffer.alloc(limits.outboxBytes / 8)] }
  for (let sent = 0; sent < 8; sent++) assert.equal(send(shard, message), ':0\r\n')
  assert.match(send(shard, message), /^-TRYAGAIN .*undelivered messages/)
  assert.equal(shard.as('root', 'INSERT INTO notes VALUES (1)'), 1)
  groups.relay()
  assert.equal(groups.meta.log.filter(({ code }) => code === internalCommands.deliverItems.code).length, 8)
  assert.equal(send(shard, message), ':0\r\n')
})
