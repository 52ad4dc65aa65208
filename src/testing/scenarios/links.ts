/**
 * Network link scenarios with real processes: slow links under more load than they can carry, and links that break
 * while a write is in flight. Throughput must match the link's capacity, and a write of unknown outcome must not take
 * effect later.
 */
import assert from 'node:assert/strict'
import { replyText } from '../../client/reply.ts'
import { must } from '../../lib/assert.ts'
import { RULE_TIMES } from '../processes/cluster.ts'
import { withClusterOnHosts } from '../processes/network-namespaces.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { pause, until } from '../processes/wait.ts'

export interface OverloadReport {
  readonly done: number
  /** Writes that were definitely not applied. */
  readonly refused: number
  readonly unknown: number
}

/** Sends `rounds` writes through a follower that is partitioned for `cutMs`, while the others write the same key. */
export function lateWrites({ rounds, cutMs }: { rounds: number; cutMs: number }): Promise<void> {
  return withClusterOnHosts(RULE_TIMES, async (cluster, hosts) => {
    for (let round = 0; round < rounds; round++) {
      const leader = await cluster.leader()
      const follower = must(cluster.others(leader)[0], 'follower')
      const key = `late-${round}`
      await leader.command('SET', key, 'first')
      const connection = await follower.connect()
      await connection.command('GET', key)
      await hosts.cutOff(cluster.nodes.indexOf(follower))
      await assert.rejects(connection.command('SET', key, 'old'), /UNKNOWN/)
      connection.close()
      await cluster.leader(cluster.others(follower))
      await leader.command('SET', key, 'new')
      await pause(cutMs)
      await hosts.heal(cluster.nodes.indexOf(follower))
      await follower.ready()
      // Wait until an old connection would have retransmitted whatever the kernels still held.
      await until('a write through the follower', async () => follower.command('SET', 'after', `${round}`))
      await pause(cutMs)
      for (const node of cluster.nodes)
        assert.equal(replyText(await node.command('GET', key)), 'new', node.name)
    }
  })
}

/** `clients` set values of `bytes` through a follower for `ms`, over links of `mbit`. */
export function overload(options: {
  readonly mbit: number
  readonly clients: number
  readonly bytes: number
  readonly ms: number
}): Promise<OverloadReport> {
  return withClusterOnHosts(RULE_TIMES, async (cluster, hosts) => {
    const follower = must(cluster.others(await cluster.leader())[0], 'follower')
    await hosts.limit(options.mbit)
    const endMs = performance.now() + options.ms
    const report = { done: 0, refused: 0, unknown: 0 }
    const value = Buffer.alloc(options.bytes, 'v')
    const client = (key: string): Promise<void> => setUntil(follower, key, value, endMs, report)
    await Promise.all(Array.from({ length: options.clients }, (_, i) => client(`k${i}`)))
    return report
  })
}

async function setUntil(
  node: NodeProcess,
  key: string,
  value: Buffer,
  endMs: number,
  report: { done: number; refused: number; unknown: number },
): Promise<void> {
  const connection = await node.connect()
  while (performance.now() < endMs) {
    try {
      await connection.command('SET', key, value)
      report.done++
    } catch (error) {
      if (String(error).includes('UNKNOWN')) report.unknown++
      else report.refused++
    }
  }
  connection.close()
}
