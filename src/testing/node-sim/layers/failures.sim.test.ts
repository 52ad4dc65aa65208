/** Layers while nodes fail or lag (L6, L11). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { extendedTest } from '../../extended.ts'
import { compact, groupOn } from '../shard-helpers.ts'
import { LAYER_PHASES, outcomeIn, withLayerCluster } from './layer-cluster.ts'

for (const shards of [undefined, 1]) {
  for (const phase of LAYER_PHASES) {
    const declare = shards === undefined && (phase === 'staging' || phase === 'merging') ? test : extendedTest
    const where = `in the phase ${phase}${shards ? ' in a shard' : ''}`

    declare(`L6, L9: the transaction commits although the leader loses power ${where}`, () => {
      withLayerCluster({ shards }, (it) => {
        const [leader, gateway] = [it.leader, must(it.followers[0], 'follower')]
        const client = it.reach(phase, gateway)
        leader.crash()
        it.cluster.pass(1_500)
        assert.equal(it.state(gateway), outcomeIn(phase))
        it.proceed()
        assert.equal(client.wait(), 'COMMIT')
        it.cluster.startAll()
        it.verify('new')
      })
    })

    declare(`L6: only a committed layer outlives its gateway, which is lost ${where}`, () => {
      withLayerCluster({ shards }, (it) => {
        const gateway = must(it.followers[0], 'follower')
        it.reach(phase, gateway)
        gateway.crash()
        // The lease of its locks ends meanwhile.
        it.cluster.pass(12_000)
        assert.equal(it.state(), outcomeIn(phase))
        assert.equal(it.blocksOn(it.leader).length > 0, phase !== 'staging')
        it.verify(outcomeIn(phase))
      })
    })

    declare(`L11: all nodes restart ${where}`, () => {
      withLayerCluster({ shards }, (it) => {
        it.reach(phase)
        it.cluster.ask(it.leader, (_node, answer) => compact(it.leader, answer, it.group))
        for (const machine of it.cluster.machines) machine.crash()
        it.cluster.startAll()
        assert.equal(it.state(), outcomeIn(phase))
        it.verify(outcomeIn(phase))
      })
    })

    declare(`L11: a follower installs a snapshot ${where}, and finishes the merge as the leader`, () => {
      withLayerCluster({ shards, params: { trailingLogBytes: 0 } }, (it) => {
        const { cluster, leader } = it
        const [gateway, lagging] = [must(it.followers[0], 'follower'), must(it.followers[1], 'follower')]
        lagging.kill()
        const client = it.reach(phase, gateway)
        cluster.pass(1_000)
        for (const machine of [leader, gateway])
          cluster.ask(machine, (_node, answer) => compact(machine, answer, it.group))
        cluster.startAll()
        assert.equal(it.state(lagging), outcomeIn(phase))
        assert.ok(cluster.notes.some((note) => note.startsWith(`${lagging.name}: Installed a snapshot`)))
        assert.deepEqual(it.blocksOn(lagging), it.blocksOn(leader))
        lagging.ask({ kind: 'transferLeader', to: lagging.name }, () => {}, it.group)
        cluster.until('the transfer', () => groupOn(lagging, it.group).replica?.core.role === 'leader')
        it.proceed()
        assert.equal(client.wait(), 'COMMIT')
        it.verify('new')
      })
    })
  }
}
