/** Tests of M23: unsafe recovery from survivors whose groups end at different moments, and with injected bugs. */
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { KvEngine } from '../../engine/engine.ts'
import { deleteRecordsCommand } from '../../engine/shards/commands.ts'
import { Sharding } from '../../engine/shards/sharding.ts'
import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { groupOfOwner, META_GROUP } from '../../protocol/shards.ts'
import { inShard, type LogPosition } from '../../replica/apply-trace.ts'
import { GroupLog } from '../../storage/wal/group-log.ts'
import { extendedTest } from '../../testing/extended.ts'
import { addressOf } from '../../testing/node-sim/machine.ts'
import { ShardDisaster } from '../../testing/node-sim/shard-disaster.ts'
import { administer, appendRecord, compact, groupOn } from '../../testing/node-sim/shard-helpers.ts'
import { askSql } from '../../testing/node-sim/sql-client.ts'
import { intercept, patch } from '../../testing/patch.ts'
import { ReplayCrash } from './replay.ts'
import { ShardRecovery } from './shard-recovery.ts'
import type { SurveyedShard } from './survey.ts'

const SEEDS = 2
const CREATE_INDEX = 'CREATE INDEX by_n ON app.own (n)'
const ADD_CHECK = 'ALTER TABLE app.own ADD CHECK (n > 0)'
const LARGE_MEMTABLE = { memtableBytes: 1 << 26, memtableLogBytes: 1 << 26 }

const metaOf = ({ others }: ShardDisaster) => must(others[0]?.node, 'node').engine

function awaitEndOfTasks(it: ShardDisaster): void {
  it.cluster.until('the tasks to end', () => [...metaOf(it).sharding.tasks.all].length === 0)
}

function awaitShards(it: ShardDisaster): void {
  const { sharding } = metaOf(it)
  it.cluster.until('the shards to follow', () => sharding.reportedByAll.version === sharding.version)
}

interface Disaster {
  readonly happen: (it: ShardDisaster) => void
  /** What the survey must say about `it.shard`, or the refusal. */
  readonly expected: RegExp | ((shard: SurveyedShard, all: readonly SurveyedShard[]) => boolean)
}

const DISASTERS = {
  'the meta replica lags': {
    happen(it) {
      it.lag(META_GROUP)
      it.cluster.pass(1_500)
      it.change('ALTER TABLE app.own ADD COLUMN later INT')
      awaitShards(it)
    },
    expected: ({ cutIndex }, all) => cutIndex > 0 && all.some(({ lostItems }) => lostItems > 0),
  },
  'a shard lags': {
    happen(it) {
      it.lag(it.shard)
      it.cluster.pass(1_500)
      it.change('ALTER TABLE app.own ADD COLUMN later INT')
    },
    expected: ({ cutIndex, missingRecords }) => cutIndex === 0 && missingRecords > 0,
  },
  'an uncommitted record has the number of another': {
    happen(it) {
      const resume = it.deafen(META_GROUP, it.others)
      askSql(it.survivor, 'ALTER TABLE app.own ADD COLUMN uncommitted INT', () => {})
      it.cluster.pass(50)
      it.deafen(META_GROUP)
      it.cluster.until('it steps down', () => groupOn(it.survivor, 0).replica?.core.role !== 'leader')
      resume()
      it.lag(META_GROUP)
      it.change('ALTER TABLE app.own ADD COLUMN committed TEXT')
      awaitShards(it)
    },
    expected: ({ cutIndex, missingRecords }) => cutIndex > 0 && missingRecords > 0,
  },
  'a shard has uncommitted entries': {
    happen(it) {
      it.deafen(it.shard, it.cluster.machines)
    },
    expected: ({ cutIndex }) => cutIndex === 0,
  },
  'a shard lacks the work that it has reported for an open task': {
    happen(it) {
      it.sql(it.as(it.shard, 'INSERT INTO app.own VALUES (1000000, -1)'))
      it.lag(it.shard)
      it.sql(it.as(it.shard, 'DELETE FROM app.own WHERE n < 0'), it.others[0])
      it.deafen(it.otherShard, it.cluster.machines)
      it.change(ADD_CHECK)
      it.cluster.until('a result', () => [...metaOf(it).sharding.tasks.all][0]?.waiting.length === 1)
    },
    expected: ({ missingRecords }) => missingRecords > 0,
  },
  'the meta group lacks the results of an open task': {
    happen(it) {
      const resume = it.deafen(it.shard, it.cluster.machines)
      it.change(CREATE_INDEX, it.survivor)
      it.lag(META_GROUP)
      resume()
      awaitEndOfTasks(it)
      awaitShards(it)
    },
    expected: ({ cutIndex }) => cutIndex > 0,
  },
  'a shard lacks an index that is ready': {
    happen(it) {
      it.lag(it.shard)
      it.change(CREATE_INDEX)
      awaitEndOfTasks(it)
    },
    expected: /shard \d has not finished an index or constraint change of app\.own/,
  },
  'a shard lacks an index, and the next task is open': {
    happen(it) {
      DISASTERS['a shard lacks an index that is ready'].happen(it)
      it.deafen(it.otherShard, it.cluster.machines)
      it.change(ADD_CHECK)
    },
    expected: /shard \d has not finished an index or constraint change of app\.own/,
  },
  'a shard lacks a purge that has ended': {
    happen(it) {
      const name = ['kim', 'max', 'sam', 'tom', 'uma'].find((one) => groupOfOwner(one, 2) === it.shard)
      it.sql(`CREATE USER ${name} WITH PASSWORD 'a long password' ROLE user`)
      it.lag(it.shard)
      it.change(`DROP USER ${name} PURGE`)
      const { version } = metaOf(it).sharding
      // One record begins the purge, and the next removes the account.
      it.cluster.until('the purge', () => metaOf(it).sharding.version >= version + 2)
    },
    expected: /shard \d has not finished the purge of user \w+/,
  },
} satisfies Record<string, Disaster>
type DisasterName = keyof typeof DISASTERS

function struck(name: DisasterName, seed: number): ShardDisaster {
  const it = new ShardDisaster(seed)
  DISASTERS[name].happen(it)
  it.pause()
  it.strike()
  return it
}

function assertRefused(it: ShardDisaster, recover: () => unknown, message: RegExp): void {
  // A store removes what a killed node has left over as soon as it opens.
  const before = it.files()
  const manifests = (files: string[]): string[] => files.filter((file) => !/\.tbl |manifest\.new /.test(file))
  assert.throws(recover, message)
  assert.deepEqual(manifests(it.files()), manifests(before))
  assert.deepEqual(
    it.files().filter((file) => !before.includes(file)),
    [],
  )
}

for (const [at, name] of (Object.keys(DISASTERS) as DisasterName[]).entries())
  test(`M23: ${name}`, () => {
    const { expected }: Disaster = DISASTERS[name]
    for (let seed = 100 * at + 1; seed <= 100 * at + SEEDS; seed++) {
      const it = struck(name, seed)
      if (expected instanceof RegExp) {
        assertRefused(it, () => it.recover(), expected)
        continue
      }
      it.recoverThroughCrashes()
      const { shards } = must(it.survey, 'survey')
      assert.ok(
        expected(must(shards[it.shard - 1], 'shard'), shards),
        `seed ${seed}: ${JSON.stringify(shards)}`,
      )
      it.verify()
    }
  })

test('M23, M25: a survivor that joined later, and so has later generations, is recovered', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const it = new ShardDisaster(seed)
    const { cluster, survivor, others } = it
    const { name } = survivor
    it.stopWriting()
    survivor.wipe()
    survivor.start()
    const request = { kind: 'replaceNode', old: name, name, peerAddress: addressOf(name) } as const
    assert.equal(administer(cluster, must(others[0], 'member'), request), null)
    it.pause()
    it.strike()
    it.recoverThroughCrashes()
    it.verify()
  }
})

test('M23: a recovery that is declined leaves a member of the old cluster', () => {
  const it = struck('an uncommitted record has the number of another', 1)
  assertRefused(it, () => it.recover({ confirm: (_survey, answer) => answer(false) }), /DECLINED/)
  for (const machine of it.others) machine.deafGroups.clear()
  it.cluster.machines.push(...it.others)
  it.verify()
  assert.throws(() => it.sql('SELECT uncommitted FROM app.own'), /uncommitted/)
})

/** The survivor dies when its log has recorded a Raft snapshot of `group` that its store has not installed (R10). */
function struckDuringInstall(group: number, seed: number): ShardDisaster {
  const it = new ShardDisaster(seed)
  it.lag(group)
  it.cluster.pass(1_500)
  for (const machine of it.others) it.cluster.ask(machine, (_node, answer) => compact(machine, answer, group))
  let isRecorded = false
  const undo = intercept(GroupLog.prototype, 'install', ({ original }, record, hardState) =>
    original(record, hardState, () => {
      isRecorded = true
    }),
  )
  try {
    it.survivor.kill()
    it.survivor.deafGroups.clear()
    it.survivor.start()
    it.cluster.until('the record of the snapshot', () => isRecorded)
  } finally {
    undo()
  }
  it.strike()
  return it
}

for (const group of [META_GROUP, 1])
  test(`M23: the survivor was installing a snapshot of group ${group}`, () => {
    for (const isDeclined of [true, false]) {
      const it = struckDuringInstall(group, 8)
      if (isDeclined) {
        assertRefused(it, () => it.recover({ confirm: (_survey, answer) => answer(false) }), /DECLINED/)
        it.cluster.machines.push(...it.others)
      } else it.recoverThroughCrashes()
      it.verify()
    }
  })

test('M23: a recovery that finds no room changes nothing', () => {
  const it = struck('a shard lags', 1)
  const { disk } = it.survivor.sim
  disk.failNext({ operation: 'write', path: '/shards/2/', code: 'ENOSPC', count: Number.POSITIVE_INFINITY })
  assertRefused(it, () => it.recover(), /Cannot write to \/data\/shards\/2\/store: .*ENOSPC/)
  disk.faults.clear()
  it.recover()
  it.verify()
})

test('M23: emptied nodes join the recovered cluster and get every shard', () => {
  const it = struck('the meta replica lags', 1)
  it.recover()
  it.verify()
  for (const machine of it.others) {
    const { name } = machine
    machine.deafGroups.clear()
    machine.wipe()
    machine.start()
    assert.equal(
      administer(it.cluster, it.survivor, { kind: 'addNode', name, peerAddress: addressOf(name) }),
      null,
    )
    it.cluster.machines.push(machine)
  }
  it.verify()
  for (const group of [0, 1, 2]) assert.equal(groupOn(it.survivor, group).cluster.voters.length, 3)
})

extendedTest('M23: a recovery resumes after a crash at every step that follows the confirmation', () => {
  const it = struck('a shard lags', 2)
  const { disk } = it.survivor.sim
  const files = disk.folders.paths().map((path) => [path, must(disk.peek(path), path)] as const)
  let resumed = 0
  for (let isDone = false, delay = 0; !isDone; delay += 7) {
    it.survivor.kill()
    for (const path of disk.folders.paths()) disk.lose(path)
    for (const [path, bytes] of files) disk.store(path, Buffer.from(bytes))
    const { world } = it.cluster
    let endAt = Number.POSITIVE_INFINITY
    const confirm = (_survey: unknown, answer: (isConfirmed: boolean) => void): void => {
      endAt = world.eventCount + delay
      answer(true)
    }
    it.run(it.survivor.sim.start(), { confirm }, (error, _) => {
      assert.ifError(error)
      isDone = true
    })
    world.runUntil(() => world.eventCount >= endAt || isDone, 'the crash')
    it.survivor.crash()
    if (disk.peek('/data/IDENTITY')?.includes('unfinished')) resumed++
    try {
      it.recover()
    } catch (error) {
      assert.equal(errorCode(error), 'ALONE')
    }
    it.verify()
  }
  assert.ok(resumed >= 5, `${resumed} recoveries were resumed`)
})

test('M23: a shard that lacks a deleted record is refused', () => {
  const it = new ShardDisaster(3)
  it.lag(it.shard)
  const record = appendRecord(it.cluster, it.survivor)
  const { sharding } = must(it.survivor.node, 'node').engine
  it.cluster.until('all reports', () => sharding.reportedByAll.version === record)
  it.cluster.ask(it.survivor, (node, answer) => node.group.submit(deleteRecordsCommand(record), answer))
  it.cluster.ask(it.survivor, (node, answer) =>
    node.group.checkpoint((checkpoint) => answer(checkpoint?.snapshot.release() ?? true)),
  )
  it.strike()
  assertRefused(it, () => it.recover(), /lacks catalog record \d+, which the meta group has deleted/)
})

/** The position of the first command that a recovery finds to be poisoned. */
function poisoned(t: TestContext, it: ShardDisaster, poison: string): LogPosition {
  t.after(
    intercept(KvEngine.prototype, 'executeWrite', ({ original }, command, ...rest) => {
      if (command.args.some((arg) => arg.includes(poison))) throw new Error('injected bug')
      return original(command, ...rest)
    }),
  )
  try {
    it.recover()
  } catch (error) {
    if (error instanceof ReplayCrash) return error.position
    throw error
  }
  assert.fail('the replay did not crash')
}

describe('R21 with shards', () => {
  test('a command of a shard is named and skipped', (t) => {
    const it = new ShardDisaster(4, LARGE_MEMTABLE)
    const key = `{${it.ownerIn(it.shard)}}list`
    for (const item of ['before', 'poison', 'after']) it.inShard(it.shard, 'rpush', key, item)
    it.strike()
    const position = poisoned(t, it, 'poison')
    assert.equal(position.shard, it.shard)
    assertRefused(it, () => it.recover({ skips: [{ ...position, shard: 3 }] }), /no command at shard3:/)
    const { skipped } = it.recover({ skips: [position] })
    assert.deepEqual(
      skipped.map(({ shard, description }) => [shard, description]),
      [[it.shard, `RPUSH on "${key}"`]],
    )
    it.verify()
    assert.match(it.inShard(it.shard, 'lrange', key, '0', '-1'), /^\*2\s.*before.*after/s)
  })

  test('a single node asks before it ends a shard early, and a record of a shard cannot be skipped', () => {
    const it = new ShardDisaster(7, LARGE_MEMTABLE)
    it.strike()
    it.recover()
    it.verify()
    const lastEntry = (group: number): number =>
      must(groupOn(it.survivor, group).replica, 'replica').applier.index
    const applying = (group: number): LogPosition => {
      const { sharding } = groupOn(it.survivor, group).state
      const { version } = sharding
      it.cluster.until('a record', () => sharding.version > version)
      return inShard({ index: lastEntry(group), command: 0 }, group)
    }
    askSql(it.survivor, 'CREATE NAMESPACE later', () => {})
    const [stored, applied] = [applying(META_GROUP), applying(1)]
    it.pause()
    it.strike()
    assertRefused(it, () => it.recover({ skips: [applied] }), /in shard 1 cannot be skipped/)
    const cut: number[] = []
    const confirmCuts = (shards: readonly SurveyedShard[], answer: (isConfirmed: boolean) => void): void => {
      cut.push(...shards.map(({ shard }) => shard))
      answer(false)
    }
    assertRefused(it, () => it.recover({ skips: [stored], confirmCuts }), /DECLINED/)
    assert.deepEqual(cut, [1, 2])
  })

  for (const isFlushed of [false, true])
    test(`a skipped catalog change ${isFlushed ? 'must not be in a manifest' : 'ends the shards'}`, (t) => {
      const it = new ShardDisaster(5, LARGE_MEMTABLE)
      it.stopWriting()
      it.sql('CREATE USER TABLE app.poison (id INT PRIMARY KEY)')
      it.sql("CREATE USER later WITH PASSWORD 'a long password' ROLE user")
      if (isFlushed) it.cluster.ask(it.survivor, (_node, answer) => compact(it.survivor, answer))
      it.strike()
      const skips = [poisoned(t, it, 'poison')]
      if (isFlushed) return assertRefused(it, () => it.recover({ skips }), /shard 1 has already stored/)
      it.recover({ skips })
      assert.ok(it.survey?.shards.every(({ cutIndex }) => cutIndex > 0))
      it.verify()
      assert.throws(() => it.sql('SELECT * FROM app.poison'), /'poison' not found/)
    })
})

/** The broken variants of the design, the disaster that shows each, and the violation. */
const BUGS: Record<string, readonly [() => () => void, DisasterName, RegExp]> = {
  'a shard keeps records that the meta group has lost': [
    () => patch(ShardRecovery.prototype, 'metaHasRecord', () => (_number, _digest, done) => done(null, true)),
    'the meta replica lags',
    /catalogs differ|the schema changed repeatedly/,
  ],
  'records are compared by number': [
    () =>
      intercept(ShardRecovery.prototype, 'metaHasRecord', ({ original }, number, digest, done) => {
        const undo = patch(Buffer.prototype, 'equals', () => () => true)
        original(number, digest, (...completion) => {
          undo()
          done(...completion)
        })
      }),
    'an uncommitted record has the number of another',
    /catalogs differ/,
  ],
  'a shard is accepted although it lacks the end of a task': [
    () => patch(ShardRecovery.prototype, 'unfinishedTaskError', () => () => null),
    'a shard lacks an index that is ready',
    /an index lacks a row/,
  ],
  'the results of open tasks survive': [
    () => patch(Sharding.prototype, 'restartBackfills', () => () => {}),
    'a shard lacks the work that it has reported for an open task',
    /a row violates a validated constraint/,
  ],
  'the delivered position of an outbox survives': [
    () =>
      intercept(Sharding.prototype, 'resetReport', ({ self, original }, shard) => {
        const { delivered } = self.reportOf(shard.group)
        original(shard)
        self.updateReport(shard.group, { delivered })
      }),
    'a shard lags',
    /the groups to settle|a new message is lost/,
  ],
}

for (const [bug, [inject, name, violation]] of Object.entries(BUGS))
  extendedTest(`M23, injected bug: ${bug}`, () => {
    const it = struck(name, 6)
    const undo = inject()
    try {
      it.recover()
    } finally {
      undo()
    }
    assert.throws(() => it.verify(), violation)
  })
