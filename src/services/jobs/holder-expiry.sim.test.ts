/** Tests of how long the locks of a dead node last in a cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteResult } from '../../api/execute.ts'
import { lockCommand } from '../../engine/locks/command-builders.ts'
import { rowLock } from '../../engine/locks/lock-request.ts'
import { limits } from '../../protocol/limits.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'

test('P18: the locks of a dead leader survive the failover, and last until its lease expires or it restarts', () => {
  const cluster = new SmallCluster()
  const client = { processId: 1, account: 'root', isLimited: false }
  const requests = [rowLock('a', 'update')]
  const command = lockCommand({ holder: 1, command: 1, client, scope: 'session', policy: 'wait', requests })
  for (const restarts of [false, true]) {
    const { leader, follower } = cluster
    const grants = (): number | undefined => follower.node?.group.state.locks.stats.grants
    cluster.ask<ExecuteResult>(leader, (node, answer) =>
      node.group.execute(command, optionsOf(leader, node), answer),
    )
    const sinceMs = cluster.world.nowMs
    leader.kill()
    cluster.pass(limits.sqlHolderLeaseMs / 2)
    assert.equal(grants(), 1)
    if (restarts) cluster.startAll()
    cluster.until('the lock is released', () => grants() === 0)
    const lastedMs = cluster.world.nowMs - sinceMs
    const { sqlHolderLeaseMs } = limits
    assert.ok(
      restarts ? lastedMs < sqlHolderLeaseMs - 1_000 : Math.abs(lastedMs - sqlHolderLeaseMs) < 2_000,
      `${lastedMs} ms`,
    )
    cluster.startAll()
  }
})
