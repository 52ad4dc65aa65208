/**
 * Wide-area scenario: three distant nodes with default settings. It measures read and write latency on the leader and
 * on a follower, and the write outage when the leader dies or stalls. It also checks that there is no needless
 * election.
 */
import assert from 'node:assert/strict'
import type { Connection } from '../../client/connection.ts'
import { RULE_TIMES, type TestCluster, withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { type Summary, summarize } from '../processes/statistics.ts'

export interface FarApartOptions {
  readonly rttMs: number
  /** The number of commands of each kind. */
  readonly commands: number
  /** The number of leader failures, alternately killed and frozen. */
  readonly losses: number
}

export interface FarApartReport extends FarApartOptions {
  /** All in milliseconds. */
  readonly write: Summary
  readonly writeElsewhere: Summary
  readonly read: Summary
  readonly readElsewhere: Summary
  /** From the loss of the leader to the first write that another node acknowledged. */
  readonly killed: Summary
  readonly frozen: Summary
}

export function farApart(options: FarApartOptions): Promise<FarApartReport> {
  const { rttMs, commands, losses } = options
  return withCluster({ link: { delayMs: rttMs / 2 }, flags: RULE_TIMES }, async (cluster) => {
    const leader = await cluster.leader()
    const [other] = cluster.others(leader) as [NodeProcess]
    const { term } = await leader.status()
    const write = await measure(leader, commands, ['SET', 'k', 'v'])
    const writeElsewhere = await measure(other, commands, ['SET', 'k', 'v'])
    const read = await measure(leader, commands, ['GET', 'k'])
    const readElsewhere = await measure(other, commands, ['GET', 'k'])
    assert.equal((await leader.status()).term, term, 'nobody is elected without need')
    const gaps: Record<'SIGKILL' | 'SIGSTOP', number[]> = { SIGKILL: [], SIGSTOP: [] }
    for (let i = 0; i < losses; i++) {
      const signal = i % 2 === 0 ? 'SIGKILL' : 'SIGSTOP'
      gaps[signal].push(await lose(cluster, signal))
    }
    return {
      ...options,
      write,
      writeElsewhere,
      read,
      readElsewhere,
      killed: summarize(gaps.SIGKILL),
      frozen: summarize(gaps.SIGSTOP),
    }
  })
}

async function measure(
  node: NodeProcess,
  times: number,
  [name, ...args]: [string, ...string[]],
): Promise<Summary> {
  return node.withConnection(async (connection) => {
    const took: number[] = []
    for (let i = 0; i < times; i++) took.push(await timeOf(connection, name, args))
    return summarize(took)
  })
}

async function timeOf(connection: Connection, name: string, args: readonly string[]): Promise<number> {
  const beganMs = performance.now()
  await connection.command(name, ...args)
  return Math.round(performance.now() - beganMs)
}

/** Fails the leader and returns the latency of a write that is sent to another node at that time. */
async function lose(cluster: TestCluster, signal: 'SIGKILL' | 'SIGSTOP'): Promise<number> {
  const leader = await cluster.leader()
  const [other] = cluster.others(leader) as [NodeProcess]
  const connection = await other.connect()
  try {
    leader.signal(signal)
    return await timeOf(connection, 'SET', ['k', signal])
  } finally {
    connection.close()
    if (signal === 'SIGSTOP') leader.signal('SIGCONT')
    else {
      await leader.exited()
      leader.start()
    }
    await cluster.ready()
  }
}
