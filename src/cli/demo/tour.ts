/**
 * The first scene of `kvorum demo`: any node accepts writes, a watch reports each one, and nothing is lost when the
 * leader is killed. It runs only on a temporary cluster, because it kills a process.
 */
import { Connection } from '../../client/connection.ts'
import { replyText } from '../../client/reply.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import type { ClusterLayout, LocalNode } from '../../remote/cluster-layout.ts'
import { nodeRole } from '../../remote/probe.ts'
import { clientPassword, localNode } from '../../remote/target.ts'
import { launchCluster } from '../cluster/launch.ts'
import { killNode } from '../cluster/processes.ts'
import { narrate } from '../exit.ts'
import { poll } from '../poll.ts'
import type { DemoCluster } from './demo-cluster.ts'
import { KeyWatch } from './key-watch.ts'

const COUNTER = 'tour/visits'
/** Number of increments before the leader is killed, and again after the failover. */
const VISITS = 100
const FAILOVER_LIMIT_MS = 30_000
const POLL_MS = 20

interface Count {
  readonly answers: readonly number[]
  readonly longestMs: number
  readonly leader: string
}

export async function tour(stage: DemoCluster, layout: ClusterLayout): Promise<void> {
  const [leader, writer, watcher] = layout.nodes
  if (leader === undefined || writer === undefined || watcher === undefined)
    throw new Error('the tour requires three nodes')
  narrate('\n=== tour ===')
  narrate('Any node accepts a write, and every node can read it immediately:')
  stage.check(
    `SET tour/greeting hello on ${writer.name}`,
    await ask(writer, 'SET', 'tour/greeting', 'hello'),
    'OK',
  )
  for (const node of [leader, watcher]) {
    stage.check(`GET tour/greeting on ${node.name}`, await ask(node, 'GET', 'tour/greeting'), 'hello')
  }

  narrate(
    `A client increments a counter on ${writer.name}, another watches it on ${watcher.name}, and the leader, ${leader.name}, is killed:`,
  )
  const watch = await KeyWatch.open(watcher, COUNTER)
  const count = await countWhileLeaderDies(layout, leader, writer)
  const visits = count.answers.length
  narrate(`  ${count.leader} is the new leader; the slowest request took ${Math.round(count.longestMs)} ms`)
  stage.check('visits answered, each counted once', countedUp(count.answers), visits)
  stage.check('visits seen by the watch, none missed', countedUp(await watch.values(visits)), visits)
  watch.close()

  narrate(`${leader.name} restarts and catches up on the writes that it missed:`)
  await launchCluster(layout.folder, {}, [])
  stage.check(`GET ${COUNTER} on ${leader.name}`, Number(await ask(leader, 'GET', COUNTER)), visits)
}

/** Increments the counter before, during and after a failover. */
async function countWhileLeaderDies(
  layout: ClusterLayout,
  leader: LocalNode,
  writer: LocalNode,
): Promise<Count> {
  const connection = await connect(writer)
  const answers: number[] = []
  let longestMs = 0
  const visit = async (): Promise<void> => {
    const startMs = performance.now()
    answers.push(Number(replyText(await connection.command('INCR', COUNTER))))
    longestMs = Math.max(longestMs, performance.now() - startMs)
  }
  try {
    while (answers.length < VISITS) await visit()
    let next = ''
    const visitMeanwhile = async (): Promise<void> => {
      while (next === '') await visit()
    }
    const killLeader = async (): Promise<void> => {
      await killNode(layout, leader)
      next = await nextLeader(leader, writer)
    }
    await Promise.all([killLeader(), visitMeanwhile()])
    for (let more = 0; more < VISITS; more++) await visit()
    return { answers, longestMs, leader: next }
  } finally {
    connection.close()
  }
}

async function nextLeader(killed: LocalNode, witness: LocalNode): Promise<string> {
  const next = await poll({ timeoutMs: FAILOVER_LIMIT_MS, intervalMs: POLL_MS }, async () => {
    const leader = (await nodeRole(witness))?.leader ?? ''
    return leader === '' || leader === killed.name ? null : leader
  })
  if (next === null)
    throw new CliError(exitCodes.noQuorum, `No leader was elected within ${FAILOVER_LIMIT_MS / 1000} s`)
  return next
}

/** The length of the prefix that counts 1, 2, 3 ... without a gap. */
function countedUp(values: readonly (number | string)[]): number {
  const wrong = values.findIndex((value, index) => Number(value) !== index + 1)
  return wrong === -1 ? values.length : wrong
}

async function ask(node: LocalNode, name: string, ...args: string[]): Promise<string | null> {
  const connection = await connect(node)
  try {
    return replyText(await connection.command(name, ...args))
  } finally {
    connection.close()
  }
}

function connect(node: LocalNode): Promise<Connection> {
  return Connection.open(localNode(node).server, {
    password: clientPassword(),
    commandTimeoutMs: FAILOVER_LIMIT_MS,
  })
}
