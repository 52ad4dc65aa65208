/**
 * Large load scenario (P23): one transaction loads a table through a follower, and adds a key and an index. A node is
 * killed in one of its steps. Afterward every node has all of it or none, and a backup from that step has none.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { must } from '../../lib/assert.ts'
import { freePorts } from '../free-ports.ts'
import { COPY_DONE, copyData, query } from '../postgres/messages.ts'
import { answerOf, answerText, WireClient } from '../postgres/wire-client.ts'
import { NO_REFUSALS, SMALL_STORAGE, type TestCluster, withCluster } from '../processes/cluster.ts'
import { askKvorum, runKvorumOrThrow } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'

const STEPS = {
  copy: 'COPY t FROM STDIN',
  key: 'ALTER TABLE t ADD PRIMARY KEY (id)',
  index: 'CREATE INDEX ON t (v)',
  commit: 'COMMIT',
} as const
const VICTIMS = ['leader', 'gateway', 'follower'] as const

export interface LoadKill {
  readonly victim: (typeof VICTIMS)[number]
  readonly step: keyof typeof STEPS
}

export const ALL_LOAD_KILLS: readonly LoadKill[] = VICTIMS.flatMap((victim) =>
  Object.keys(STEPS).map((step) => ({ victim, step: step as LoadKill['step'] })),
)

const SET_UP = 'DROP TABLE IF EXISTS t; CREATE TABLE t (id int, v int); INSERT INTO t VALUES (0, 0)'
const CONTENT = `
  SELECT count(*), sum(id), (SELECT count(*) FROM t WHERE v = 0),
    (SELECT count(*) FROM pg_indexes WHERE tablename = 't')
  FROM t`
const BEFORE = '1,0,1,0'
const LINES_PER_MESSAGE = 1_000

/** Returns the outcome of each kill. `rows` must be a multiple of 1,000. */
export async function largeLoad(rows: number, kills: readonly LoadKill[]): Promise<Record<string, string>> {
  const firstPort = await freePorts(3)
  const nodeFlags = [0, 1, 2].map((at) => ({ 'postgres-port': firstPort + at }))
  return withCluster({ flags: { ...NO_REFUSALS, ...SMALL_STORAGE }, nodeFlags }, async (cluster) => {
    const outcomes: Record<string, string> = {}
    for (const kill of kills) outcomes[`${kill.victim} in ${kill.step}`] = await loadOnce(cluster, rows, kill)
    return outcomes
  })
}

async function loadOnce(cluster: TestCluster, rows: number, kill: LoadKill): Promise<string> {
  const leader = await cluster.leader()
  const [gateway, follower] = cluster.others(leader) as [NodeProcess, NodeProcess]
  const victim = { leader, gateway, follower }[kill.victim]
  await ask(gateway, SET_UP)
  const client = await connect(gateway)
  await client.query('BEGIN')
  let answer = ''
  for (const [step, text] of Object.entries(STEPS)) {
    if (step === kill.step && kill.victim === 'follower') await verifyBackup(cluster, leader, step)
    const { commitIndex } = await leader.status()
    let isAnswered = false
    client.socket.write(Buffer.concat([query(text), ...(step === 'copy' ? inputOf(rows) : [])]))
    const answered = client.untilReady().finally(() => {
      isAnswered = true
    })
    if (step === kill.step) {
      // The first entries of a step only take locks, and a commit has just one.
      if (step !== 'commit')
        await until(
          'staged rows',
          async () => isAnswered || (await leader.status()).commitIndex > commitIndex + 4,
        )
      await victim.kill()
    }
    answer = answerText(answerOf(await answered))
    if (!gateway.isRunning) break
    assert.match(answer, /^(COPY|ALTER|CREATE|COMMIT)/, `${text} must outlive the ${kill.victim}`)
    // It catches up in the middle of the transaction.
    if (!victim.isRunning) await victim.restart()
  }
  client.close()
  // The locks of a dead gateway node end with their lease, or when it starts again.
  if (!victim.isRunning && kill.step !== 'key') await victim.restart()
  await until(
    'the locks to be gone',
    async () => (await ask(follower, 'SELECT count(*) FROM pg_locks')) === '0',
  )
  if (!victim.isRunning) await victim.restart()

  const after = `${rows + 1},${(rows * (rows + 1)) / 2},${rows / 10 + 1},2`
  const content = await ask(leader, CONTENT)
  const isInDoubt = kill.step === 'commit' && answer !== 'COMMIT'
  if (!isInDoubt || content !== BEFORE)
    assert.equal(content, isInDoubt || answer === 'COMMIT' ? after : BEFORE)
  for (const node of [gateway, follower]) assert.equal(await ask(node, CONTENT), content, node.name)
  const snapshots = (await victim.status()).counters.snapshots_received ?? 0
  return `${content === BEFORE ? 'none' : 'all'} of the load, ${snapshots} snapshots`
}

async function verifyBackup(cluster: TestCluster, node: NodeProcess, name: string): Promise<void> {
  const backup = join(cluster.folder, name)
  await askKvorum(node, 'backup', '--to', backup)
  assert.match(await runKvorumOrThrow('restore', backup, '--data', `${backup}-restored`), / and 1 rows? /)
}

function inputOf(rows: number): Buffer[] {
  const lineOf = (id: number): string => `${id}\t${id % 10}\n`
  const messages = Array.from({ length: rows / LINES_PER_MESSAGE }, (_, part) =>
    copyData(
      Array.from({ length: LINES_PER_MESSAGE }, (_, at) => lineOf(part * LINES_PER_MESSAGE + at + 1)).join(
        '',
      ),
    ),
  )
  return [...messages, COPY_DONE]
}

function connect({ options: { host, flags } }: NodeProcess): Promise<WireClient> {
  const port = Number(must(flags['postgres-port'], 'port'))
  return WireClient.open({ host, port }, { user: 'root', database: 'kvorum' })
}

async function ask(node: NodeProcess, text: string): Promise<string> {
  const client = await connect(node)
  const answer = await client.query(text).finally(() => client.close())
  assert.ok('rows' in answer, `${text}: ${JSON.stringify(answer)}`)
  return answerText(answer)
}
