/** Tests of M20 and M21: log archiving with shards under faults, and restores to generated times. */
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import type { OwnCommand } from '../api/group.ts'
import { deliverCommand, emptyRecordCommand, shardCommands, trimCommand } from '../engine/shards/commands.ts'
import { decodeItem } from '../engine/shards/numbered-log.ts'
import { must } from '../lib/assert.ts'
import { type RestoreResult, restoreInto } from '../node/restore/restore.ts'
import { RestorePointReplay } from '../node/restore/restore-point-replay.ts'
import { groupOfOwner } from '../protocol/shards.ts'
import { RaftGroup } from '../replica/raft-group.ts'
import { CatalogHold } from '../replica/shards/catalog-hold.ts'
import { parseArchiveSegmentName } from '../storage/backup/archive-format.ts'
import { directoryTarget } from '../storage/backup/directory-target.ts'
import { readBackup } from '../storage/backup/read-backup.ts'
import { extendedTest, sized } from '../testing/extended.ts'
import {
  BackupScheduleFixture,
  type BackupScheduleFixtureOptions,
  FOLDER,
  LITTLE_LOG,
} from '../testing/node-sim/backup-schedule-fixture.ts'
import { addressOf, DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../testing/node-sim/machine.ts'
import { runOn } from '../testing/node-sim/restore-helpers.ts'
import { askSql, runSql } from '../testing/node-sim/sql-client.ts'
import { WORLD_EPOCH_MS } from '../testing/sim/clock.ts'

const SHARDS = 2
const GROUPS = [0, 1, 2]
/** One account of each shard. */
const OWNERS = [1, 2].map((shard) =>
  must(
    ['ann', 'bob', 'eve', 'joe', 'kim', 'max'].find((name) => groupOfOwner(name, SHARDS) === shard),
    'owner',
  ),
)
/** Log time follows the wall clock only approximately after an election (R12). */
const CLOCK_SLACK_MS = 1_000
/** A record takes longer than the relay's pause before a trim. */
const RELAY_DELAYS_MS = new Map([
  [shardCommands.applyRecord.code, 1_500],
  [deliverCommand(1, []).code, 100],
])

/** The statement for the table of one group, which is written as `$table`. */
function inGroup(group: number, text: string): string {
  if (group === 0) return text.replace('$table', 'app.shared')
  return `EXECUTE AS USER '${OWNERS[group - 1]}' (${text.replace('$table', 'app.own')})`
}

interface TrackedWrite {
  /** The write that its gateway had acknowledged just before, if any. */
  readonly after: number | null
  readonly sentMs: number
  /** The newest catalog record when it was acknowledged. */
  version: number
}

class ArchivedCluster extends BackupScheduleFixture {
  /** Indexed by the id of the row. */
  readonly writes: TrackedWrite[] = []
  readonly warnings: string[] = []
  #version = 0
  #restores = 0

  constructor({ params = {}, ...options }: BackupScheduleFixtureOptions = {}) {
    super({ log: true, everyMs: 600_000, ...options, params: { ...params, shards: SHARDS } })
    const setup = [
      'CREATE NAMESPACE app',
      ...OWNERS.map((name) => `CREATE USER ${name} WITH PASSWORD 'a long password' ROLE user`),
      'CREATE SHARED TABLE app.shared (id INT PRIMARY KEY)',
      'CREATE USER TABLE app.own (id INT PRIMARY KEY)',
      'CREATE TOPIC app.changes',
      'ALTER TOPIC app.changes ADD SOURCE app.own ON INSERT',
    ]
    for (const text of setup) runSql(this.cluster, this.cluster.leader, text)
    this.pass(2_000)
  }

  get wallMs(): number {
    return WORLD_EPOCH_MS + this.cluster.world.nowMs
  }

  /** Writes through every node for a moment, with a restore point in the middle. */
  burst(): void {
    const { machines } = this.cluster
    for (const machine of machines) for (const group of GROUPS) this.#write(machine, group, 4, null)
    const first = this.writes.length
    this.cluster.until('some writes', () => this.writes.length > first + 2)
    const { node, sim } = must(
      machines.find((machine) => machine.node !== null),
      'running node',
    )
    sim.process.schedule(0, 'record', () => node?.groups.meta.submit(emptyRecordCommand(), () => {}))
    this.pass(1_000)
  }

  #write(machine: Machine, group: number, left: number, after: number | null): void {
    if (left === 0 || machine.node === null) return
    const write = { after, sentMs: this.wallMs, version: Number.POSITIVE_INFINITY }
    const id = this.writes.push(write) - 1
    askSql(machine, inGroup(group, `INSERT INTO $table VALUES (${id})`), ({ error }) => {
      if (error != null) return
      for (const { node } of this.cluster.machines)
        this.#version = Math.max(this.#version, node?.engine.sharding.version ?? 0)
      write.version = this.#version
      this.#write(machine, (group + 1) % GROUPS.length, left - 1, id)
    })
  }

  /** Appends more log than a replica would keep, without changing any row. */
  flood(gateway: Machine, group: number): void {
    for (let id = 1; id <= 150; id++)
      runSql(this.cluster, gateway, inGroup(group, `DELETE FROM $table WHERE id IN (${Array(50).fill(-id)})`))
  }

  /** Leaves each shard with one replica. */
  thinOut(): void {
    const { leader, machines, world } = this.cluster
    leader.ask({ kind: 'setPlacement', settings: { replicas: 1 } }, () => {})
    const isThin = () => machines.flatMap(({ node }) => node?.groups.shards).length === SHARDS
    world.runUntil(world.polled(isThin), 'the moves', { timeoutMs: 120_000 })
  }

  /** The leader archives the rest of the log. */
  stop(): void {
    const { cluster } = this
    cluster.ask<boolean>(cluster.leader, (node, closed) =>
      node.leave(1_000, () => node.close(() => closed(true))),
    )
    for (const machine of cluster.machines.splice(0)) machine.kill()
  }

  /** Restores a backup and the log after it, and checks M20. `count` is the number of restored writes. */
  check(t: TestContext, untilMs: number, id = this.ids()[0]): { timeMs: number; count: number } {
    const { cluster, writes } = this
    const machine = cluster.machine(`new${++this.#restores}`, [])
    const nodes = [{ name: machine.name, folder: DATA_DIRECTORY, peerAddress: addressOf(machine.name) }]
    const onWarning = (text: string): number => this.warnings.push(text)
    const options = { entries: null, untilMs, nodes, onWarning, collectionShape: SMALL_COLLECTIONS }
    const spy = t.mock.method(RestorePointReplay.prototype, 'choosePoint')
    const restored = runOn<RestoreResult>(machine, (seams, done) => {
      const archive = directoryTarget({ ...seams, disk: this.shared.mount(seams.process), folder: FOLDER })
      readBackup(archive, must(id, 'backup'), (error, backup) => {
        assert.ifError(error)
        restoreInto({ ...options, backup, archive, seams }, done)
      })
    })
    const { point } = must(spy.mock.calls[0], 'call').this as RestorePointReplay
    spy.mock.restore()
    cluster.machines.splice(0, 1, machine)
    cluster.startAll()
    cluster.pass(1_000)
    const query = (text: string): readonly unknown[][] => {
      const rows = runSql(cluster, machine, text)
      return typeof rows === 'string' ? assert.fail(rows) : rows
    }
    const byGroup = GROUPS.map((group) => query(inGroup(group, 'SELECT id FROM $table')).flat().map(Number))
    const messages = query('CONSUME FROM app.changes FROM EARLIEST LIMIT 10000')
    machine.kill()
    const { timeMs } = must(restored, 'result')
    assert.ok(timeMs <= untilMs)
    const ids = new Set(byGroup.flat())
    for (const [row, { after, sentMs, version }] of writes.entries()) {
      if (!ids.has(row)) assert.ok(version >= point.number, 'a restore point lacks an earlier write')
      else assert.ok(sentMs <= timeMs + CLOCK_SLACK_MS, 'a restore point has a later write')
      assert.ok(
        !ids.has(row) || after === null || ids.has(after),
        'a restore point has only the second of two writes',
      )
    }
    assert.equal(
      messages.length,
      byGroup.slice(1).flat().length,
      'a restore point lacks or repeats a message',
    )
    return { timeMs, count: ids.size }
  }

  /** Replaces one group's segments with those in `files`. */
  revertLog(group: number, files: ReadonlyMap<string, Buffer | null>): void {
    const isOwn = (name: string): boolean => parseArchiveSegmentName(name)?.group === group
    for (const name of this.names().filter(isOwn)) this.shared.lose(`${FOLDER}/${name}`)
    for (const [name, bytes] of files)
      if (isOwn(name)) this.shared.store(`${FOLDER}/${name}`, must(bytes, name))
  }
}

/** Delays records and outbox items on their way, which widens the races around a restore point. */
function slowRelay(
  t: TestContext,
  it: ArchivedCluster,
  change = (command: OwnCommand): OwnCommand => command,
): void {
  const { submit } = RaftGroup.prototype
  function slowly(this: RaftGroup, ...[command, ...rest]: Parameters<typeof submit>): void {
    const run = (): void => submit.call(this, change(command), ...rest)
    const machine = it.cluster.machines.find(({ node }) => node?.groups.all.includes(this))
    const delayMs = RELAY_DELAYS_MS.get(command.code)
    if (machine === undefined || delayMs === undefined) run()
    else machine.sim.process.schedule(delayMs, 'slow relay', run)
  }
  t.mock.method(RaftGroup.prototype, 'submit', slowly)
}

/** Runs bursts between faults, and restores to a generated time after each burst. */
function simulate(t: TestContext, it: ArchivedCluster, rounds: number): void {
  const { cluster, random } = it
  const times: number[] = []
  for (let round = 0; round < rounds; round++) {
    it.burst()
    times.push(it.wallMs + random.below(2_000))
    const victim = round % 2 === 0 ? cluster.leader : cluster.leaderOf(1 + random.below(SHARDS))
    const crash = (): void => victim.crash()
    cluster.world.schedule(random.below(20), 'crash', crash)
    it.pass(2_000)
    it.burst()
    cluster.startAll()
  }
  it.pass(1_000)
  it.stop()
  const counts = [...times, Number.POSITIVE_INFINITY].map((untilMs) => it.check(t, untilMs).count)
  assert.ok(
    counts.every((count, at) => count > (counts[at - 1] ?? 0)),
    counts.join(),
  )
  assert.deepEqual(it.warnings, [])
}

for (const seed of sized([1], [1, 2])) {
  test(`M20, M21: the archive restores to generated times through crashes of leaders (seed ${seed})`, (t) => {
    const it = new ArchivedCluster({ seed, params: { trailingLogBytes: 2 ** 20 } })
    simulate(t, it, 2)
  })
}

extendedTest('M21: the archive has every write when all nodes shut down together', (t) => {
  const it = new ArchivedCluster({ params: { trailingLogBytes: 2 ** 20 } })
  const { cluster } = it
  it.burst()
  it.thinOut()
  let running = cluster.machines.length
  for (const { node, sim } of cluster.machines)
    sim.process.schedule(0, 'shut down', () => node?.leave(0, () => node.close(() => running--)))
  cluster.until('all have stopped', () => running === 0)
  for (const machine of cluster.machines.splice(0)) machine.kill()
  assert.equal(it.check(t, Number.POSITIVE_INFINITY).count, it.writes.length)
})

describe('M20: the simulation finds an injected bug', () => {
  const run = (t: TestContext, change?: (command: OwnCommand) => OwnCommand): void => {
    const it = new ArchivedCluster({ seed: 1, params: { trailingLogBytes: 2 ** 20 } })
    slowRelay(t, it, change)
    it.burst()
    it.pass(1_500)
    const untilMs = it.wallMs
    it.burst()
    it.pass(1_500)
    it.stop()
    assert.ok(it.check(t, untilMs).count > 0)
  }

  test('and nothing without one', (t) => run(t))

  test('a trim does not name a catalog version', (t) => {
    const change = (command: OwnCommand): OwnCommand =>
      command.code === shardCommands.trimOutbox.code ? trimCommand(Number(`${command.args[0]}`), 0) : command
    assert.throws(() => run(t, change), /lacks or repeats a message/)
  })

  test('a command is sent to a shard that is behind the meta replica', (t) => {
    t.mock.method(CatalogHold.prototype, 'isOpen', () => true)
    assert.throws(() => run(t), /only the second of two writes/)
  })

  test('the groups are restored without a common point', (t) => {
    const { beginReplay } = RestorePointReplay.prototype
    t.mock.method(RestorePointReplay.prototype, 'mismatch', () => null)
    t.mock.method(
      RestorePointReplay.prototype,
      'beginReplay',
      function (this: RestorePointReplay, ...args: Parameters<typeof beginReplay>) {
        const { point } = this
        if (args[0] === SHARDS) t.mock.getter(this, 'point', () => ({ ...point, number: point.number + 1 }))
        return beginReplay.call(this, ...args)
      },
    )
    assert.throws(() => run(t), /a restore point (has|lacks)/)
  })
})

extendedTest(
  'M21: a restore point is marked every 10 s, and a log that ends early limits the restore',
  (t) => {
    const it = new ArchivedCluster({ params: LITTLE_LOG })
    it.burst()
    it.pass(22_000)
    const quietMs = it.wallMs
    it.pass(38_000)
    const { logMs } = must(it.cluster.leader.node, 'leader').measurements().backups
    assert.ok(it.wallMs - must(logMs, 'archive time') < 15_000)
    const early = new Map(it.names().map((name) => [name, it.shared.peek(`${FOLDER}/${name}`)]))
    const count = it.writes.length
    it.burst()
    it.stop()
    assert.ok(quietMs - it.check(t, quietMs).timeMs <= 10_500)
    assert.equal(it.check(t, it.wallMs).count, it.writes.length)
    assert.equal(it.warnings.length, 0)
    it.revertLog(0, early)
    assert.equal(it.check(t, it.wallMs).count, count)
    assert.match(`${it.warnings.splice(0)}`, /log of group 0 does not reach restore point/)
    it.revertLog(2, early)
    assert.equal(it.check(t, it.wallMs + 20_000).count, count)
    assert.match(
      `${it.warnings}`,
      /^the last restore point that all groups have is \d+ s before --until[^,]*$/,
    )
  },
)

test('M21: a restore warns of the writes that it leaves out because of a late shard', (t) => {
  const it = new ArchivedCluster({ params: { trailingLogBytes: 2 ** 20 } })
  const { submit } = RaftGroup.prototype
  let last = must(it.cluster.leader.node, 'leader').engine.sharding.version
  function upToLast(this: RaftGroup, ...[command, ...rest]: Parameters<typeof submit>): void {
    const isRecord = this.id === SHARDS && command.code === shardCommands.applyRecord.code
    const machine = it.cluster.machines.find(({ node }) => node?.groups.all.includes(this))
    if (!isRecord || decodeItem(command.args[0] as Buffer).number <= last) submit.call(this, command, ...rest)
    else machine?.sim.process.schedule(250, 'held record', () => upToLast.call(this, command, ...rest))
  }
  const hold = t.mock.method(RaftGroup.prototype, 'submit', upToLast)
  it.pass(35_000)
  last++
  it.pass(1_000)
  it.stop()
  hold.mock.restore()
  it.check(t, Number.POSITIVE_INFINITY)
  assert.match(`${it.warnings}`, /\d+ s before the last one of another shard/)
  assert.match(`${it.warnings}`, /applied the restore point \d+ s after it was marked/)
})

extendedTest('M21: the groups share the size up to which a segment is rewritten', () => {
  const it = new ArchivedCluster()
  runSql(it.cluster, it.cluster.leader, 'CREATE SHARED TABLE app.notes (id INT PRIMARY KEY, body TEXT)')
  runSql(it.cluster, it.cluster.leader, `INSERT INTO app.notes VALUES (1, '${'x'.repeat(500_000)}')`)
  it.pass(62_000)
  const large = it.pieces().filter(({ group }) => group === 0)
  it.pass(62_000)
  assert.deepEqual(it.pieces().slice(0, large.length), large)
})

extendedTest("M21: the archive continues from other nodes while the leader's own replica lags", (t) => {
  const it = new ArchivedCluster({ params: LITTLE_LOG })
  const { cluster } = it
  const { leader } = cluster
  leader.deafGroups.add(2)
  it.pass(3_000)
  it.flood(cluster.follower, 2)
  it.pass(58_000)
  assert.ok(it.wallMs - must(leader.node?.measurements().backups.logMs, 'archive time') < 20_000)
  leader.deafGroups.clear()
  it.pass(2_000)
  it.burst()
  it.stop()
  assert.equal(it.ids().length, 1)
  assert.equal(it.check(t, it.wallMs).count, it.writes.length)
})

extendedTest(
  'M21: the archive has no gap when a new leader takes over, and the only replica of a shard moves',
  (t) => {
    const it = new ArchivedCluster({ params: LITTLE_LOG })
    const { cluster } = it
    it.burst()
    it.thinOut()
    it.flood(cluster.leaderOf(1), 1)
    it.flood(cluster.leader, 0)
    cluster.leader.crash()
    it.pass(1_000)
    cluster.startAll()
    it.pass(8_000)
    const source = cluster.leaderOf(2)
    it.flood(source, 2)
    // The destination is slower than the move.
    Object.assign(it.shared.faults.rates, { slowSync: 1, slowSyncMs: 4_000 })
    source.removing = true
    cluster.leader.ask({ kind: 'removeNode', name: source.name }, () => {})
    cluster.world.runUntil(() => source.node?.groups.get(2) === undefined, 'the move', { timeoutMs: 90_000 })
    it.shared.faults.rates.slowSync = 0
    it.pass(10_000)
    it.stop()
    assert.equal(it.ids().length, 1)
    assert.ok(it.wallMs - it.check(t, it.wallMs).timeMs < 5_000)
  },
)

test('M21: a new leader whose shard lacks archived entries continues the archive', (t) => {
  const it = new ArchivedCluster({ params: { trailingLogBytes: 2 ** 20 } })
  const { cluster } = it
  const next = must(
    cluster.machines.find((machine) => machine !== cluster.leader && machine !== cluster.leaderOf(2)),
    'follower',
  )
  next.deafGroups.add(2)
  it.burst()
  it.pass(60_000)
  cluster.leader.ask({ kind: 'transferLeader', to: next.name }, () => {})
  it.pass(2_000)
  assert.equal(cluster.leader, next)
  assert.equal(next.node?.measurements().backups.failures, 0)
  next.deafGroups.clear()
  it.pass(2_000)
  it.burst()
  it.stop()
  assert.equal(it.ids().length, 1)
  assert.ok(it.wallMs - it.check(t, it.wallMs).timeMs < 5_000)
})

extendedTest('M21: retention removes the log before the oldest backup in every group, and no other', (t) => {
  const it = new ArchivedCluster({ keep: 2, everyMs: 3_000, params: LITTLE_LOG })
  const firstOf = (group: number): number =>
    must(
      it.pieces().find((piece) => piece.group === group),
      'segment',
    ).first
  const before = GROUPS.map(firstOf)
  for (let i = 0; i < 9; i++) it.burst()
  it.stop()
  for (const group of GROUPS) assert.ok(firstOf(group) > must(before[group], 'index'), `group ${group}`)
  assert.equal(it.check(t, it.wallMs).count, it.writes.length)
  assert.deepEqual(it.warnings, [])
})

test('M21: a leader that has joined later archives every shard', (t) => {
  const it = new ArchivedCluster({ params: { trailingLogBytes: 2 ** 20 } })
  const { cluster } = it
  const late = cluster.machine('late', [cluster.leader.name, 'late'])
  cluster.machines.push(late)
  late.start()
  cluster.leader.ask({ kind: 'addNode', name: 'late', peerAddress: addressOf('late') }, () => {})
  cluster.until('its vote', () => late.node?.group.isVoter === true)
  it.pass(8_000)
  cluster.leader.ask({ kind: 'transferLeader', to: 'late' }, () => {})
  it.pass(4_000)
  assert.equal(cluster.leader, late)
  it.burst()
  it.stop()
  assert.equal(
    it.check(t, it.wallMs).count,
    it.writes.filter(({ version }) => Number.isFinite(version)).length,
  )
})
