/** Tests of M20 and M21: backups of a cluster with shards under load, and the clusters that are restored from them. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { must } from '../lib/assert.ts'
import { type RestoreOptions, type RestoreResult, restoreInto } from '../node/restore/restore.ts'
import { groupOfOwner } from '../protocol/shards.ts'
import { isLogTail } from '../storage/backup/names.ts'
import { readBackup } from '../storage/backup/read-backup.ts'
import { applyRetention } from '../storage/backup/retention.ts'
import { type TakenBackup, takeBackup } from '../storage/backup/take-backup.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import { type BackupVerification, verifyBackups } from '../storage/backup/verify-backups.ts'
import { extendedTest, sized } from '../testing/extended.ts'
import { SimBackupDestination } from '../testing/node-sim/backup-destination.ts'
import { BackupScheduleFixture, LITTLE_LOG } from '../testing/node-sim/backup-schedule-fixture.ts'
import {
  addressOf,
  DATA_DIRECTORY,
  LOW_SPACE_BYTES,
  type Machine,
  SMALL_COLLECTIONS,
} from '../testing/node-sim/machine.ts'
import { openRemotely } from '../testing/node-sim/remote-backup.ts'
import { type ProcessInterruption, runOn } from '../testing/node-sim/restore-helpers.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { askSql, runSql } from '../testing/node-sim/sql-client.ts'

const SHARDS = 2
const WRITERS = 9
/** One account of each shard. */
const OWNERS = [1, 2].map((shard) =>
  must(
    ['ann', 'bob', 'eve', 'joe', 'kim', 'max'].find((name) => groupOfOwner(name, SHARDS) === shard),
    'owner',
  ),
)

/** The statement for the table of one group, which is written as `$table`. */
function inGroup(group: number, text: string): string {
  if (group === 0) return text.replace('$table', 'app.shared')
  return `EXECUTE AS USER '${OWNERS[group - 1]}' (${text.replace('$table', 'app.own')})`
}

class BackedUpCluster {
  readonly cluster: SmallCluster
  readonly destination: SimBackupDestination
  /** How many rows each writer has written. */
  readonly acknowledged = new Array<number>(WRITERS).fill(0)
  isWriting = true
  #restores = 0

  constructor(seed: number) {
    this.cluster = new SmallCluster({ seed, params: { ...LITTLE_LOG, shards: SHARDS } })
    this.destination = new SimBackupDestination(this.cluster.network)
    const columns = '(id INT PRIMARY KEY, writer INT, n INT)'
    const setup = [
      'CREATE NAMESPACE app',
      ...OWNERS.map((name) => `CREATE USER ${name} WITH PASSWORD 'a long password' ROLE user`),
      `CREATE SHARED TABLE app.shared ${columns}`,
      `CREATE USER TABLE app.own ${columns}`,
      'CREATE TOPIC app.changes',
      'ALTER TOPIC app.changes ADD SOURCE app.own ON INSERT',
    ]
    for (const text of setup) runSql(this.cluster, this.cluster.leader, text)
    for (let writer = 0; writer < WRITERS; writer++) this.#write(writer, 0)
    this.awaitWrites(6)
  }

  /** Each writer inserts 0, 1, 2… through one gateway, into all groups in rotation. */
  #write(writer: number, n: number): void {
    const text = inGroup(
      (writer + n) % 3,
      `INSERT INTO $table VALUES (${n * WRITERS + writer}, ${writer}, ${n})`,
    )
    askSql(must(this.cluster.machines[Math.floor(writer / 3)], 'gateway'), text, ({ error }) => {
      if (!this.isWriting) return
      assert.ifError(error)
      this.acknowledged[writer] = n + 1
      this.#write(writer, n + 1)
    })
  }

  awaitWrites(count: number): void {
    const goal = Math.min(...this.acknowledged) + count
    this.cluster.until('writes', () => Math.min(...this.acknowledged) >= goal)
  }

  take(machine: Machine, beforeCopying = (): void => {}): TakenBackup {
    const { world } = this.cluster
    const { seams, target } = this.destination.enter()
    const source = world.wait<BackupSource>((done) => openRemotely(machine, seams.process, done), 'source')
    beforeCopying()
    const taken = world.wait<TakenBackup>(
      (done) => takeBackup({ source, target, clock: seams.clock }, done),
      'backup',
    )
    source.release()
    return taken
  }

  /** Replaces the cluster's machines with an empty one. */
  newMachine(): Machine {
    const machine = this.cluster.machine(`new${++this.#restores}`, [])
    this.isWriting = false
    for (const old of this.cluster.machines.splice(0, Number.POSITIVE_INFINITY, machine)) old.kill()
    return machine
  }

  restore(
    machine: Machine,
    id: string,
    interruption: ProcessInterruption | null = null,
    more: Partial<RestoreOptions> = {},
  ): RestoreResult | null {
    const nodes = [{ name: machine.name, folder: DATA_DIRECTORY, peerAddress: addressOf(machine.name) }]
    const options = {
      nodes,
      entries: null,
      untilMs: Number.POSITIVE_INFINITY,
      collectionShape: SMALL_COLLECTIONS,
    }
    return runOn<RestoreResult>(
      machine,
      (seams, done) =>
        readBackup(this.destination.targetOf(seams), id, (error, backup) => {
          assert.ifError(error)
          restoreInto({ ...options, backup, seams, ...more }, done)
        }),
      interruption,
    )
  }

  /** Starts the restored node. It must have a prefix of each writer's rows, and one message per row of a shard. */
  check(machine: Machine, id: string, atLeast: readonly number[]): void {
    const { cluster } = this
    cluster.startAll()
    const query = (text: string) => runSql(cluster, machine, text) as number[][]
    const byGroup = [0, 1, 2].map((group) => query(inGroup(group, 'SELECT writer, n FROM $table')))
    const rows = byGroup.flat()
    assert.equal(rows.length, this.destination.headOf(id).rows)
    for (const [writer, count] of atLeast.entries()) {
      const numbers = rows.flatMap(([by, n]) => (by === writer ? Number(n) : [])).sort((a, b) => a - b)
      assert.deepEqual(numbers, [...numbers.keys()])
      assert.ok(numbers.length >= count)
    }
    query(inGroup(1, 'INSERT INTO $table VALUES (-1, -1, -1)'))
    query('ALTER TABLE app.own ADD COLUMN extra INT')
    cluster.pass(500)
    const messages = query('CONSUME FROM app.changes FROM EARLIEST LIMIT 10000')
    assert.equal(messages.length, byGroup.slice(1).flat().length + 1)
  }

  tails(): string[] {
    return this.destination.sim.disk.folders.paths().filter(isLogTail)
  }
}

for (const seed of sized([1], [1, 2])) {
  test(`M20, M21: a backup under load restores to a consistent state (seed ${seed})`, () => {
    const it = new BackedUpCluster(seed)
    const backups = it.cluster.machines.map((machine, at) => {
      const atLeast = [...it.acknowledged]
      // Flushes would meanwhile truncate the log, if the backup did not retain it.
      return { atLeast, id: it.take(machine, () => it.awaitWrites(at === 0 ? 15 : 0)).id }
    })
    for (const { id, atLeast } of backups) {
      const machine = it.newMachine()
      it.restore(machine, id)
      it.check(machine, id, atLeast)
    }
  })
}

describe('M21: backups of a quiet cluster with shards', () => {
  const it = new BackedUpCluster(4)
  const { cluster, destination } = it
  it.isWriting = false
  const source = cluster.follower
  let id = ''
  const verify = () =>
    cluster.world.wait<BackupVerification>(
      (done) => verifyBackups({ ...destination.enter(), id: null }, done),
      'verified',
    ).damages

  test('reuse SSTables, and cleanup removes only what no backup needs', () => {
    for (let i = 0; i < 2; i++) {
      cluster.pass(2_000)
      it.take(source)
    }
    cluster.pass(2_000)
    const taken = it.take(source)
    id = taken.id
    assert.ok(taken.copiedBytes < taken.bytes / 2)
    assert.equal(it.tails().length, 9)
    const { seams, target } = destination.enter()
    const { clusterId } = destination.headOf(id)
    cluster.world.wait((done) => applyRetention({ ...seams, target, clusterId, keep: 1 }, done), 'cleanup')
    assert.deepEqual([destination.backups(), it.tails().length, verify()], [[id], 3, []])
  })

  test('fail with the name of a shard that has no quorum', (t) => {
    for (const { node } of cluster.machines)
      t.mock.method(must(node?.groups.all[2], 'shard'), 'onFrame', () => {})
    assert.throws(() => it.take(source), /requires shard 2/)
    assert.equal(source.node?.backups.size, 0)
  })

  test('have their damaged log tails found by verification and by a restore, which leaves nothing', () => {
    const path = must(it.tails().at(-1), 'tail')
    const machine = it.newMachine()
    for (const offset of [2, 40]) {
      destination.sim.disk.flipBit(path, offset)
      assert.deepEqual(
        verify().map(({ file, backups }) => [file, backups]),
        [[path, [id]]],
      )
      assert.throws(() => it.restore(machine, id), { code: 'CORRUPT', file: path })
      assert.deepEqual(machine.sim.disk.folders.paths(), [])
      destination.sim.disk.flipBit(path, offset)
    }
  })

  test('cannot be restored with --skip', () => {
    assert.throws(
      () => it.restore(it.newMachine(), id, null, { skips: [{ index: 1, command: 0 }] }),
      /--skip is not supported/,
    )
  })

  extendedTest('are restored again after a power loss at any stage', () => {
    for (let events = 20, isFinished = false; !isFinished; events += 40) {
      const machine = it.newMachine()
      it.restore(machine, id, { events, end: 'crash' })
      isFinished = machine.sim.disk.peek(`${DATA_DIRECTORY}/IDENTITY`)?.includes('unfinished') === false
      if (!isFinished) it.restore(machine, id)
      it.check(machine, id, it.acknowledged)
    }
  })
})

test('M12, M21: an index that was being built at the restore point is completed by the new cluster', (t) => {
  const it = new BackedUpCluster(5)
  const { cluster } = it
  it.isWriting = false
  // The backfill of shard 2 never gets its rows.
  for (const { node } of cluster.machines)
    t.mock.method(must(node?.groups.all[2], 'shard'), 'readRange', () => {})
  askSql(cluster.leader, 'CREATE UNIQUE INDEX by_writer ON app.own (writer, n)', () => {})
  cluster.pass(500)
  const isPending = ({ node }: Machine) =>
    must(node, 'node').engine.tables.definitions.tables.some(({ pending }) => pending)
  const { id } = it.take(cluster.leader)
  assert.ok(isPending(cluster.leader))
  const machine = it.newMachine()
  it.restore(machine, id)
  cluster.startAll()
  cluster.until('the index', () => !isPending(machine))
  assert.throws(
    () => runSql(cluster, machine, inGroup(2, 'INSERT INTO $table VALUES (-1, 2, 0)')),
    /Unique constraint violation/,
  )
})

test('M21: a backup from the middle of a membership change restores, and repeats no id or _seq', () => {
  const it = new BackedUpCluster(6)
  const { cluster } = it
  const source = cluster.leader
  runSql(cluster, source, 'CREATE USER TABLE app.ids (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), n INT)')
  const draw = (machine: Machine, shard: number): number[] => {
    runSql(cluster, machine, inGroup(shard, 'INSERT INTO app.ids (n) VALUES (0)'))
    const rows = runSql(cluster, machine, inGroup(shard, 'SELECT id, _seq FROM app.ids'))
    return typeof rows === 'string' ? assert.fail(rows) : rows.flat().map(Number)
  }
  const n4 = cluster.machine('n4', ['n1', 'n4'])
  n4.deafGroups.add(2)
  cluster.machines.push(n4)
  n4.start()
  it.isWriting = false
  source.ask(
    { kind: 'replaceNode', old: cluster.follower.name, name: 'n4', peerAddress: addressOf('n4') },
    () => {},
  )
  cluster.until('a learner in shard 2', () => source.node?.group.statuses()[2]?.learners.length === 1)
  const { id } = it.take(source)
  const lost = [1, 2].flatMap((shard) => draw(source, shard))
  const machine = it.newMachine()
  it.restore(machine, id)
  it.check(machine, id, it.acknowledged)
  assert.deepEqual(
    machine.node?.group.statuses().flatMap(({ voters, learners }) => [...voters, ...learners]),
    Array(3).fill(machine.name),
  )
  const [first, second] = [draw(machine, 1), draw(machine, 2)]
  assert.notEqual(first[0], second[0])
  assert.ok(Math.min(...first, ...second) > Math.max(...lost))
})

test('R6, M21: a node that refuses writes for lack of space still serves a backup', () => {
  const it = new BackedUpCluster(7)
  const { cluster } = it
  it.isWriting = false
  for (const { sim } of cluster.machines)
    sim.disk.space = () => ({ freeBytes: LOW_SPACE_BYTES / 5, totalBytes: 2 ** 30 })
  cluster.pass(1_000)
  assert.equal(cluster.leader.node?.status().space, 'full')
  it.take(cluster.leader)
})

test('M4, M21: the checkpoint of an idle shard continues after another group has stalled the node', () => {
  const cluster = new SmallCluster({ names: ['n1'], params: { ...LITTLE_LOG, shards: SHARDS } })
  cluster.pass(500)
  cluster.run(cluster.leader, ['set', 'large', 'x'.repeat(100_000)])
  const isTaken = cluster.ask<boolean>(cluster.leader, (node, answer) => {
    assert.ok(node.storage.store.stalled)
    node.groups.shards[0]?.checkpoint((checkpoint) => answer(checkpoint !== null))
  })
  assert.ok(isTaken)
})

test('M21: the schedule backs up all shards', () => {
  const fixture = new BackupScheduleFixture({
    keep: 1,
    everyMs: 3_000,
    params: { shards: SHARDS },
  })
  fixture.pass(8_000)
  assert.ok(fixture.times.length >= 2)
  assert.equal(fixture.names().filter(isLogTail).length, SHARDS + 1)
})
