/** Tests of the catalog log, from the commands that store records to the shards that apply them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { encodeDraws } from '../../sql/write-format/draw-request.ts'
import { lock } from '../../testing/engine/locking-engine.ts'
import { catalogOf, ShardedEngines, send } from '../../testing/engine/sharded-engines.ts'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { accountKey, decodeAccount } from '../accounts/account.ts'
import { tokenKeyChange } from '../accounts/commands.ts'
import { commandTable, internalCommands } from '../commands/command-table.ts'
import { KvEngine } from '../engine.ts'
import { Databases } from '../keyspace/databases.ts'
import { objectLock } from '../locks/lock-request.ts'
import { RESERVED_IDS } from '../write-plans/reserve-ids.ts'
import { recordKey } from './catalog-log.ts'
import { deleteRecordsCommand, emptyRecordCommand } from './commands.ts'
import { decodeItem } from './numbered-log.ts'

const NOTES = 'CREATE USER TABLE notes (id BIGINT PRIMARY KEY, body TEXT)'
const CROSS_GROUP = /needs data of another Raft group/

function run(group: SqlEngine, name: keyof typeof internalCommands, ...args: (string | Buffer)[]): string {
  return send(group, { code: internalCommands[name].code, args: args.map((arg) => Buffer.from(arg)) })
}

function tableOf({ engine }: SqlEngine, name: string) {
  return must(engine.tables.definitions.table('default', name), name)
}

test('M7: each change of the catalog stores one record, after which the shards have the same catalog', async () => {
  const groups = new ShardedEngines()
  const { meta, shards } = groups
  for (const text of [
    NOTES,
    'CREATE NAMESPACE app',
    'CREATE TOPIC app.events',
    'ALTER TABLE notes RENAME TO memos',
    'TRUNCATE memos',
    'DROP NAMESPACE app CASCADE',
  ]) {
    const { version } = meta.engine.sharding
    await groups.change(text)
    assert.equal(meta.engine.sharding.reportedByAll.version, version + 1, text)
    for (const shard of shards) assert.deepEqual(catalogOf(shard), catalogOf(meta), text)
  }
  run(meta, 'settings', 'set-max-intset-entries', '7')
  groups.relay()
  for (const { engine, store } of [meta, ...shards]) {
    const restarted = new KvEngine(store)
    restarted.load(engine.save())
    assert.equal(restarted.setting('set-max-intset-entries'), '7')
    assert.deepEqual(restarted.tables.definitions.usage, engine.tables.definitions.usage)
    for (const field of ['group', 'count', 'head', 'reports'] as const)
      assert.deepEqual(restarted.sharding[field], engine.sharding[field])
  }
})

test('M7: records hold no secrets, and logins, id reservations and rows store none', async () => {
  const groups = new ShardedEngines()
  const { meta } = groups
  const { sharding } = meta.engine
  await groups.change(
    "CREATE USER ann WITH PASSWORD 'a long password' ROLE user; CREATE TABLE t (id INT PRIMARY KEY)",
  )
  const secret = Buffer.alloc(32, 'k')
  run(meta, 'changeTokenKeys', ...tokenKeyChange(0, secret, true))
  assert.equal(sharding.version, 4)
  run(meta, 'countLogin', 'ann', '1')
  run(meta, 'reserveSchemaIds', '5', '5')
  run(meta, 'reserveIds')
  meta.as('', 'INSERT INTO t VALUES (1)')
  assert.equal(sharding.version, 4)
  const annIn = ({ store }: SqlEngine) => decodeAccount('ann', must(store.get(accountKey('ann')), 'account'))
  assert.equal(annIn(groups.shardOf('ann')).revision, annIn(meta).revision)
  const records = Buffer.concat([2, 3, 4].map((number) => must(meta.store.get(recordKey(number)), 'record')))
  for (const hidden of [secret, must(annIn(meta).verifiers[0], 'verifier').storedKey])
    assert.ok(!records.includes(hidden))
})

test('M7: a digest depends on the entry of its record, and on all earlier records', () => {
  const digestAfter = (term: number, index: number): string => {
    const { meta } = new ShardedEngines(1)
    meta.engine.setEntry(term, index)
    assert.equal(send(meta, emptyRecordCommand()), ':2\r\n')
    meta.engine.setEntry(9, 9)
    send(meta, emptyRecordCommand())
    return meta.engine.sharding.head.digest.toString('hex')
  }
  assert.equal(new Set([digestAfter(1, 5), digestAfter(1, 5), digestAfter(2, 5), digestAfter(1, 6)]).size, 3)
})

test('M7: a record applies only at the version before it, and an outdated report does nothing', async () => {
  const groups = new ShardedEngines()
  const shard = groups.shardOf('root')
  await groups.gateway.rows(`${NOTES}; DROP TABLE notes`)
  const records = groups.commandsOf('records', shard)
  assert.deepEqual(
    records.map(({ args }) => decodeItem(args[0] as Buffer).number),
    [2, 3],
  )
  const versionAfter = (at: number): number => {
    send(shard, must(records[at], 'record'))
    return shard.engine.sharding.version
  }
  assert.deepEqual([1, 0].map(versionAfter), [1, 2])
  const [outdated] = groups.commandsOf('status', shard)
  assert.deepEqual([1, 0].map(versionAfter), [3, 3])
  groups.relay()
  send(groups.meta, must(outdated, 'report'))
  assert.equal(groups.meta.engine.sharding.reportedByAll.version, 3)
})

test('M7: records are deleted when they are a day old and every shard has reported them', () => {
  const groups = new ShardedEngines()
  const { meta } = groups
  const kept = (): number[] => {
    groups.runCatalogJobs()
    return [1, 2, 3].filter((number) => meta.store.get(recordKey(number)) !== null)
  }
  send(meta, emptyRecordCommand())
  groups.relay(undefined, groups.shards.slice(1))
  assert.deepEqual(kept(), [1, 2])
  meta.nowMs += limits.catalogLogMs
  send(meta, emptyRecordCommand())
  send(meta, deleteRecordsCommand(3))
  assert.deepEqual(kept(), [2, 3])
  groups.relay()
  assert.deepEqual(kept(), [3])
})

test('M8: a record ignores full disks and locks, and ends the holders of the tables that it changes', async () => {
  const groups = new ShardedEngines()
  const shard = groups.shardOf('root')
  await groups.change(`${NOTES}; CREATE USER TABLE others (id BIGINT PRIMARY KEY)`)
  for (const [at, name] of ['notes', 'notes', 'others'].entries()) {
    const { spec, args } = lock(at + 1, [objectLock(must(tableOf(shard, name).oid, 'OID'), 'exclusive')])
    send(shard, { code: spec.code, args })
  }
  send(shard, shard.engine.growthCommand(true))
  await groups.change('ALTER TABLE notes ADD COLUMN rank INT')
  assert.equal(tableOf(shard, 'notes').version, 2)
  assert.deepEqual(
    shard.engine.locks.holders().map(({ number }) => number),
    [3],
  )
})

test('M8: a shard computes floors from its own `_seq`, and drops the rows of a truncated table', async () => {
  const groups = new ShardedEngines()
  const shard = groups.shardOf('root')
  await groups.change(NOTES)
  const { size } = shard.store
  shard.nowMs += 60_000
  shard.as('root', "INSERT INTO notes VALUES (1, 'a'), (2, 'b')")
  const { lastSeq } = shard.engine.tables
  await groups.change('ALTER TABLE notes ADD COLUMN rank INT')
  const { id, floorSeq } = tableOf(shard, 'notes')
  assert.ok(floorSeq > lastSeq)
  assert.equal(floorSeq, shard.engine.tables.lastSeq)
  assert.equal(shard.engine.tables.definitions.versionsOf(id).length, 2)
  await groups.change('TRUNCATE notes')
  assert.ok(tableOf(shard, 'notes').floorSeq > floorSeq)
  assert.equal(shard.store.size, size)
})

test("M2: apply refuses another group's rows, and a shard refuses to change the catalog", async () => {
  const groups = new ShardedEngines()
  const home = groups.shardOf('root')
  await groups.change(`${NOTES}; CREATE TABLE plans (id BIGINT PRIMARY KEY)`)
  for (const group of [groups.meta, ...groups.shards]) {
    for (const [table, own] of [
      ['notes', home],
      ['plans', groups.meta],
    ] as const) {
      const insert = (): number => group.as('root', `INSERT INTO ${table} (id) VALUES (1)`)
      if (group === own) assert.equal(insert(), 1)
      else assert.throws(insert, CROSS_GROUP)
    }
  }
  assert.throws(() => home.create('CREATE TABLE own (id INT PRIMARY KEY)'), CROSS_GROUP)
  assert.match(run(home, 'settings', 'set-max-intset-entries', '7'), CROSS_GROUP)
  assert.equal(home.engine.setting('set-max-intset-entries'), null)
  assert.deepEqual(catalogOf(home), catalogOf(groups.meta))
})

test('M2: a shard refuses to draw from a sequence', async () => {
  const groups = new ShardedEngines()
  const home = groups.shardOf('root')
  await groups.change(NOTES)
  const numbering = "CREATE SEQUENCE numbers; ALTER TABLE notes ALTER id SET DEFAULT nextval('numbers')"
  assert.ifError((await groups.gateway.answer(numbering, [], {}, { dialect: 'postgres' })).error)
  groups.relay()
  assert.equal(home.as('root', 'INSERT INTO notes (id) VALUES (7)'), 1)
  assert.equal(home.run("INSERT INTO notes (body) VALUES ('a')").kind, 'failed')
  assert.match(run(home, 'draw', encodeDraws([])), /sequences are in group 0/)
  assert.doesNotMatch(run(groups.meta, 'draw', encodeDraws([])), /^-/)
})

test('M8: the ids of the meta group end below 2^31, where those of a shard begin', (t) => {
  const groups = new ShardedEngines()
  const shard = groups.shardOf('root')
  const command = (name: string, ...args: string[]): string =>
    send(shard, { code: must(commandTable.get(name), name).code, args: args.map((arg) => Buffer.from(arg)) })
  command('set', 'key', 'value')
  command('flushdb')
  assert.equal(shard.engine.physicalDatabase(0), 2 ** 31)
  t.mock.method(Databases.prototype, 'takeId', () => 2 ** 31 - 10)
  assert.doesNotMatch(run(groups.meta, 'reserveSchemaIds', '1', '9'), /^-/)
  assert.match(run(groups.meta, 'reserveSchemaIds', '1', '11'), /^-/)
  assert.doesNotMatch(run(new SqlEngine(), 'reserveSchemaIds', '1', '11'), /^-/)
})

test('M16: each group issues the ids of its own residue, also after a reserved block', () => {
  const { meta, shards } = new ShardedEngines(4)
  for (const [number, group] of [meta, ...shards].entries()) {
    const reserve = (): number => Number.parseInt(run(group, 'reserveIds').slice('*2\r\n:'.length), 10)
    const first = reserve()
    assert.equal(first % 5, number)
    assert.equal(reserve(), first + 5 * RESERVED_IDS)
  }
})
