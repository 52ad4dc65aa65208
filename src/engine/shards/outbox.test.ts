/** Tests of a shard's outbox and its delivery to the meta group. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { encodeHeader } from '../../sql/write-format/codec.ts'
import { encodeNotifications } from '../../sql/write-format/committed-notifications.ts'
import { ShardedEngines, send } from '../../testing/engine/sharded-engines.ts'
import { AUDIT_RANGE, encodeNote, occurrencesIn } from '../accounts/audit.ts'
import { internalCommands } from '../commands/command-table.ts'
import { decodeMessage } from '../topics/messages.ts'
import { messageRange } from '../topics/topic-keys.ts'
import { deliverCommand, emptyRecordCommand } from './commands.ts'
import { OUTBOX } from './numbered-log.ts'

const TOPIC = 'CREATE TOPIC events; ALTER TOPIC events ADD SOURCE notes ON INSERT'

async function withTopic() {
  const groups = new ShardedEngines()
  const { meta } = groups
  const shard = groups.shardOf('root')
  await groups.change(`CREATE USER TABLE notes (id BIGINT PRIMARY KEY); ${TOPIC}`)
  const insert = (...ids: number[]) => shard.as('root', `INSERT INTO notes VALUES (${ids.join('), (')})`)
  const messages = () => {
    const { oid } = must(meta.engine.tables.definitions.topic('default', 'events'), 'topic')
    const { from, to } = messageRange(oid, 0, 0, 100)
    return meta.store.range(from, to, 100).map(decodeMessage)
  }
  return { groups, meta, shard, insert, messages, keys: () => messages().map(({ key }) => Number(key)) }
}

test('M13: items arrive once and in order, however batches overlap, and a failed command adds none', async () => {
  const { meta, shard, insert, messages, keys } = await withTopic()
  insert(1, 2, 3)
  const writtenMs = shard.nowMs
  assert.equal(shard.run('INSERT INTO notes VALUES (4); INSERT INTO notes VALUES (1)').kind, 'failed')
  const { group, outbox } = shard.engine.sharding
  assert.equal(outbox.last, 3)
  const deliver = (...numbers: number[]): string =>
    send(
      meta,
      deliverCommand(
        group,
        numbers.map((number) => must(shard.store.get(OUTBOX.key(number)), 'item')),
      ),
    )
  meta.nowMs += 60_000
  assert.match(deliver(2, 3), /^-ERR earlier items/)
  for (const batch of [[1, 2], [1], [2, 3], [1, 2, 3]]) deliver(...batch)
  assert.deepEqual(keys(), [1, 2, 3])
  assert.equal(messages()[0]?.timestampMs, writtenMs)
})

test('M13: a message is discarded if its topic has been cleared or dropped', async () => {
  for (const text of ['CLEAR TOPIC events', `DROP TOPIC events; ${TOPIC}`]) {
    const { groups, insert, keys } = await withTopic()
    insert(1)
    await groups.change(text)
    insert(2)
    groups.relay()
    assert.deepEqual(keys(), [2])
  }
})

test('M13: a trim does nothing in a shard that lacks a record from before the delivery', async () => {
  const { groups, meta, shard, insert } = await withTopic()
  const stored = (): number[] => [1, 2].filter((number) => shard.store.get(OUTBOX.key(number)) !== null)
  insert(1)
  send(meta, emptyRecordCommand())
  groups.relay(['deliveries'])
  insert(2)
  const trim = must(groups.commandsOf('trims', shard)[0], 'trim')
  send(shard, trim)
  assert.deepEqual(stored(), [1, 2])
  groups.relay(['records'])
  for (const repeated of [trim, trim]) send(shard, repeated)
  assert.deepEqual(stored(), [2])
  groups.relay()
  assert.equal(shard.engine.sharding.outbox.bytes, 0)
})

test('M13: notifications and audit records appear only in the meta group', () => {
  const groups = new ShardedEngines()
  const { meta } = groups
  const shard = groups.shardOf('root')
  const heard: string[] = []
  for (const { engine } of [meta, shard]) {
    engine.onEffects(({ notified }) => {
      for (const { channel, payload } of notified.flatMap((one) => one.messages))
        heard.push(`${engine.sharding.group} ${channel} ${payload}`)
    })
  }
  const header = encodeHeader({ isKept: true, rowsFor: 0, nowMs: 0, user: 'root', owner: 'root' })
  for (const payload of ['a', 'b']) {
    const section = encodeNotifications({ scope: '', processId: 1, messages: [{ channel: 'jobs', payload }] })
    send(shard, { code: internalCommands.commit.code, args: [header, section] })
  }
  const note = encodeNote({ actor: 'root', action: 'a', subject: '', target: '', details: '', address: '' })
  send(shard, { code: internalCommands.writeRecord.code, args: [note] })
  const auditedMs = shard.nowMs
  meta.nowMs += 60_000
  send(meta, meta.engine.growthCommand(true))
  groups.relay()
  assert.deepEqual(heard, ['0 jobs a', '0 jobs b'])
  const times = [meta, shard].map(({ store }) =>
    store.range(AUDIT_RANGE.from, AUDIT_RANGE.to, 9).map(({ value }) => occurrencesIn(value).firstMs),
  )
  assert.deepEqual(times, [[auditedMs], []])
})
