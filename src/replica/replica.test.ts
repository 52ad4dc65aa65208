/** Tests of the order of work within one drain of a replica, and of slow commands. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { command } from '../testing/node-sim/commands.ts'
import type { Machine } from '../testing/node-sim/machine.ts'
import { optionsOf, SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { intercept } from '../testing/patch.ts'
import { SimConnection } from '../testing/sim/connection.ts'
import { Applier } from './applier.ts'
import { Wire } from './wire.ts'

const WRITES = 200

test('R1: what a turn brings for others and for the log is on its way before anything is applied', () => {
  const cluster = new SmallCluster({ params: { syncMs: 0.1 } })
  const { leader } = cluster
  const node = must(leader.node, 'leader')
  let early = 0
  let late = 0
  let sent = 0
  let unsent = 0
  const written = new Set<SimConnection>()
  const undoWrite = intercept(SimConnection.prototype, 'write', ({ self, original }, bytes) => {
    written.add(self)
    original(bytes)
  })
  const undo = intercept(Applier.prototype, 'advance', ({ self, original }, index) => {
    const host = cluster.machines.find((machine) => machine.node?.group.replica?.applier === self)
    const log = host?.node?.storage.log
    if (log !== undefined && index > self.index) {
      if (log.busy) early++
      else if (log.status().pendingBytes > 0) late++
      for (const { bufferedBytes } of written) bufferedBytes === 0 ? sent++ : unsent++
      written.clear()
    }
    original(index)
  })
  const answers: string[] = []
  const write = (): void =>
    node.execute(command('incr', 'n'), optionsOf(leader, node), ({ reply }) => {
      answers.push(reply.toString())
    })
  for (let i = 0; i < WRITES; i++) leader.sim.process.schedule(i / 10, 'write', write)
  try {
    cluster.until('all answers', () => answers.length === WRITES)
  } finally {
    undo()
    undoWrite()
  }
  assert.match(answers.at(-1) ?? '', new RegExp(`^:${WRITES}\\r\\n$`))
  assert.ok(early > 0)
  assert.ok(sent > 0)
  assert.deepEqual([late, unsent], [0, 0])
})

test('R15: the first slow command, sent through a follower, does not make the other follower refuse', (t) => {
  const cluster = new SmallCluster()
  const { leader, follower } = cluster
  const bystander = must(
    cluster.machines.find((machine) => machine !== leader && machine !== follower),
    'second follower',
  )
  assert.equal(cluster.run(follower, ['incr', 'n']), ':1\r\n')
  cluster.pass(100)
  // The next command blocks each node for 3 s when that node applies it.
  const blocked = new Set<Machine>()
  const undo = intercept(Applier.prototype, 'advance', ({ self, original }, index) => {
    const before = self.commandsApplied
    original(index)
    const host = cluster.machines.find((machine) => machine.node?.group.replica?.applier === self)
    if (host === undefined || self.commandsApplied === before || blocked.has(host)) return
    blocked.add(host)
    host.sim.process.pause()
    cluster.world.schedule(3_000, 'slow command ends', () => host.sim.process.resume())
  })
  t.after(undo)
  // A pause takes effect after the current event, so what the rest of the drain sends must be held back too.
  t.after(
    intercept(Wire.prototype, 'message', ({ original }, message) => {
      const host = [...blocked].find(({ node }) => node?.group.replica?.core.peerId === message.from)
      if (host?.sim.process.paused !== true) return original(message)
      host.sim.process.schedule(0, 'send', () => original(message))
      return true
    }),
  )
  assert.equal(cluster.run(follower, ['incr', 'n']), ':2\r\n')
  cluster.pass(1_500)
  assert.equal(cluster.run(bystander, ['incr', 'n'], { deadlineMs: Number.POSITIVE_INFINITY }), ':3\r\n')
  assert.equal(blocked.size, 3)
})

test('R1: followers may be silent for longer after a slow command, but only for a while', () => {
  const keepsLeading = (laterMs: number): boolean => {
    const cluster = new SmallCluster()
    const { leader, machines } = cluster
    const replica = must(leader.node?.group.replica, 'replica')
    cluster.ask(leader, (_node, done) => {
      replica.afterOverrun(1_000)
      done(true)
    })
    cluster.pass(laterMs)
    for (const machine of machines) if (machine !== leader) machine.sim.process.pause()
    cluster.pass(800)
    return replica.leading
  }
  assert.deepEqual([keepsLeading(200), keepsLeading(2_200)], [true, false])
})
