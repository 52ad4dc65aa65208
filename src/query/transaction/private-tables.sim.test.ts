/** Large loads are interrupted, backed up and recovered at each of their log entries (P23). */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { Entry } from '../../protocol/entry.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { checkAllTables } from '../../testing/engine/table-invariants.ts'
import { extendedTest } from '../../testing/extended.ts'
import { InMemoryBackup } from '../../testing/node-sim/in-memory-backup.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import type { NodeSimParams } from '../../testing/node-sim/params.ts'
import { Survivor } from '../../testing/node-sim/recovered-cluster.ts'
import { recoverOn, restoreOn } from '../../testing/node-sim/restore-helpers.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { orThrow } from '../../testing/or-throw.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

// Other test files share this process, and are loaded before any test runs.
let restoreLimit = (): void => {}
before(() => {
  restoreLimit = lowerRowLimit()
})
after(() => restoreLimit())

interface Load {
  /** Creates the tables `t` and `u`. */
  readonly setUp: string
  readonly text: string
  readonly input?: string
  readonly answer: string
  /** What CONTENT returns. */
  readonly before: string
  readonly after: string
}

const CONTENT = `
  SELECT (SELECT count(*) || ' ' || coalesce(sum(v), 0) FROM t WHERE v >= 0),
    (SELECT count(*) || ' ' || coalesce(sum(id), 0) FROM u),
    (SELECT string_agg(indexname, ' ' ORDER BY indexname) FROM pg_indexes WHERE tablename = 't')`

const LOADS: Record<string, Load> = {
  COPY: {
    setUp: `
      CREATE TABLE u (id int PRIMARY KEY); CREATE TABLE t (id int PRIMARY KEY, v int REFERENCES u);
      CREATE INDEX by_v ON t (v); INSERT INTO u VALUES (1), (2)`,
    text: 'COPY t FROM STDIN',
    input: Array.from({ length: 30 }, (_, at) => `${at + 1}\t2\n`).join(''),
    answer: 'COPY 30',
    before: '0 0,2 3,by_v t_pkey',
    after: '30 60,2 3,by_v t_pkey',
  },
  // Two tables become private, and the commit stages the upsert, which replaces a row that is staged already.
  'INSERT … SELECT': {
    setUp: `
      CREATE TABLE t (id int PRIMARY KEY, v int); CREATE INDEX by_v ON t (v);
      CREATE TABLE u (id int REFERENCES t DEFERRABLE INITIALLY DEFERRED)`,
    text: `
      INSERT INTO u SELECT generate_series(1, 14); INSERT INTO t SELECT id, 2 FROM u;
      INSERT INTO t VALUES (1, 2) ON CONFLICT (id) DO UPDATE SET v = 3`,
    answer: 'INSERT 0 14,INSERT 0 14,INSERT 0 1',
    before: '0 0,0 0,by_v t_pkey',
    after: '14 29,14 105,by_v t_pkey',
  },
  // The commit also carries a row of a table that is not private.
  'ADD PRIMARY KEY': {
    setUp: `
      CREATE TABLE t (id int, v int); CREATE INDEX by_v ON t (v); CREATE TABLE u (id int);
      INSERT INTO t SELECT n, 1 FROM generate_series(1, 25) n; INSERT INTO u VALUES (1)`,
    text: 'ALTER TABLE t ADD PRIMARY KEY (id); UPDATE u SET id = 2',
    answer: 'ALTER TABLE,UPDATE 1',
    before: '25 25,1 1,by_v',
    after: '25 25,1 2,by_v t_pkey',
  },
}

const nodeOf = ({ node }: Machine) => must(node, 'node')
const logOf = (machine: Machine) => nodeOf(machine).storage.log.group(META_GROUP)
const appliedOn = (machine: Machine): number => must(nodeOf(machine).group.replica, 'replica').applier.index
const tableIdOn = (machine: Machine) => nodeOf(machine).engine.tables.definitions.table('default', 't')?.id

function run(cluster: SmallCluster, machine: Machine, text: string, input = ''): string {
  const client = new SimSqlConnection(cluster, machine)
  const answer = client.run(text, input)
  assert.doesNotMatch(answer, /^(ERROR|FATAL)/, text)
  machine.sim.process.schedule(0, 'close', () => client.connection.close())
  return answer
}

/** Small memtables put staged records into SSTables. By default, the whole log stays readable. */
function newCluster(more: Partial<NodeSimParams> = {}): SmallCluster {
  const params = { memtableBytes: 16 * 1024, cacheBytes: 2 ** 20, trailingLogBytes: 2 ** 20 }
  return new SmallCluster({ params: { ...params, latencyMs: 0.1, syncMs: 0.5, ...more } })
}

/** Sends the load through a follower. */
function begin(cluster: SmallCluster, load: Load, isSetUp = false) {
  const { leader, follower: gateway } = cluster
  if (!isSetUp) run(cluster, gateway, `DROP TABLE IF EXISTS t, u; ${load.setUp}`)
  cluster.until('the leader has the tables', () => appliedOn(leader) >= appliedOn(gateway))
  const client = new SimSqlConnection(cluster, gateway)
  client.send(load.text, load.input)
  return { leader, gateway, client }
}

/** Waits until the running nodes are at rest, checks their records, and returns whether they have the load. */
function verify(cluster: SmallCluster, load: Load): boolean {
  const machines = cluster.machines.filter(({ node }) => node !== null)
  const [first] = machines as [Machine]
  const isAtRest = (machine: Machine): boolean =>
    nodeOf(machine).engine.locks.stats.holders === 0 && appliedOn(machine) === logOf(first).lastIndex()
  cluster.until('the locks to be gone', () => machines.every(isAtRest))
  const content = run(cluster, first, CONTENT)
  if (content !== load.before) assert.equal(content, load.after)
  const replicas = machines.map((machine) => {
    const records = cluster.ask<readonly Row[]>(machine, ({ storage }, answer) =>
      storage.store.fetchRange('', null, 100_000, orThrow(answer)),
    )
    return checkAllTables(records, nodeOf(machine).engine.tables)
  })
  for (const replica of replicas) assert.deepEqual(replica, replicas[0])
  return content === load.after
}

type Fault = (cluster: SmallCluster, gateway: Machine, leader: Machine, entries: number) => void

const FAULTS: Record<string, Fault> = {
  // Waiting for its lease to expire is slow, so it mostly comes back at once.
  'the gateway node dies': (cluster, gateway, _leader, entries) => {
    gateway.crash()
    if (entries !== 5) cluster.startAll()
  },
  'the leader dies': (_cluster, _gateway, leader) => leader.kill(),
  'all nodes lose power': (cluster) => {
    for (const machine of cluster.machines) machine.crash()
    cluster.startAll()
  },
}

/** Runs the load, and calls `visit` after each entry that the leader applies. Returns the index of the commit. */
function runInSteps(cluster: SmallCluster, load: Load, visit: (leader: Machine) => void): number {
  const { leader, gateway, client } = begin(cluster, load)
  const [oldId, first] = [tableIdOn(leader), appliedOn(leader)]
  let index = first
  for (let isCommitted = false; !isCommitted;) {
    cluster.until('the next entry', () => appliedOn(leader) > index)
    index = appliedOn(leader)
    isCommitted = tableIdOn(leader) !== oldId
    gateway.sim.pause()
    visit(leader)
    gateway.sim.resume()
  }
  assert.equal(client.wait(), load.answer)
  assert.ok(index - first > 5, `The load took only ${index - first} entries`)
  return index
}

interface Recovery {
  /** The name of the new cluster's only node. */
  readonly name: string
  readonly hasLoad: boolean
  prepare(machine: Machine): void
}

/** The cluster that was made from just before the commit has had the most to drop, and must accept the load again. */
function verifyRecoveries(load: Load, recoveries: readonly Recovery[]): void {
  const clusters = recoveries.map(({ name, hasLoad, prepare }) => {
    const before = ([machine]: readonly Machine[]): void => prepare(must(machine, name))
    // With the seed of the old cluster, the node would draw its old identity again.
    const cluster = new SmallCluster({ names: [name], before, seed: 1 })
    assert.equal(nodeOf(cluster.leader).engine.locks.stats.holders, 0)
    assert.equal(verify(cluster, load), hasLoad)
    return cluster
  })
  const cluster = must(clusters[recoveries.findLastIndex(({ hasLoad }) => !hasLoad)], 'cluster')
  assert.equal(run(cluster, cluster.leader, load.text, load.input), load.answer)
  assert.ok(verify(cluster, load))
}

for (const [name, load] of Object.entries(LOADS)) {
  for (const [fault, inject] of Object.entries(FAULTS)) {
    test(`P23: ${name} is all there or not at all, if ${fault} at any of its entries`, () => {
      const cluster = newCluster()
      const outcomes: boolean[] = []
      for (let entries = 1, wasAnswered = false; !wasAnswered; entries++) {
        const { leader, gateway, client } = begin(cluster, load, outcomes.at(-1) === false)
        const { process } = gateway.sim
        const index = logOf(leader).lastIndex() + entries
        // The gateway node has the entry and does not know whether it is committed.
        cluster.until('the entry', () => logOf(gateway).lastIndex() >= index || client.answer !== null)
        wasAnswered = client.answer !== null
        inject(cluster, gateway, leader, entries)
        const answer = process.alive ? client.wait() : client.answer
        const hasLoad = verify(cluster, load)
        if (answer !== null) assert.deepEqual([answer, hasLoad], [load.answer, true], `at entry ${entries}`)
        outcomes.push(hasLoad)
        cluster.startAll()
      }
      assert.equal(outcomes.includes(false), fault !== 'the leader dies', 'A load outlives only its leader')
    })
  }

  extendedTest(`P23: a backup from any entry of ${name} has all of it or none`, () => {
    const cluster = newCluster()
    const backups: InMemoryBackup[] = []
    const commit = runInSteps(cluster, load, (leader) => backups.push(new InMemoryBackup(cluster, leader)))
    const recoveries = backups.map((backup) => ({
      name: 'new',
      hasLoad: backup.head.index >= commit,
      prepare: (machine: Machine) => restoreOn(machine, backup),
    }))
    verifyRecoveries(load, recoveries)
  })
}

const COPY = must(LOADS.COPY, 'load')

test('P23: point-in-time recovery to any entry of a load has all of it or none', () => {
  const cluster = newCluster()
  const backups: InMemoryBackup[] = []
  const commit = runInSteps(cluster, COPY, (leader) => {
    if (backups.length === 0) backups.push(new InMemoryBackup(cluster, leader))
  })
  const backup = must(backups[0], 'backup')
  const log = logOf(cluster.leader).entries(backup.head.index + 1, commit + 1, 2 ** 30) as readonly Entry[]
  const recoveries = log.map(({ index }, at) => {
    const archive = [log.slice(0, at + 1)]
    const prepare = (machine: Machine) =>
      restoreOn(machine, backup, { entries: { next: (done) => done(null, archive.pop() ?? []) } })
    return { name: 'new', hasLoad: index === commit, prepare }
  })
  verifyRecoveries(COPY, recoveries)
})

test('P23: unsafe recovery from any entry of a load has all of it or none', () => {
  const survivors: Survivor[] = []
  runInSteps(newCluster(), COPY, (leader) => survivors.push(new Survivor(leader)))
  const recoveries = survivors.map((survivor) => ({
    name: survivor.name,
    hasLoad: survivor === survivors.at(-1),
    prepare(machine: Machine) {
      survivor.putOn(machine.sim.disk)
      recoverOn(machine)
    },
  }))
  verifyRecoveries(COPY, recoveries)
})

for (const end of ['COMMIT', 'ROLLBACK']) {
  test(`P23: a node that catches up by snapshot in the middle of a load can take part in its ${end}`, () => {
    const cluster = newCluster({ trailingLogBytes: 0, segmentBytes: 64 * 1024, memtableLogBytes: 16 * 1024 })
    const { leader, follower: gateway } = cluster
    const late = must(
      cluster.machines.find((each) => each !== leader && each !== gateway),
      'third node',
    )
    run(cluster, gateway, COPY.setUp)
    const missed = logOf(late).lastIndex() + 1
    late.kill()
    const client = new SimSqlConnection(cluster, gateway)
    assert.equal(client.run(`BEGIN; ${COPY.text}`, COPY.input), `BEGIN,${COPY.answer}`)
    while (logOf(leader).firstIndex() <= missed + 20)
      cluster.run(leader, ['set', 'filler', 'x'.repeat(20_000)])
    cluster.startAll()
    assert.ok(logOf(late).firstIndex() > missed, 'It has installed a snapshot')
    assert.equal(run(cluster, late, CONTENT), COPY.before)
    leader.kill()
    assert.equal(client.run(end), end)
    assert.equal(verify(cluster, COPY), end === 'COMMIT')
  })
}
