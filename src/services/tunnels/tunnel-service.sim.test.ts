/** Tests of how a tunnel finds its target and its account (M26). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteOptions } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import { PlacedCluster } from '../../testing/node-sim/placed-cluster.ts'
import { clientOf } from '../../testing/queries/cluster-client.ts'

/** The first node sends. The others answer with the client's name, or break the tunnel if the payload says so. */
function setUp() {
  const cluster = new PlacedCluster(1)
  const root = clientOf(cluster.nodes)
  root.request("CREATE USER ann WITH PASSWORD 'tea-for-two' ROLE user")
  const served: string[] = []
  for (const machine of cluster.machines)
    machine.node?.tunnels.serve('echo', ({ tunnel, payload, options }) => {
      served.push(machine.name)
      if (`${payload}` === 'crash' && served.length === 1) return machine.node?.closeSockets()
      tunnel.send([Buffer.from(options.principal.name)])
      tunnel.end()
    })
  const echo = (options: ExecuteOptions, text = '', isRepeatable = false) =>
    cluster.nodes.ask<string>(root.machine, (node, answer) => {
      const request = { shard: 1, service: 'echo', payload: [Buffer.from(text)], isRepeatable }
      node.tunnels.open(request, options, (opened) => {
        if ('code' in opened) answer(opened.code)
        else opened.onMessage((message) => answer(`${message}`))
      })
    })
  return { cluster, root, served, echo }
}

test('the target acts as the same account, unless that or its password is gone', () => {
  const { cluster, root, echo } = setUp()
  const ann = clientOf(cluster.nodes, 'ann').options()
  assert.deepEqual([echo(root.options()), echo(ann)], ['default', 'ann'])
  const known = { name: 'ann', now: must(ann.principal.account, 'account').now, hold: () => () => {} }
  const outdated = (more = {}) => ({
    ...root.options(),
    principal: { name: 'ann', account: { ...known, ...more } },
  })
  assert.equal(echo(outdated({ verifier: 999 })), 'UNAUTHENTICATED')
  assert.equal(echo(outdated()), 'ann')
  root.request('DROP USER ann')
  assert.equal(echo(outdated()), 'UNAUTHENTICATED')
})

test('M26: after a tunnel has broken, only a repeatable request goes to another node', () => {
  for (const [isRepeatable, answer, attempts] of [
    [false, 'UNKNOWN_OUTCOME', 1],
    [true, 'default', 2],
  ] as const) {
    const { root, served, echo } = setUp()
    assert.deepEqual([echo(root.options(), 'crash', isRepeatable), served.length], [answer, attempts])
  }
})

test('a node that is stopping refuses, and another takes the request', () => {
  const { cluster, root, served, echo } = setUp()
  const stopLastTarget = () =>
    cluster.nodes.ask(cluster.named(must(served.at(-1), 'target')), (node, answer) =>
      node.leave(0, () => answer(true)),
    )
  echo(root.options())
  stopLastTarget()
  assert.equal(echo(root.options()), 'default')
  stopLastTarget()
  assert.deepEqual([echo(root.options()), served.sort()], ['NOT_READY', ['b1', 'c1']])
})
