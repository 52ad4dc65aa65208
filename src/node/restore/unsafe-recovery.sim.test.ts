/** Tests of unsafe recovery: after a permanent loss of quorum, one member becomes a cluster with all its data. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TokenKey } from '../../engine/accounts/token-keys.ts'
import type { TableJob } from '../../engine/tables/maintenance/definitions.ts'
import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { addressOf, DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../../testing/node-sim/machine.ts'
import { recoverOn } from '../../testing/node-sim/restore-helpers.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'
import type { RecoverySurvey } from './survey.ts'
import { unsafeRecover } from './unsafe-recovery.ts'

const KEYS = 40

interface Killed {
  readonly cluster: SmallCluster
  /** The member to recover, and the only machine that startAll() starts. */
  readonly survivor: Machine
  readonly others: readonly Machine[]
}

/** Three nodes that were killed together right after the last of some writes was acknowledged. */
function killed(seed = 11): Killed {
  const cluster = new SmallCluster({ seed })
  for (let i = 0; i < KEYS; i++) cluster.run(cluster.leader, ['set', `k${i}`, `${i} `.repeat(100)])
  for (const machine of cluster.machines) machine.kill()
  // The node that would win an election has all acknowledged writes.
  const sizes = cluster.machines.map((machine) => lastIndexOf(machine))
  const survivor = must(cluster.machines[sizes.indexOf(Math.max(...sizes))], 'machine')
  const others = cluster.machines.filter((machine) => machine !== survivor)
  cluster.machines.splice(0, cluster.machines.length, survivor)
  return { cluster, survivor, others }
}

function lastIndexOf(machine: Machine): number {
  let lastIndex = 0
  const look = (survey: RecoverySurvey): boolean => {
    ;({ lastIndex } = survey)
    return false
  }
  assert.throws(() => recoverOn(machine, look), /DECLINED/)
  return lastIndex
}

const tokenKeysAt = (cluster: SmallCluster, machine: Machine, id: number | null): readonly TokenKey[] =>
  cluster.ask(machine, (node, answer) => node.accounts.tokenKeys(id, optionsOf(machine, node), answer))

test('tokens of the former cluster end with it', () => {
  const cluster = new SmallCluster({ names: ['n1', 'n2'] })
  const [survivor, other] = cluster.machines as [Machine, Machine]
  const [before] = tokenKeysAt(cluster, survivor, null)
  for (const machine of cluster.machines) machine.kill()
  recoverOn(survivor)
  cluster.machines.splice(cluster.machines.indexOf(other), 1)
  cluster.startAll()
  assert.deepEqual(tokenKeysAt(cluster, survivor, 1), [])
  const [after] = tokenKeysAt(cluster, survivor, null)
  assert.notDeepEqual(after?.secret, must(before, 'key').secret)
})

function assertWhole(cluster: SmallCluster, machine: Machine, what = ''): void {
  for (let i = 0; i < KEYS; i++)
    assert.match(cluster.run(machine, ['get', `k${i}`]), new RegExp(`\\r\\n${i} ${i} `), `key ${i} ${what}`)
  assert.equal(cluster.run(machine, ['dbsize']), `:${KEYS}\r\n`)
}

test('the survivor of three goes on with all that was acknowledged, and starts with its old list', () => {
  const { cluster, survivor, others } = killed()
  const surveys: RecoverySurvey[] = []
  const recovered = recoverOn(survivor, (survey) => surveys.push(survey) > 0)
  const names = others.map(({ name }) => name).sort()
  assert.deepEqual(
    surveys[0]?.others.map(({ name }) => name),
    names,
  )
  assert.equal(surveys[0]?.role, 'voter')
  cluster.startAll()
  const { clusterId } = must(survivor.node, 'node').status()
  assert.equal(clusterId, must(recovered, 'answer').clusterId)
  assert.notEqual(clusterId, surveys[0]?.clusterId)
  assertWhole(cluster, survivor)
  assert.match(cluster.notes.join('\n'), /--cluster lists .*, which are not members/)
})

test('R8: old members that start again neither reach the new cluster nor are reached; emptied they join', () => {
  const { cluster, survivor, others } = killed()
  recoverOn(survivor)
  const [first, second] = others as [Machine, Machine]
  for (const machine of others) machine.start()
  cluster.startAll()
  cluster.run(survivor, ['set', 'k0', '0 0 new'])
  cluster.pass(10_000)
  assert.deepEqual(namesIn(survivor), [survivor.name])
  assert.equal(
    cluster.run(first, ['set', 'k0', 'old']),
    '+OK\r\n',
    'two of three are a majority of the old cluster',
  )
  assert.match(cluster.run(survivor, ['get', 'k0']), /0 0 new/)
  assert.match(cluster.notes.join('\n'), /different cluster: /)
  for (const machine of [first, second]) {
    machine.wipe()
    machine.start()
    const request = { kind: 'addNode', name: machine.name, peerAddress: addressOf(machine.name) } as const
    const added = cluster.ask<string>(survivor, (node, answer) =>
      node.admin(request, (error) => answer(error ?? 'done')),
    )
    assert.equal(added, 'done')
  }
  cluster.machines.push(first, second)
  cluster.startAll()
  for (const machine of cluster.machines) assertWhole(cluster, machine)
})

test('a recovery that ended at any moment goes on, and no node starts from what it left', () => {
  for (let events = 1, isWhole = false; !isWhole; events += 1 + Math.floor(events / 3)) {
    const { cluster, survivor } = killed(events)
    const end = events % 2 === 0 ? 'kill' : 'crash'
    isWhole = recoverOn(survivor, () => true, { events, end }) !== null
    const identity = String(survivor.sim.disk.peek('/data/IDENTITY'))
    if (identity.includes('unfinished')) {
      assert.throws(() => cluster.startAll(), /unfinished 'kvorum recover': run the same command again/)
      survivor.kill()
      recoverOn(survivor, () => assert.fail('it was asked before'))
    } else if (!isWhole && !isAlone(survivor)) recoverOn(survivor)
    cluster.startAll()
    assertWhole(cluster, survivor, `${end} after ${events} events`)
  }
})

test('what cannot be recovered is refused by name, and left as it was', () => {
  const { cluster, survivor, others } = killed()
  const refusal = (machine: Machine): string => {
    try {
      recoverOn(machine)
    } catch (error) {
      return `${errorCode(error)} ${(error as Error).message}`
    }
    return 'done'
  }
  assert.match(refusal(cluster.machine('fresh', [])), /^NO_NODE .*\/data is not the data directory of a node/)
  const [damaged, cut] = others as [Machine, Machine]
  const segment = must(
    damaged.sim.disk.folders.paths().find((path) => path.endsWith('.seg')),
    'segment',
  )
  damaged.sim.disk.flipBit(segment, 5_000)
  assert.match(refusal(damaged), /^CORRUPT .*\.seg at offset \d+/)
  for (const path of cut.sim.disk.folders.paths()) if (path.endsWith('.seg')) cut.sim.disk.lose(path)
  assert.match(refusal(cut), /^INCOMPLETE .*\/data\/log: /)
  recoverOn(survivor)
  assert.match(refusal(survivor), /^ALONE /)
  cluster.startAll()
  assertWhole(cluster, survivor)
})

test('clients notice the new cluster by every number, and files of its tables begin anew', () => {
  const cluster = new SmallCluster({ names: ['n1', 'n2'] })
  const [survivor, other] = cluster.machines as [Machine, Machine]
  cluster.run(survivor, ['set', 'key', 'value'])
  cluster.run(survivor, ['set', 'short', 'life', 'PX', '8000'])
  const before = must(survivor.node, 'node')
  const { revision, clusterId } = before.status()
  const { lastSeq } = before.engine.tables
  survivor.sim.disk.folders.makeFolder('/data/storage')
  survivor.sim.disk.folders.create('/data/storage/kvorum-storage.json')
  for (const machine of [survivor, other]) machine.kill()
  cluster.machines.splice(0, 2, survivor)
  const { filesIn } = must(recoverOn(survivor), 'answer')
  assert.match(filesIn, /^\/data\/storage-before-[0-9a-f]{8}$/)
  assert.notEqual(survivor.sim.disk.peek(`${filesIn}/kvorum-storage.json`), null)
  cluster.startAll()
  const after = must(survivor.node, 'node')
  assert.ok(after.status().revision >= revision + 1_000_000_000)
  assert.notEqual(after.status().clusterId, clusterId)
  const hourMs = 3_600_000
  assert.ok(after.engine.tables.lastSeq > lastSeq + hourMs)
  assert.equal(after.engine.sessionCount, 1, 'sessions of old processes are closed')
  assert.match(cluster.run(survivor, ['get', 'short']), /life/, 'lifetimes go on')
  cluster.pass(8_000)
  assert.equal(cluster.run(survivor, ['get', 'short']), '$-1\r\n')
})

test('the first flush of the new cluster writes all rows of all users again', () => {
  const cluster = new SmallCluster({ names: ['n1', 'n2'] })
  const [survivor, other] = cluster.machines as [Machine, Machine]
  const run = (text: string): unknown => runSql(cluster, survivor, text)
  const written = (): number => {
    const flushed = (): TableJob | undefined => survivor.node?.engine.tables.maintenance.jobs.at(-1)
    run('STORAGE FLUSH TABLE notes')
    cluster.until('the flush to end', () => flushed()?.state === 'completed')
    return flushed()?.rows ?? 0
  }
  run(
    "CREATE NAMESPACE app; CREATE USER TABLE notes (id INT PRIMARY KEY) WITH (FLUSH_POLICY = 'interval:86399')",
  )
  run(
    "INSERT INTO notes (id) VALUES (1); EXECUTE AS USER 'ann' (INSERT INTO notes (id) VALUES (1), (2), (3))",
  )
  assert.equal(written(), 4)
  run("EXECUTE AS USER 'ann' (DELETE FROM notes WHERE id = 3)")
  assert.equal(written(), 1)
  for (const machine of [survivor, other]) machine.kill()
  cluster.machines.splice(0, 2, survivor)
  assert.notEqual(recoverOn(survivor), null)
  cluster.startAll()
  // Includes the tombstone of the deleted row.
  assert.equal(written(), 4)
  assert.match(String(run('STORAGE FLUSH TABLE notes')), /skipped/)
})

test('a recovery that finds no room says so and comes to rest; with room it goes on', () => {
  const { cluster, survivor } = killed()
  const { disk, world } = survivor.sim
  disk.failNext({ operation: 'write', path: '.tbl', code: 'ENOSPC', count: Number.POSITIVE_INFINITY })
  let message = ''
  const seams = survivor.sim.start()
  const options = { folder: DATA_DIRECTORY, seams, collectionShape: SMALL_COLLECTIONS }
  unsafeRecover({ ...options, confirm: (_survey, answer) => answer(true) }, (error, _) => {
    message = error?.message ?? 'done'
  })
  world.runUntil(() => message !== '', 'an answer')
  assert.match(message, /^Cannot write to \/data\/store: .*ENOSPC/)
  const events = world.eventCount
  world.runFor(60_000)
  assert.ok(world.eventCount - events < 20, 'a command ends')
  survivor.kill()
  disk.faults.clear()
  assert.notEqual(recoverOn(survivor), null)
  cluster.startAll()
  assertWhole(cluster, survivor)
})

test('a removal that was never committed makes no cluster of one', () => {
  const cluster = new SmallCluster({ names: ['n1', 'n2'] })
  const [survivor, other] = cluster.machines as [Machine, Machine]
  const leader = cluster.leader
  const lost = leader === survivor ? other : survivor
  lost.kill()
  leader.ask({ kind: 'removeNode', name: lost.name }, () => {})
  cluster.pass(300)
  leader.kill()
  const surveys: RecoverySurvey[] = []
  assert.notEqual(
    recoverOn(leader, (survey) => surveys.push(survey) > 0),
    null,
  )
  assert.deepEqual(
    surveys[0]?.others.map(({ name }) => name),
    [lost.name],
  )
  cluster.machines.splice(0, 2, leader)
  cluster.startAll()
})

function namesIn(machine: Machine): string[] {
  const { peers } = must(machine.node, 'node').status()
  return peers.map(({ member }) => member.name)
}

/** The last step completed without being reported. */
function isAlone(machine: Machine): boolean {
  try {
    recoverOn(machine, () => false)
  } catch (error) {
    return errorCode(error) === 'ALONE'
  }
  return false
}
