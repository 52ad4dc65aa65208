/** Tests of M22: restores to another number of shards, from backups that catch work in progress. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, test } from 'node:test'
import { type ExecuteResult, ROOT } from '../../api/execute.ts'
import {
  type ChangedSince,
  changedSince,
  changedSinceArgs,
  decodeChangedSince,
} from '../../engine/tables/changed-since.ts'
import { must } from '../../lib/assert.ts'
import { groupOfOwner, keySlot, shardOfSlot } from '../../protocol/shards.ts'
import { readBackup } from '../../storage/backup/read-backup.ts'
import { type TakenBackup, takeBackup } from '../../storage/backup/take-backup.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { extendedTest } from '../../testing/extended.ts'
import { SimBackupDestination } from '../../testing/node-sim/backup-destination.ts'
import { addressOf, DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../../testing/node-sim/machine.ts'
import { openRemotely } from '../../testing/node-sim/remote-backup.ts'
import { type ProcessInterruption, runOn } from '../../testing/node-sim/restore-helpers.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { askSql, runSql } from '../../testing/node-sim/sql-client.ts'
import { orThrow } from '../../testing/or-throw.ts'
import { type RestoreOptions, type RestoreResult, restoreInto } from './restore.ts'

/** They are in at least three of four shards. */
const OWNERS = ['ann', 'bob', 'eve', 'joe', 'kim', 'max']
const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at)

/** A cluster of one node, which each restore replaces. */
class ReshardedCluster {
  readonly cluster: SmallCluster
  readonly destination: SimBackupDestination
  machine: Machine
  #restores = 0

  constructor(shards: number) {
    this.cluster = new SmallCluster({ names: ['n1'], params: { shards } })
    this.destination = new SimBackupDestination(this.cluster.network)
    this.machine = this.cluster.leader
    this.sql(`CREATE NAMESPACE app; CREATE SHARED TABLE app.shared (id INT PRIMARY KEY);
      CREATE USER TABLE app.own (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), n INT);
      CREATE STREAM TABLE app.events (n INT) WITH (TTL_SECONDS = 3600);
      CREATE TOPIC app.changes; ALTER TOPIC app.changes ADD SOURCE app.own ON INSERT`)
    this.sql('INSERT INTO app.shared VALUES (1), (2)')
    for (const name of OWNERS) {
      this.sql(`CREATE USER ${name} WITH PASSWORD 'a long password' ROLE user`)
      this.as(name, `INSERT INTO app.own (n) VALUES ${numbers(20).map((n) => `(${n})`)}`)
      this.as(name, 'DELETE FROM app.own WHERE n = 3')
      this.as(name, 'INSERT INTO app.events VALUES (1), (2)')
    }
  }

  get node(): NonNullable<Machine['node']> {
    return must(this.machine.node, 'node')
  }

  sql(text: string): unknown[][] {
    return runSql(this.cluster, this.machine, text) as unknown[][]
  }

  as(owner: string, text: string): unknown[][] {
    return this.sql(`EXECUTE AS USER '${owner}' (${text})`)
  }

  inShard(shard: number, ...words: string[]): string {
    return this.cluster.run(this.machine, words, { session: this.node.openSession(shard), principal: ROOT })
  }

  /** Runs a command in the shard of its Redis Cluster key. */
  onKey(key: string, ...words: string[]): string {
    return this.inShard(shardOfSlot(keySlot(Buffer.from(key)), this.node.shardCount), ...words)
  }

  rows(): unknown[] {
    const own = ['SELECT id, n, _seq FROM app.own ORDER BY id', 'SELECT n, _seq FROM app.events ORDER BY n']
    return [
      this.sql('SELECT id, _seq FROM app.shared'),
      OWNERS.map((name) => own.map((it) => this.as(name, it))),
    ]
  }

  changesOf(owner: string, afterSeq: number): ChangedSince {
    const { id } = must(this.node.engine.tables.definitions.table('app', 'own'), 'table')
    const command = { spec: changedSince, database: 0, args: changedSinceArgs(id, owner, afterSeq) }
    const session = this.node.openSession(groupOfOwner(owner, this.node.shardCount))
    const { reply } = this.cluster.ask<ExecuteResult>(this.machine, (node, answer) =>
      node.execute(command, { ...optionsOf(this.machine, node), session }, answer),
    )
    return must(decodeChangedSince(reply), 'changes')
  }

  /** The number of stored rows in a range, in all shards together. */
  stored(from: string, to: string | null): number {
    const read = (group: number): Row[] =>
      this.cluster.ask<Row[]>(this.machine, ({ stores }, answer) =>
        stores[group]?.fetchRange(from, to, 100_000, orThrow(answer)),
      )
    return numbers(this.node.shardCount).flatMap((at) => read(at + 1)).length
  }

  take(): string {
    const { world } = this.cluster
    const { seams, target } = this.destination.enter()
    const source = world.wait<BackupSource>(
      (done) => openRemotely(this.machine, seams.process, done),
      'source',
    )
    const { id } = world.wait<TakenBackup>(
      (done) => takeBackup({ source, target, clock: seams.clock }, done),
      'id',
    )
    source.release()
    return id
  }

  replaceMachine(): void {
    this.machine.kill()
    this.machine = this.cluster.machine(`new${++this.#restores}`, [])
    this.cluster.machines.splice(0, 1, this.machine)
  }

  /** The memtables are so small that every restore flushes many times. */
  restore(
    id: string,
    more: Partial<RestoreOptions>,
    end: ProcessInterruption | null = null,
  ): RestoreResult | null {
    const { name } = this.machine
    const options = {
      nodes: [{ name, folder: DATA_DIRECTORY, peerAddress: addressOf(name) }],
      entries: null,
      untilMs: Number.POSITIVE_INFINITY,
      collectionShape: SMALL_COLLECTIONS,
      storeSizes: { memtableBytes: 16 * 1024, blockCacheBytes: 4_096 },
    }
    return runOn<RestoreResult>(
      this.machine,
      (seams, done) =>
        readBackup(this.destination.targetOf(seams), id, (error, backup) => {
          assert.ifError(error)
          restoreInto({ ...options, backup, seams, ...more }, done)
        }),
      end,
    )
  }

  reshard(shards: number, id = this.take()): RestoreResult {
    this.replaceMachine()
    const result = must(this.restore(id, { shards }), 'result')
    this.cluster.startAll()
    assert.equal(this.node.shardCount, shards)
    return result
  }
}

describe('M22: an unsharded cluster that is restored to two shards, and then to six', () => {
  const it = new ReshardedCluster(0)
  const messages = (): number => it.sql('CONSUME FROM app.changes FROM EARLIEST LIMIT 10000').length

  for (const shards of [2, 6]) {
    test(`keeps its rows with ${shards} shards, and repeats no id or _seq`, () => {
      it.cluster.run(it.machine, ['set', 'plain', 'kept'])
      const [rows, published, id] = [it.rows(), messages(), it.take()]
      const draw = (n: number): number[][] =>
        OWNERS.map((name) => {
          it.as(name, `INSERT INTO app.own (n) VALUES (${n})`)
          return it.as(name, `SELECT id, _seq FROM app.own WHERE n = ${n}`).flat().map(Number)
        })
      const lost = draw(100)
      const result = it.reshard(shards, id)
      assert.deepEqual([it.rows(), messages(), it.sql('CHECK DATABASE')], [rows, published, []])
      assert.deepEqual([result.keys, result.rows], [1, it.destination.headOf(id).rows])
      assert.equal(it.cluster.run(it.machine, ['get', 'plain']), '$4\r\nkept\r\n')
      assert.deepEqual(
        [it.onKey('plain', 'exists', 'plain'), it.onKey('plain', 'dbsize')],
        [':0\r\n', ':0\r\n'],
      )
      const drawn = draw(100 + shards)
      assert.ok(Math.min(...drawn.flat()) > Math.max(...lost.flat()))
      assert.equal(new Set(drawn.map(([one]) => one)).size, OWNERS.length)
      assert.equal(messages(), published + OWNERS.length)
      // Q14: a subscriber of the old cluster must start over, and one of the new cluster can resume.
      for (const name of OWNERS) {
        const { floorSeq } = it.changesOf(name, 0)
        assert.ok(floorSeq >= Math.max(...lost.map(([, seq]) => Number(seq))))
        assert.equal(it.changesOf(name, floorSeq).rows.length, 1)
      }
    })
  }

  test('has no secrets in its shards, follows catalog changes, and deletes the rows of dropped tables', () => {
    const verifiers = it.node.stores.map((store) =>
      it.cluster.ask<number>(it.machine, (_node, answer) =>
        store.fetchRange(
          '\0\0\0\0\x07ann',
          null,
          1,
          orThrow(([row]) => answer(row?.value.length ?? 0)),
        ),
      ),
    )
    assert.ok(verifiers.slice(1).every((size) => size > 0 && size < Number(verifiers[0])))
    it.sql('DROP TOPIC app.changes; DROP TABLE app.own; DROP TABLE app.events')
    assert.equal(it.stored('\0\0\0\x01', null), 0)
  })
})

extendedTest('M22: Redis Cluster keys of every type follow their slots, with their TTLs and groups', () => {
  const it = new ReshardedCluster(2)
  const members = numbers(60).map((n) => `member ${n}`.padEnd(40, '.'))
  const tags = numbers(8).map((n) => `{${n}}`)
  for (const shard of [1, 2]) {
    it.inShard(shard, 'flushall')
    it.inShard(shard, 'script|load', 'return 7')
    it.inShard(
      shard,
      'function|load',
      "#!lua name=lib\nredis.register_function('f', function() return 8 end)",
    )
  }
  for (const tag of tags) {
    const run = (name: string, key: string, ...args: string[]): void =>
      assert.doesNotMatch(it.onKey(tag, name, tag + key, ...args), /^-/)
    run('set', 'string', tag, 'px', '15000')
    run('hset', 'hash', ...members.flatMap((name) => [name, name.repeat(10)]))
    run('hpexpire', 'hash', '15000', 'fields', '2', ...members.slice(0, 2))
    run('zadd', 'zset', ...members.flatMap((name, n) => [`${n}`, name]))
    for (const key of ['set', 'gone']) run('sadd', key, ...members)
    run('rpush', 'list', ...members)
    for (const name of members) run('xadd', 'stream', '*', 'f', name)
    run('xgroup|create', 'stream', 'g', '0')
    it.onKey(tag, 'xreadgroup', 'group', 'g', 'c', 'streams', `${tag}stream`, '>')
    run('del', 'gone')
  }
  const keys = tags.flatMap((tag) =>
    ['string', 'hash', 'zset', 'set', 'list', 'stream'].map((key) => tag + key),
  )
  const read = (): string[] =>
    keys.flatMap((key) => ['dump', 'pexpiretime'].map((name) => it.onKey(key, name, key)))
  const before = read()
  assert.equal(it.reshard(4).keys, keys.length)
  assert.deepEqual(read(), before)
  const counts = (): number[] =>
    (['keys', 'expires'] as const).map((name) =>
      it.node.engines.flatMap((engine) => engine.keyspace()).reduce((sum, one) => sum + one[name], 0),
    )
  assert.deepEqual(counts(), [keys.length, tags.length])
  for (const shard of [1, 2, 3, 4]) {
    assert.equal(it.inShard(shard, 'fcall', 'f', '0'), ':8\r\n')
    assert.equal(it.inShard(shard, 'evalsha', sha1Of('return 7'), '0'), ':7\r\n')
  }
  it.cluster.pass(16_000)
  assert.deepEqual(counts(), [keys.length - tags.length, 0])
  for (const tag of tags) assert.equal(it.onKey(tag, 'hlen', `${tag}hash`), ':58\r\n')
  for (const key of keys) it.onKey(key, 'del', key)
  it.cluster.pass(5_000)
  // Nothing was copied to a shard in which no key refers to it.
  assert.deepEqual([it.stored('\x80', null), it.stored('\0\0\0\0\x40', '\0\0\0\0\x42')], [0, 0])
})

for (const old of [0, 2]) {
  test(`M22: an index build, a purge and undelivered messages of ${old} shards are completed`, (t) => {
    const it = new ReshardedCluster(old)
    const { groups } = it.node
    // The jobs of these groups never get their rows, and the relays cannot read their outboxes.
    for (const group of old === 0 ? groups.all : groups.shards) t.mock.method(group, 'readRange', () => {})
    for (const name of OWNERS) it.as(name, 'INSERT INTO app.own (n) VALUES (50)')
    it.sql('DROP USER max PURGE')
    askSql(it.machine, 'CREATE UNIQUE INDEX by_n ON app.own (n)', () => {})
    it.cluster.pass(2_000)
    const isPending = (): boolean => it.node.engine.tables.definitions.tables.some(({ pending }) => pending)
    const hasMax = (): boolean => it.sql("SELECT 1 FROM system.users WHERE user_id = 'max'").length > 0
    assert.ok(isPending() && hasMax())
    for (const { state } of groups.shards)
      assert.ok(state.sharding.outbox.last > it.node.engine.sharding.reportOf(state.sharding.group).delivered)
    it.reshard(4)
    it.cluster.until('the index', () => !isPending())
    it.cluster.pass(5_000)
    assert.ok(!hasMax())
    assert.deepEqual(it.sql('CHECK DATABASE'), [])
    assert.equal(it.sql('CONSUME FROM app.changes FROM EARLIEST LIMIT 10000').length, 21 * OWNERS.length)
    for (const name of OWNERS.slice(0, -1))
      assert.throws(() => it.as(name, 'INSERT INTO app.own (n) VALUES (7)'), /Unique constraint violation/)
    const { id } = must(it.node.engine.tables.definitions.table('app', 'own'), 'table')
    assert.deepEqual(
      it.node.engines.map(({ tables }) => tables.rowsOf(id)),
      numbers(5).map(
        (group) => 20 * OWNERS.slice(0, -1).filter((name) => groupOfOwner(name, 4) === group).length,
      ),
    )
  })
}

describe('M22: a restore to more shards', () => {
  const it = new ReshardedCluster(2)
  const [rows, id] = [it.rows(), it.take()]

  test('refuses a number that is no multiple before it writes anything', () => {
    it.replaceMachine()
    const onProgress = (): void => assert.fail('it has begun')
    for (const shards of [1, 3])
      assert.throws(
        () => it.restore(id, { shards, onProgress }),
        /the backup has 2, and the number must be a multiple/,
      )
  })

  test('starts over after a power loss at any stage', () => {
    for (let events = 50, isFinished = false; !isFinished; events += 250) {
      it.replaceMachine()
      it.restore(id, { shards: 4 }, { events, end: 'crash' })
      const { disk } = it.machine.sim
      isFinished = disk.peek(`${DATA_DIRECTORY}/IDENTITY`)?.includes('unfinished') === false
      if (!isFinished) it.restore(id, { shards: 4 })
      assert.ok(!disk.folders.paths().some((path) => path.includes('old-groups')))
      it.cluster.startAll()
      assert.deepEqual(it.rows(), rows)
    }
  })

  test('fails for a kind of storage key without a rule, and leaves nothing', () => {
    const other = new ReshardedCluster(0)
    other.node.stores[0]?.put('\0\0\0\0\x77new', Buffer.from('x'))
    other.sql('INSERT INTO app.shared VALUES (3)')
    const unknown = other.take()
    other.replaceMachine()
    assert.throws(
      () => other.restore(unknown, { shards: 2 }),
      /no rule assigns the storage key 00000000776e6577/,
    )
    assert.deepEqual(other.machine.sim.disk.folders.paths(), [])
  })
})

function sha1Of(text: string): string {
  return createHash('sha1').update(text).digest('hex')
}
