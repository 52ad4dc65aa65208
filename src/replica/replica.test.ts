/** Tests of the order of work within one drain of a replica. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { command } from '../testing/node-sim/commands.ts'
import { optionsOf, SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { intercept } from '../testing/patch.ts'
import { SimConnection } from '../testing/sim/connection.ts'
import { Applier } from './applier.ts'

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
