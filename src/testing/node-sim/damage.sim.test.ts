/** Tests of simulated nodes with corrupt files: who leads, what is served, and what the operator is told. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { Machine } from './machine.ts'
import { SmallCluster } from './small-cluster.ts'

const KiB = 1024
const SMALL = { memtableBytes: 32 * KiB, trailingLogBytes: 0, cacheBytes: 16 * KiB, valueBytes: 16 }
const KEYS = 60
const VALUE = 'v'.repeat(2 * KiB)

const cluster = (): SmallCluster => new SmallCluster({ params: SMALL })

function fill(sim: SmallCluster, machine: Machine, prefix = 'key'): void {
  for (let i = 0; i < KEYS; i++)
    assert.match(sim.run(machine, ['set', `${prefix}${i}`, `${i}${VALUE}`]), /OK/)
}

function tables(machine: Machine): string[] {
  const { folders } = machine.sim.disk
  return folders.paths().filter((path) => path.endsWith('.tbl'))
}

/** Overwrites each SSTable except its last bytes, which are needed at startup. */
function damage(machine: Machine): void {
  const { disk } = machine.sim
  assert.ok(tables(machine).length > 0, 'it has tables')
  for (const path of tables(machine)) {
    const { length } = must(disk.peek(path), path)
    disk.damage(path, 0, Buffer.alloc(length >> 1, 'x'))
  }
}

/** Reads all keys through `machine` and counts values and errors. A wrong or missing value fails. */
function readAll(sim: SmallCluster, machine: Machine): { whole: number; refused: number } {
  let whole = 0
  for (let i = 0; i < KEYS; i++) {
    const reply = sim.run(machine, ['get', `key${i}`])
    if (reply === `$${VALUE.length + String(i).length}\r\n${i}${VALUE}\r\n`) whole++
    else assert.match(reply, /^-ERR stored data is damaged and is not served\r\n$/)
  }
  return { whole, refused: KEYS - whole }
}

const statusOf = (machine: Machine) => must(machine.node, machine.name).status()

test('a damaged leader tells it, hands over, does not lead again, and goes on voting', () => {
  const sim = cluster()
  const { leader } = sim
  fill(sim, leader)
  damage(leader)
  const { refused } = readAll(sim, leader)
  assert.ok(refused > 0)
  sim.until('another leads', () =>
    sim.machines.some((machine) => statusOf(machine).role === 'leader' && machine !== leader),
  )
  const { ready, reasons, counters } = statusOf(leader)
  assert.equal(ready, false)
  assert.match(
    reasons.join(),
    /^stored data is damaged: store\/\S+\.tbl at offset \d+.*'kvorum node replace (n\d) \1 \1:/,
  )
  assert.ok((counters.damaged_places ?? 0) > 0)
  const lines = sim.notes.filter((note) => note.includes('Stored data is damaged'))
  assert.equal(lines.length, Math.min(20, counters.damaged_places ?? 0), 'one line per place, and no flood')
  const whole = sim.leader
  assert.deepEqual(readAll(sim, whole), { whole: KEYS, refused: 0 })
  const third = must(
    sim.machines.find((machine) => machine !== leader && machine !== whole),
    'third',
  )
  third.kill()
  fill(sim, whole, 'later')
  third.start()
  sim.until('the third has caught up', () => third.isUp && statusOf(third).ready)
  whole.kill()
  sim.until('the third leads', () => statusOf(third).role === 'leader')
  assert.deepEqual(readAll(sim, third), { whole: KEYS, refused: 0 })
})

test('a follower that needs a snapshot of a damaged leader gets one from the next', () => {
  const sim = cluster()
  const { leader, follower } = sim
  follower.kill()
  fill(sim, leader)
  const isCompacted = ({ node }: Machine): boolean =>
    must(node, 'node').storage.log.group(0).firstIndex() > KEYS / 2
  const others = sim.machines.filter((machine) => machine !== follower)
  sim.until('the log is given up', () => others.every(isCompacted))
  damage(leader)
  follower.start()
  sim.until('it has caught up', () => follower.isUp && statusOf(follower).ready)
  assert.notEqual(sim.leader, leader)
  assert.deepEqual(readAll(sim, follower), { whole: KEYS, refused: 0 })
  assert.ok((statusOf(leader).counters.damaged_places ?? 0) > 0)
})

test('with nobody else to ask, a follower asks a damaged leader now and then', () => {
  const sim = cluster()
  const { leader, follower } = sim
  follower.kill()
  fill(sim, leader)
  const third = must(
    sim.machines.find((machine) => machine !== leader && machine !== follower),
    'third',
  )
  third.kill()
  damage(leader)
  follower.start()
  const tries = (): number => sim.notes.filter((note) => note.includes('snapshot_receive_failed')).length
  sim.until('three tries', () => tries() === 3)
  const startMs = sim.world.nowMs
  sim.until('another', () => tries() === 4)
  assert.ok(sim.world.nowMs - startMs >= 4_000)
  third.start()
  sim.until('it has caught up', () => statusOf(follower).ready)
  assert.deepEqual(readAll(sim, follower), { whole: KEYS, refused: 0 })
})

test('without a whole node that could lead a damaged one does', () => {
  const sim = cluster()
  const { leader, follower } = sim
  fill(sim, leader)
  sim.until('all have tables', () => sim.machines.every((machine) => tables(machine).length > 0))
  for (const machine of [leader, follower]) {
    damage(machine)
    assert.ok(readAll(sim, machine).refused > 0)
  }
  const third = must(
    sim.machines.find((machine) => machine !== leader && machine !== follower),
    'third',
  )
  sim.until('the whole one leads', () => statusOf(third).role === 'leader')
  third.kill()
  sim.until('a damaged one leads', () =>
    [leader, follower].some((machine) => statusOf(machine).role === 'leader'),
  )
  assert.match(sim.run(sim.leader, ['set', 'other', '1']), /OK/)
  third.start()
  sim.until('the whole one leads again', () => third.isUp && statusOf(third).role === 'leader')
})

test('a change that needs damaged data stops its node from applying, and nobody else', () => {
  const sim = cluster()
  const { leader, follower } = sim
  fill(sim, leader)
  sim.until('it has tables', () => tables(follower).length > 0)
  damage(follower)
  for (let i = 0; i < KEYS; i++) assert.match(sim.run(leader, ['append', `key${i}`, 'x']), /^:/)
  sim.until('it is stuck', () => must(follower.node?.group.replica, 'replica').applier.isStuck)
  assert.match(sim.run(follower, ['get', 'key0']), /^-LOADING .*its stored data is damaged/)
  assert.match(sim.run(follower, ['set', 'other', '1']), /^-LOADING .*not applied/)
  assert.doesNotMatch(sim.run(follower, ['get', 'absent'], { consistency: 'stale' }), /LOADING/)
  const third = must(
    sim.machines.find((machine) => machine !== leader && machine !== follower),
    'third',
  )
  third.kill()
  assert.match(sim.run(leader, ['set', 'other', '1']), /OK/, 'it still votes and keeps entries')
})

test('a node without others goes on leading and serving what is whole', () => {
  const sim = cluster()
  const alone = sim.machine('alone', ['alone'])
  alone.start()
  sim.until('it is ready', () => alone.isUp && statusOf(alone).ready)
  fill(sim, alone)
  sim.until('it has tables', () => tables(alone).length > 0)
  damage(alone)
  const { whole, refused } = readAll(sim, alone)
  assert.ok(whole > 0 && refused > 0)
  const { ready, reasons } = statusOf(alone)
  assert.match(reasons.join(), /In a single-node cluster, first copy/)
  assert.ok(ready, 'a balancer that took it away would take everything')
  alone.kill()
  alone.start()
  sim.until('it leads again', () => alone.isUp && statusOf(alone).role === 'leader')
  assert.match(sim.run(alone, ['set', 'other', '1']), /OK/)
})

test('a start that is refused says which file is damaged and what to do', () => {
  const sim = cluster()
  const { leader, follower } = sim
  fill(sim, leader)
  sim.until('it has tables', () => tables(follower).length > 0)
  follower.kill()
  const path = must(tables(follower)[0], 'table')
  must(follower.sim.disk.folders.find(path), path).truncate(100)
  follower.start()
  assert.throws(() => sim.until('it ends', () => !follower.sim.running), /ended itself .*\.tbl at offset/)
  const line = sim.notes.find((note) => note.includes('Stored data is damaged')) ?? ''
  assert.ok(line.includes(path), line)
  assert.match(line, /kvorum node replace/)
})
