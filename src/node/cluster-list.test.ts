/** Tests of R8 on simulated nodes: a --cluster list is compared with the members that the replayed log gives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressOf } from '../testing/node-sim/machine.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'

/** A single node with data. Its next start reads `list` again. */
function singleNode() {
  const list = ['n1']
  const cluster = new SmallCluster({ names: list, params: { memtableBytes: 1 << 20 } })
  const n1 = cluster.leader
  cluster.run(n1, ['set', 'k', 'v'])
  return { list, cluster, n1 }
}

test('R8: a node that was alone restarts with the list of the members that were added since', () => {
  const { list, cluster, n1 } = singleNode()
  for (const name of ['n2', 'n3']) {
    list.push(name)
    cluster.machines.push(cluster.machine(name, list))
    cluster.machines.at(-1)?.start()
    const request = { kind: 'addNode', name, peerAddress: addressOf(name) } as const
    assert.equal(
      cluster.ask(n1, (node, answer) => node.admin(request, (error) => answer(error ?? 'done'))),
      'done',
    )
    n1.kill()
    cluster.startAll()
    assert.equal(cluster.run(n1, ['get', 'k']), '$1\r\nv\r\n')
  }
  assert.doesNotMatch(cluster.notes.join('\n'), /--cluster lists/)
})

test('R8: a node that is still alone refuses a list with other nodes', () => {
  const { list, cluster, n1 } = singleNode()
  n1.kill()
  list.push('n2')
  n1.start()
  assert.throws(() => cluster.pass(5_000))
  assert.match(cluster.notes.join('\n'), /n1 ended itself.*already a single-node cluster/)
})
