/** Tests of bootstrap by DNS discovery with arbitrary DNS answers: R8 holds, and the right nodes form a cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { peerIdOf } from '../../protocol/members.ts'
import { BootstrapNode } from '../../testing/transport/bootstrap-node.ts'
import { PEER_PORT, TransportWorld } from '../../testing/transport/transport-world.ts'

const five = ['a', 'b', 'c', 'd', 'e']
const three = five.slice(0, 3)
const isFormed = (node: BootstrapNode): boolean => node.isBootstrapped

function launch(world: TransportWorld, host: string, expect = 3, incarnation = 'first'): BootstrapNode {
  const name = `node-${host}`
  const self = { peerId: peerIdOf(name, incarnation), name, incarnation, peerAddress: `0.0.0.0:${PEER_PORT}` }
  return new BootstrapNode({ world, host, self, listed: [], found: { name: 'kv', expect } })
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
  const rest = [...items]
  return items.map(() => must(rest.splice(random.below(rest.length), 1)[0], 'item'))
}

function namesIn(node: BootstrapNode | undefined): string[] {
  return must(node?.result ?? null, 'result').members.map(({ name }) => name)
}

/** Checks that all of them are in one cluster. */
function checkOne(nodes: readonly BootstrapNode[], hosts: readonly string[]): void {
  for (const node of nodes) assert.deepEqual(node.result, nodes[0]?.result)
  assert.deepEqual(
    namesIn(nodes[0]),
    hosts.map((host) => `node-${host}`),
  )
}

test('R8: nodes that DNS names one by one, in any order and at each node another one, form one cluster', () => {
  for (let seed = 1; seed <= 8; seed++) {
    const world = new TransportWorld(seed)
    const { names } = world.network
    const { random } = world.world
    const hosts = seed % 3 === 0 ? five : three
    const nodes: BootstrapNode[] = []
    const known = new Map(hosts.map((host) => [host, [] as string[]]))
    const steps = hosts.flatMap((asker) => hosts.map((host) => ({ asker, host })))
    const starts = shuffled(hosts, random)
    for (const { asker, host } of shuffled(steps, random)) {
      const answer = must(known.get(asker), 'answer')
      answer.push(host)
      names.set('kv', { hosts: answer }, asker)
      world.world.runFor(random.below(400))
      const next = random.below(3) === 0 ? starts.pop() : undefined
      if (next !== undefined) nodes.push(launch(world, next, hosts.length))
      if (known.size > nodes.length) assert.ok(!nodes.some(isFormed), `seed ${seed}: formed too early`)
    }
    for (const host of starts) nodes.push(launch(world, host, hosts.length))
    world.world.runUntil(() => nodes.every(isFormed), `seed ${seed}: formed`)
    checkOne(nodes, hosts)
  }
})

test('R8: records that come and go, and nodes that crash meanwhile, leave one cluster', () => {
  for (let seed = 40; seed < 48; seed++) {
    const world = new TransportWorld(seed)
    const { names } = world.network
    const { random } = world.world
    const nodes = new Map<string, BootstrapNode>()
    const ids = new Set<string>()
    const start = (host: string): void => {
      nodes.set(host, launch(world, host))
    }
    for (let round = 0; round < 30; round++) {
      const asker = must(three[random.below(3)], 'asker')
      names.set('kv', { hosts: [...three, 'nobody'].filter(() => random.below(4) > 0) }, asker)
      const host = must(three[random.below(3)], 'host')
      if (!world.host(host).running) start(host)
      else if (random.below(3) === 0) world.host(host).crash()
      world.world.runFor(random.below(round % 3 === 0 ? 3_000 : 100))
      for (const node of nodes.values()) if (node.result !== null) ids.add(node.result.clusterId)
    }
    for (const host of three) {
      names.set('kv', { hosts: three }, host)
      if (!world.host(host).running) start(host)
    }
    world.world.runUntil(() => [...nodes.values()].every(isFormed), `seed ${seed}`)
    for (const node of nodes.values()) ids.add(must(node.result, 'result').clusterId)
    assert.equal(ids.size, 1, `seed ${seed}`)
  }
})

test('R8: a record that leads to nobody delays the cluster, and no more', () => {
  const world = new TransportWorld(60)
  world.network.names.set('kv', { hosts: [...three, 'nobody'] })
  const nodes = three.map((host) => launch(world, host))
  world.world.runFor(2_500)
  assert.ok(!nodes.some(isFormed), 'somebody may be about to answer there')
  world.world.runUntil(() => nodes.every(isFormed), 'formed')
  checkOne(nodes, three)
})

test('R8: more nodes than expected form nothing, and say so; the right number does', () => {
  const world = new TransportWorld(61)
  world.network.names.set('kv', { hosts: five })
  const nodes = [...three, 'd'].map((host) => launch(world, host))
  world.world.runFor(20_000)
  assert.ok(!nodes.some(isFormed))
  assert.match(
    nodes[0]?.reasons ?? '',
    /found 4 nodes at kv \(node-a, node-b, node-c, node-d\), but --expect is 3; stop the extra nodes/,
  )
  world.host('d').crash()
  world.world.runUntil(() => nodes.slice(0, 3).every(isFormed), 'formed')
  checkOne(nodes.slice(0, 3), three)
})

test('R8: a node that is missing is told by number, with what DNS has', () => {
  const world = new TransportWorld(62)
  const first = launch(world, 'a')
  world.world.runFor(3_000)
  assert.match(
    first.reasons,
    /found 1 of 3 nodes at kv \(node-a\); start the others; DNS has no record for kv yet/,
  )
  assert.deepEqual(first.warnings, [], 'records take their time')
  world.network.names.set('kv', { hosts: three })
  const second = launch(world, 'b')
  world.world.runFor(12_000)
  for (const node of [first, second])
    assert.match(
      node.reasons,
      /^found 2 of 3 nodes at kv \(node-a, node-b\); no node responds at c:9090; start/,
    )
  assert.ok(first.warnings.length > 0)
})

test('R8: nodes for which DNS has different nodes form nothing, and name each other', () => {
  const world = new TransportWorld(63)
  const { names } = world.network
  names.set('kv', { hosts: three })
  names.set('kv', { hosts: ['b', 'c', 'd'] }, 'c')
  names.set('kv', { hosts: ['b', 'c', 'd'] }, 'd')
  const nodes = [...three, 'd'].map((host) => launch(world, host))
  world.world.runFor(20_000)
  assert.ok(!nodes.some(isFormed))
  assert.match(
    nodes[0]?.reasons ?? '',
    /node-c found a different set of nodes at kv than node-a did \(node-a, node-b, node-c\)/,
  )
})

test('R8: a node with several addresses, in its own eyes and for others, is one node', () => {
  const world = new TransportWorld(64)
  const { names } = world.network
  for (const host of three) names.set(`${host}-6`, { hosts: [host] })
  names.set('kv', { hosts: ['b-6', 'a', 'c-6', 'b', 'a-6', 'c'] })
  const nodes = three.map((host) => launch(world, host))
  world.world.runUntil(() => nodes.every(isFormed), 'formed')
  checkOne(nodes, three)
  assert.deepEqual(
    nodes[0]?.result?.members.map(({ peerAddress }) => peerAddress),
    ['a-6:9090', 'b-6:9090', 'c-6:9090'],
  )
})

test('R8: services give names that stay while addresses change, in the middle of forming too', () => {
  for (let seed = 70; seed < 76; seed++) {
    const world = new TransportWorld(seed)
    const { names } = world.network
    const services = three.map((host) => ({ host: `pod-${host}`, port: PEER_PORT }))
    names.set('_peer._tcp.kv', { services })
    for (const host of three) names.set(`pod-${host}`, { hosts: [host] })
    const nodes = three.map((host) => launch(world, host))
    world.world.runFor(150 + 40 * (seed - 70))
    world.host('b').crash()
    world.host('b').address = 'b-moved'
    names.set('pod-b', { hosts: ['b-moved'] })
    nodes[1] = launch(world, 'b')
    world.world.runUntil(() => nodes.every(isFormed), `seed ${seed}: formed`)
    checkOne(nodes, three)
    assert.equal(nodes[2]?.result?.members[1]?.peerAddress, 'pod-b:9090')
  }
})

test('R8: a node whose folder was emptied finds its cluster and forms none, and one too many waits to be added', () => {
  const world = new TransportWorld(80)
  world.network.names.set('kv', { hosts: [...three, 'd'] })
  const nodes = three.map((host) => launch(world, host))
  world.world.runUntil(() => nodes.every(isFormed), 'formed')
  const extra = launch(world, 'd')
  world.host('a').crash()
  world.host('a').disk.wipe()
  const emptied = launch(world, 'a', 3, 'second')
  world.world.runUntil(() => extra.reasons.includes('kvorum node add node-d d:9090'), 'told to be added')
  world.world.runUntil(
    () => emptied.reasons.includes('kvorum node replace node-a node-a a:9090'),
    'told to be replaced',
  )
  world.world.runFor(20_000)
  assert.ok(!emptied.isBootstrapped && !extra.isBootstrapped)
})

test('R8: one expected node forms its cluster as soon as DNS has it', () => {
  const world = new TransportWorld(81)
  const node = launch(world, 'a', 1)
  world.world.runFor(5_000)
  assert.ok(!node.isBootstrapped)
  assert.match(
    node.reasons,
    /^kv does not resolve to node-a: its DNS record is missing, or .*; DNS has no record for kv/,
  )
  world.network.names.set('kv', { hosts: ['a'] })
  world.world.runUntil(() => node.isBootstrapped, 'formed')
  assert.deepEqual(namesIn(node), ['node-a'])
})
