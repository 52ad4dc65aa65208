/** Tests of R7 on simulated nodes: mixed versions in one cluster, and the errors that older ones get. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteResult } from '../../api/execute.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import { command } from './commands.ts'
import { addressOf, type Machine } from './machine.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'

/** A machine's reply to a command that the newest cluster version introduced. */
function newest(cluster: SmallCluster, machine: Machine): string {
  const { reply } = cluster.ask<ExecuteResult>(machine, (node, answer) => {
    const later = command('set', 'k', 'v')
    node.execute({ ...later, spec: { ...later.spec, level: ENGINE_LEVEL } }, optionsOf(machine, node), answer)
  })
  return reply.toString()
}

function levels({ machines }: SmallCluster): (number | undefined)[] {
  return machines.map(({ node }) => node?.engine.engineLevel)
}

function upgrade(cluster: SmallCluster, machine: Machine, version = ENGINE_LEVEL): void {
  machine.version = version
  machine.kill()
  machine.start()
  cluster.until(`${machine.name} runs`, () => machine.isUp && must(machine.node, 'node').status().ready)
}

const ALL = [ENGINE_LEVEL, ENGINE_LEVEL, ENGINE_LEVEL]

test('R7: a new cluster has its full level before any node is ready', () => {
  const cluster = new SmallCluster()
  assert.deepEqual(levels(cluster), ALL)
  for (const machine of cluster.machines) assert.equal(newest(cluster, machine), '+OK\r\n')
})

test('R7: new commands are refused while one member is older, and accepted once all know them', () => {
  const cluster = new SmallCluster({ versions: { n3: MINIMUM_LEVEL } })
  const [n1, n2, n3] = cluster.machines as [Machine, Machine, Machine]
  assert.deepEqual(levels(cluster), [MINIMUM_LEVEL, MINIMUM_LEVEL, MINIMUM_LEVEL])
  assert.match(newest(cluster, n1), /^-TRYAGAIN a node of the cluster .* was not applied\r\n$/)
  assert.equal(cluster.run(n3, ['set', 'old', '1']), '+OK\r\n')
  upgrade(cluster, n3)
  cluster.until('the level is raised everywhere', () =>
    levels(cluster).every((level) => level === ENGINE_LEVEL),
  )
  for (const machine of [n1, n2, n3]) assert.equal(newest(cluster, machine), '+OK\r\n')
  assert.equal(cluster.run(n2, ['get', 'old']), '$1\r\n1\r\n')
})

test('R7: a member that is down holds the level back until it is back with the new program', () => {
  const cluster = new SmallCluster({ versions: { n1: MINIMUM_LEVEL, n2: MINIMUM_LEVEL, n3: MINIMUM_LEVEL } })
  const [n1, n2, n3] = cluster.machines as [Machine, Machine, Machine]
  n3.kill()
  upgrade(cluster, n1)
  upgrade(cluster, n2)
  const restMs = cluster.world.nowMs + 3_000
  cluster.until('three seconds', () => cluster.world.nowMs >= restMs)
  assert.deepEqual([n1.node?.engine.engineLevel, n2.node?.engine.engineLevel], [MINIMUM_LEVEL, MINIMUM_LEVEL])
  assert.match(newest(cluster, n1), /^-TRYAGAIN /)
  upgrade(cluster, n3)
  cluster.until('the level is raised everywhere', () =>
    levels(cluster).every((level) => level === ENGINE_LEVEL),
  )
})

test('R7: the level is kept over the loss of every process, and an older program ends with the remedy', () => {
  const cluster = new SmallCluster()
  const [n1] = cluster.machines as [Machine]
  // Alone, the node cannot learn the version from others, so it must have persisted it.
  for (const machine of cluster.machines) machine.kill()
  n1.version = MINIMUM_LEVEL
  assert.throws(() => {
    n1.start()
    cluster.until('its end', () => !n1.sim.running)
  })
  const exits = cluster.notes.filter((note) => note.startsWith('n1 ended itself'))
  assert.match(
    exits.join(),
    /cluster version \d+ is too new for this binary.*start the node with the Kvorum version that wrote/,
  )
  for (const machine of cluster.machines) machine.start()
  cluster.until('all are ready', () =>
    cluster.machines.every(({ node }) => node?.group.replica != null && node.status().ready),
  )
  assert.deepEqual(levels(cluster), ALL)
})

test('R7: an older program cannot join a cluster above its level; the operator is told why', () => {
  const cluster = new SmallCluster()
  const n4 = cluster.machine('n4', ['n1', 'n2', 'n3', 'n4'], MINIMUM_LEVEL - 1)
  n4.start()
  const request = { kind: 'addNode', name: 'n4', peerAddress: addressOf('n4') } as const
  const add = (): string =>
    cluster.ask<string>(cluster.leader, (node, answer) =>
      node.admin(request, (error) => answer(error ?? 'done')),
    )
  const install = (version: number): void => {
    n4.version = version
    n4.kill()
    n4.start()
  }
  assert.match(add(), /^n4 supports cluster versions up to 17, but n\d requires 18; first upgrade all nodes/)
  install(MINIMUM_LEVEL)
  assert.match(
    add(),
    /n4 supports cluster versions up to 18, but the cluster is at version \d+; upgrade n4 to/,
  )
  install(ENGINE_LEVEL)
  assert.equal(add(), 'done')
  cluster.until('n4 is at the level', () => n4.node?.engine.engineLevel === ENGINE_LEVEL)
})
