/**
 * Tests of R12 on simulated nodes: clocks that are days off, suspended machines and failing leaders. None of these
 * makes a TTL expire early, and an expired key never reappears.
 */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ExecuteResult } from '../../api/execute.ts'
import { commandTable } from '../../engine/commands/command-table.ts'
import { encodeRandomStart } from '../../engine/values/any/scan.ts'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import type { Machine } from './machine.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'

const SECOND = 1_000
const HOUR = 3_600 * SECOND
const DAY = 24 * HOUR
const WEEK_S = '604800'

function integer(reply: string): number {
  const found = /^:(-?\d+)\r\n$/.exec(reply)
  return Number(must(found, `integer in ${JSON.stringify(reply)}`)[1])
}

/** Kills every process, waits `outageMs`, lets `set` change the clocks, and restarts them. */
function restartAll(
  cluster: SmallCluster,
  outageMs: number,
  set: (machines: readonly Machine[]) => void,
): void {
  for (const machine of cluster.machines) machine.kill()
  if (outageMs > 0) cluster.pass(outageMs)
  set(cluster.machines)
  cluster.startAll()
}

function killLeader(cluster: SmallCluster): void {
  const { leader } = cluster
  leader.kill()
  cluster.until('another leader', () =>
    cluster.machines.some((machine) => machine !== leader && machine.node?.status().role === 'leader'),
  )
}

/** For conditions that run commands, which take no simulated time by themselves. */
function poll(cluster: SmallCluster, what: string, condition: () => boolean): void {
  for (let polls = 0; !condition(); polls++) {
    assert.ok(polls < 4_000, `${what}: not reached`)
    cluster.pass(5)
  }
}

function stale(cluster: SmallCluster, machine: Machine, ...words: string[]): string {
  return cluster.run(machine, words, { consistency: 'stale' })
}

describe('R12: wrong clocks', () => {
  test('R12: no restart with one of them 1000 days ahead ends a lifetime, whoever leads', () => {
    const cluster = new SmallCluster()
    assert.equal(cluster.run(cluster.leader, ['set', 'k', 'v', 'EX', WEEK_S]), '+OK\r\n')
    const leaders = new Set<string>()
    // The leader is random; a dozen or more restarts cover both cases.
    for (let i = 0; i < 12 || (leaders.size < 2 && i < 60); i++) {
      const wrong = must(cluster.machines[i % 3], 'machine')
      restartAll(cluster, 0, () => wrong.sim.time.jump(1_000 * DAY))
      leaders.add(`${cluster.leader === wrong}`)
      const leftS = integer(cluster.run(cluster.follower, ['ttl', 'k']))
      assert.ok(leftS >= 604_800 - 20 && leftS <= 604_800, `${leftS} s left after ${i + 1} restarts`)
      wrong.sim.time.jump(-1_000 * DAY)
    }
    assert.equal(leaders.size, 2, 'the wrong clock led at times, and at times not')
  })

  test('R12: a new cluster takes times of clients as its right clocks show them', () => {
    for (const wrongAt of [0, 1, 2]) {
      const cluster = new SmallCluster({
        names: ['n1', 'n2', 'n3'],
        before: (machines) => must(machines[wrongAt], 'machine').sim.time.jump(1_000 * DAY),
      })
      const right = must(cluster.machines[(wrongAt + 1) % 3], 'machine')
      const inAnHour = Math.round(right.sim.time.wallMs() / SECOND) + 3_600
      assert.equal(cluster.run(right, ['set', 'lock', 'x', 'EXAT', `${inAnHour}`]), '+OK\r\n')
      const leftS = integer(cluster.run(cluster.follower, ['ttl', 'lock']))
      assert.ok(Math.abs(leftS - 3_600) <= 2, `${leftS} s left`)
      assert.equal(integer(cluster.run(right, ['expiretime', 'lock'])), inAnHour)
    }
  })

  test('R12: a clock that is set changes what times of clients mean, and no lifetime', () => {
    const cluster = new SmallCluster({ names: ['n1'] })
    const { leader } = cluster
    cluster.run(leader, ['set', 'lock', 'x', 'PX', '20000'])
    leader.sim.time.jump(HOUR)
    cluster.pass(2 * SECOND)
    const leftMs = integer(cluster.run(leader, ['pttl', 'lock']))
    assert.ok(leftMs > 17_000 && leftMs <= 18_000, `${leftMs} ms left`)
    const past = Math.round(leader.sim.time.wallMs()) - 2 * SECOND
    cluster.run(leader, ['set', 'past', 'x', 'PXAT', `${past}`])
    assert.equal(cluster.run(leader, ['get', 'past']), '$-1\r\n')
  })

  test('R12: an outage of a whole cluster is part of every lifetime', () => {
    const cluster = new SmallCluster()
    cluster.run(cluster.leader, ['set', 'short', 'v', 'EX', '3600'])
    cluster.run(cluster.leader, ['set', 'long', 'v', 'EX', '10800'])
    restartAll(cluster, 2 * HOUR, () => {})
    assert.equal(cluster.run(cluster.leader, ['get', 'short']), '$-1\r\n')
    const leftS = integer(cluster.run(cluster.leader, ['ttl', 'long']))
    assert.ok(Math.abs(leftS - 3_600) <= 5, `${leftS} s left`)
  })

  test('R12: a clock that is off leads like any other, and is told of', () => {
    const cluster = new SmallCluster()
    const { leader } = cluster
    leader.sim.time.jump(-DAY)
    cluster.pass(10 * SECOND)
    assert.equal(cluster.leader, leader)
    const warnings = cluster.notes.filter((note) => note.includes('clock_skewed'))
    assert.equal(warnings.length, 1)
    assert.ok(warnings[0]?.startsWith(leader.name))
  })
})

describe('R12: machines that sleep', () => {
  test('R12: what they slept counts, to the second', () => {
    const cluster = new SmallCluster({ names: ['n1'] })
    const { leader } = cluster
    cluster.run(leader, ['set', 'lock', 'x', 'PX', '20000'])
    cluster.run(leader, ['set', 'long', 'x', 'EX', '7200'])
    leader.sim.sleepFor(HOUR)
    cluster.pass(HOUR)
    assert.equal(cluster.run(leader, ['get', 'lock']), '$-1\r\n')
    const leftS = integer(cluster.run(leader, ['ttl', 'long']))
    assert.ok(Math.abs(leftS - 3_600) <= 1, `${leftS} s left`)
  })

  test('R12: a lock taken behind a sleep lasts as long as it says', () => {
    const cluster = new SmallCluster({ names: ['n1'] })
    const { leader } = cluster
    leader.sim.sleepFor(HOUR)
    cluster.pass(HOUR + 1)
    const sinceMs = cluster.world.nowMs
    cluster.run(leader, ['set', 'lock', 'x', 'PX', '10000'])
    poll(cluster, 'the lock to end', () => cluster.run(leader, ['get', 'lock']) === '$-1\r\n')
    const lastedMs = cluster.world.nowMs - sinceMs
    assert.ok(lastedMs >= 10_000 * 0.9993, `it lasted ${lastedMs} ms`)
  })
})

describe('R12: a follower that misses a change of leader', () => {
  for (const fault of ['pauseFor', 'sleepFor'] as const) {
    test(`R12: the reports that wait for it during ${fault}() do not extend a TTL`, () => {
      const cluster = new SmallCluster()
      const { leader, follower } = cluster
      const successor = must(
        cluster.machines.find((machine) => machine !== leader && machine !== follower),
        'third node',
      )
      cluster.run(leader, ['set', 'k', 'v', 'EX', '100'])
      const setMs = cluster.world.nowMs
      cluster.pass(SECOND)
      follower.sim[fault](30 * SECOND)
      leader.ask({ kind: 'transferLeader', to: successor.name }, () => {})
      cluster.pass(SECOND)
      assert.equal(cluster.leader, successor)
      for (const machine of [leader, successor]) machine.kill()
      cluster.pass(30 * SECOND)
      for (const machine of [leader, successor]) machine.start()
      cluster.until('all are ready', () => cluster.machines.every(({ node }) => node?.status().ready))
      const leftMs = integer(cluster.run(follower, ['pttl', 'k']))
      const lateMs = leftMs - (setMs + 100 * SECOND - cluster.world.nowMs)
      assert.ok(lateMs >= -70 && lateMs <= 400, `${lateMs} ms late`)
    })
  }
})

describe('R12: stale reads', () => {
  test('R12: they go on with time, on an idle cluster and on a node that is left alone', () => {
    const cluster = new SmallCluster()
    const { follower } = cluster
    cluster.run(cluster.leader, ['set', 'k', 'v', 'PX', '4000'])
    poll(cluster, 'the write here', () => stale(cluster, follower, 'get', 'k') !== '$-1\r\n')
    const before = integer(stale(cluster, follower, 'pttl', 'k'))
    cluster.pass(SECOND)
    const after = integer(stale(cluster, follower, 'pttl', 'k'))
    assert.ok(Math.abs(before - after - SECOND) <= 50, `${before} ms left, then ${after}`)
    for (const machine of cluster.machines) if (machine !== follower) machine.kill()
    cluster.pass(3 * SECOND + 100)
    assert.equal(stale(cluster, follower, 'get', 'k'), '$-1\r\n')
  })
})

function commandOf(name: string, ...args: Buffer[]): Command {
  return { spec: must(commandTable.get(name), name), database: 0, args }
}

/** Ways in which a client may learn that the only key is gone. */
const LOOKS: Readonly<Record<string, (cluster: SmallCluster, machine: Machine) => boolean>> = {
  GET: (cluster, machine) => cluster.run(machine, ['get', 'k']) === '$-1\r\n',
  SCAN: (cluster, machine) => {
    const { reply } = cluster.ask<ExecuteResult>(machine, (node, answer) =>
      node.execute(commandOf('scan', Buffer.from('0')), optionsOf(machine, node), answer),
    )
    return !reply.includes('$1\r\nk')
  },
  RANDOMKEY: (cluster, machine) => {
    const { reply } = cluster.ask<ExecuteResult>(machine, (node, answer) =>
      node.execute(
        commandOf('randomkey', encodeRandomStart(Buffer.alloc(0), 1, 7)),
        optionsOf(machine, node),
        answer,
      ),
    )
    return reply.toString() === '$-1\r\n'
  },
  'a listing': (cluster, machine) => {
    const page = {
      from: Buffer.alloc(0),
      to: null,
      reverse: false,
      limit: 10,
      maxBytes: 1_000,
      keysOnly: true,
    }
    const entries = cluster.ask<number>(machine, (node, answer) =>
      node.openListing({ ...optionsOf(machine, node), database: 0 }, (snapshot) =>
        snapshot?.page(page, (got) => {
          snapshot.release()
          answer(typeof got === 'string' ? -1 : got.entries.length)
        }),
      ),
    )
    return entries === 0
  },
}

describe('R12: what was gone is not seen again', () => {
  for (const [name, isGone] of Object.entries(LOOKS)) {
    test(`R12: by anybody, once ${name} said so and the leader died`, (t) => {
      const cluster = new SmallCluster()
      const { leader, follower } = cluster
      // Disable the expiry job: a read alone must make the expiry final.
      t.mock.method(must(leader.node, 'leader').group, 'readRange', () => {})
      cluster.run(leader, ['set', 'k', 'v', 'PX', '1000'])
      assert.ok(!isGone(cluster, follower))
      cluster.until('it to end', () => isGone(cluster, follower))
      killLeader(cluster)
      for (const look of Object.values(LOOKS)) assert.ok(look(cluster, cluster.leader))
    })
  }
})
