/** Slots in a cluster (D5): what other nodes see of them, statements that start again, and how they are lost. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { InMemoryBackup } from '../../testing/node-sim/in-memory-backup.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { restoreOn } from '../../testing/node-sim/restore-helpers.ts'
import { SmallCluster, type SmallClusterOptions } from '../../testing/node-sim/small-cluster.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

const create = (name: string, isTemporary = false): string =>
  `SELECT slot_name FROM pg_create_logical_replication_slot('${name}', 'pgoutput', ${isTemporary})`
const changes = (verb: string, slot = 's'): string =>
  `pg_logical_slot_${verb}_binary_changes('${slot}', NULL, NULL, 'proto_version', '1', 'publication_names', 'p', 'messages', 'on')`
const PEEK = `SELECT count(*) FROM ${changes('peek')}`
const STATES = 'SELECT slot_name, wal_status FROM pg_replication_slots'

function setUp(options: SmallClusterOptions = {}) {
  const cluster = new SmallCluster(options)
  const [near = cluster.leader, far = near] = cluster.machines.filter((each) => each !== cluster.leader)
  const [a, b] = [new SimSqlConnection(cluster, near), new SimSqlConnection(cluster, far)]
  a.run('CREATE TABLE t (id int PRIMARY KEY, note text); CREATE PUBLICATION p FOR TABLE t')
  assert.equal(a.run(create('s')), 's')
  const write = (id: number, bytes: number): string =>
    a.run(`INSERT INTO t VALUES (${id}, repeat('x', ${bytes}))`)
  return { cluster, a, b, far, write }
}

function slotsAt(machine: Machine): unknown {
  return must(machine.node, 'node').measurements().slots
}

test('D2, D5: a node that lags shows the current position, and the session that uses a slot', () => {
  const { cluster, a, b, far, write } = setUp()
  cluster.network.setLink(cluster.leader.name, far.name, { bytesPerMs: 100 })
  write(1, 10_000)
  const end = a.run('SELECT pg_current_wal_lsn()')
  assert.equal(b.run('SELECT pg_current_wal_flush_lsn()'), end)
  a.run(create('brief', true))
  assert.equal(b.run('SELECT slot_name, active, active_pid FROM pg_replication_slots'), 's,f,;brief,t,1')
  assert.equal(b.run("SELECT pg_drop_replication_slot('brief')"), 'ERROR 55006')
  const lagBytes = Number(b.run(`SELECT '${end}' - restart_lsn FROM pg_replication_slots LIMIT 1`))
  assert.deepEqual(slotsAt(far), [
    { name: 's', database: 'kvorum', lagBytes, isActive: false },
    { name: 'brief', database: 'kvorum', lagBytes: 0, isActive: true },
  ])
})

test('D5: changes are consumed exactly once, whenever the leader dies', () => {
  for (const delayMs of [0, 2, 4, 8]) {
    const { cluster, a, b, write } = setUp({ seed: delayMs })
    const { leader } = cluster
    write(1, 1)
    cluster.world.schedule(delayMs, 'crash', () => leader.crash())
    assert.equal(a.run(`SELECT count(*) FROM ${changes('get')}`), '4')
    assert.equal(b.run(PEEK), '0')
  }
})

test('D5: a statement that would have to start again fails, if it has had a lasting effect', () => {
  const emit = "pg_logical_emit_message(false, 'p', 'once')"
  for (const [call, answer] of [
    [emit, 'ERROR 40001'],
    // A statement with routines locks its table before it calls any.
    ['emit()', 'INSERT 0 1'],
  ]) {
    const { cluster, a, b } = setUp({ names: ['n1'] })
    a.run(`CREATE TABLE u (id int PRIMARY KEY, at pg_lsn); INSERT INTO u VALUES (1);
      CREATE FUNCTION emit() RETURNS pg_lsn LANGUAGE plpgsql AS $$ BEGIN RETURN ${emit}; END $$`)
    b.run('BEGIN; ALTER TABLE u ADD COLUMN more int')
    a.send(`INSERT INTO u SELECT 2, ${call}`)
    cluster.pass(200)
    b.run('COMMIT')
    assert.equal(a.wait(), answer)
    assert.equal(b.run(PEEK), '1')
  }
})

test('M14: with shards, a message is committed in the meta group, or not at all', () => {
  const { a } = setUp({ names: ['n1'], params: { shards: 2 } })
  const emit = "SELECT pg_logical_emit_message(true, 'p', 'x') > '0/0'"
  a.run('CREATE USER TABLE own (id int PRIMARY KEY)')
  for (const order of [`${emit}; INSERT INTO own VALUES (1)`, `INSERT INTO own VALUES (1); ${emit}`])
    assert.equal(a.run(order), 'ERROR 0A000')
  assert.equal(a.run(emit), 't')
  assert.equal(a.run(PEEK), '3')
  a.run('INSERT INTO own VALUES (1)')
  assert.equal(a.run('SELECT pg_current_wal_lsn() FROM own'), a.run('SELECT pg_current_wal_lsn()'))
})

test('D5: a slot that exceeds max_slot_wal_keep_size is lost, and the others go on', () => {
  const { cluster, a, b, far, write } = setUp({ params: { slotKeepBytes: 20_000 } })
  assert.equal(b.run('SHOW max_slot_wal_keep_size'), '1MB')
  write(1, 15_000)
  cluster.pass(2_500)
  a.run(create('young'))
  assert.equal(
    b.run('SELECT wal_status, safe_wal_size / 1000 FROM pg_replication_slots'),
    'reserved,4;reserved,20',
  )
  write(2, 15_000)
  cluster.pass(2_500)
  assert.equal(b.run(STATES), 's,lost;young,reserved')
  assert.equal(b.run(PEEK), 'ERROR 55000')
  assert.equal(b.run(`SELECT count(*) FROM ${changes('get', 'young')}`), '4')
  assert.equal(cluster.notes.filter((note) => note.includes('"replication_slot_lost","slot":"s"')).length, 3)
  assert.deepEqual(slotsAt(far), [
    { name: 's', database: 'kvorum', lagBytes: null, isActive: false },
    { name: 'young', database: 'kvorum', lagBytes: 0, isActive: false },
  ])
})

test('D5: full disks lose the slots that are far behind, and any slot can still be dropped', (t) => {
  t.after(lowerLimits({ replicationFullDiskBytes: 10_000 }))
  const lowSpaceBytes = 64 * 1024 * 1024
  const { cluster, a, b, write } = setUp({ params: { lowSpaceBytes } })
  write(1, 15_000)
  a.run(create('young'))
  cluster.pass(2_500)
  assert.equal(b.run(STATES), 's,reserved;young,reserved')
  for (const { sim } of cluster.machines) sim.disk.setCapacity(sim.disk.usedBytes() + lowSpaceBytes / 2)
  cluster.pass(5_000)
  assert.equal(write(2, 1), 'ERROR 53100')
  for (const mode of [true, false])
    assert.equal(a.run(`SELECT pg_logical_emit_message(${mode}, 'p', 'x')`), 'ERROR 53100')
  assert.equal(b.run(STATES), 's,lost;young,reserved')
  assert.equal(b.run('SELECT count(pg_drop_replication_slot(slot_name)) FROM pg_replication_slots'), '2')
})

test('D5: a restore loses all slots, and continues beyond every position and id of the old cluster', () => {
  const { cluster, a, write } = setUp({ names: ['n1'] })
  const source = cluster.leader
  write(1, 100)
  const backup = new InMemoryBackup(cluster, source)
  write(2, 10_000)
  const [end, id] = a.run('SELECT pg_current_wal_lsn(), pg_current_xact_id()').split(',')
  source.kill()
  const machine = cluster.machine('new', [])
  cluster.machines.splice(0, 1, machine)
  restoreOn(machine, backup)
  cluster.startAll()
  const restored = new SimSqlConnection(cluster, machine)
  assert.equal(restored.run(STATES), 's,lost')
  assert.equal(restored.run(PEEK), 'ERROR 55000')
  assert.equal(restored.run(`SELECT pg_current_wal_lsn() > '${end}', pg_current_xact_id() > '${id}'`), 't,t')
  restored.run("SELECT pg_drop_replication_slot('s')")
  restored.run(create('s'))
  restored.run('INSERT INTO t VALUES (2)')
  assert.equal(restored.run(`SELECT count(*), min(lsn) > '${end}' FROM ${changes('get')}`), '4,t')
  assert.ok(cluster.notes.some((note) => note.includes('replication_slot_lost')))
})
