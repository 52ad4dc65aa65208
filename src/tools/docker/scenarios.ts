/**
 * Fault scenarios for the container cluster, run against a real Docker engine. Each starts and ends with three healthy
 * nodes (a scenario that takes the cluster down restarts it) and returns its measurements.
 */
import assert from 'node:assert/strict'
import { until } from '../../testing/processes/wait.ts'
import { KeyWriter } from '../../testing/processes/writer.ts'
import {
  type ComposeContainer,
  compose,
  container,
  containers,
  leader,
  NETWORK,
  up,
  VOLUMES,
} from './compose.ts'
import { docker } from './docker-cli.ts'

export type ScenarioMetrics = Readonly<Record<string, number | string>>

const VALUE_BYTES = 100
/** Acknowledged writes to wait for before injecting a fault. */
const WARM = 500
const HEALTHY_LIMIT_MS = 30_000

/** The cluster becomes healthy from scratch, and every node serves text, HTTP and Redis clients. */
export async function starts(): Promise<ScenarioMetrics> {
  await compose('down', '-v')
  const healthyMs = await up()
  assert.ok(
    healthyMs < HEALTHY_LIMIT_MS,
    `all three were healthy after ${healthyMs} ms, wanted less than 30 s`,
  )
  await container(1).command('SET', 'started', 'yes')
  for (const node of containers) assert.equal(await node.command('GET', 'started'), 'yes')
  return { healthyMs }
}

/** One node is stopped, the others continue, and it catches up when it returns. */
export async function nodeFailure(): Promise<ScenarioMetrics> {
  await compose('stop', 'kv-node2')
  assert.equal(
    await container(2).inspect('{{.State.ExitCode}}'),
    '0',
    'the node ended by itself when it was asked to',
  )
  await leader([container(1), container(3)])
  await container(1).command('SET', 'while-node2-is-away', 'v')
  assert.equal(await container(3).command('GET', 'while-node2-is-away'), 'v')
  await compose('start', 'kv-node2')
  await container(2).ready()
  assert.equal(await container(2).command('GET', 'while-node2-is-away'), 'v')
  return {}
}

/** An isolated container refuses writes and reports why, the majority keeps serving, and both agree later. */
export async function partition(): Promise<ScenarioMetrics> {
  const old = await leader()
  const rest = containers.filter((node) => node !== old)
  await docker('network', 'disconnect', NETWORK, old.container)
  const cutAt = performance.now()
  const next = await leader(rest, old)
  const electedMs = Math.round(performance.now() - cutAt)
  await until('the cut off node knows', async () => (await old.http('/readyz')).status === 503)
  await next.command('SET', 'cut', 'majority')
  await assert.rejects(
    old.command('SET', 'cut', 'minority'),
    /CLUSTERDOWN|MASTERDOWN|NOREPLICAS|TRYAGAIN|majority/,
  )
  await docker('network', 'connect', NETWORK, old.container)
  const healedAt = performance.now()
  await old.ready()
  const rejoinedMs = Math.round(performance.now() - healedAt)
  for (const node of containers) assert.equal(await node.command('GET', 'cut'), 'majority')
  return { electedMs, rejoinedMs }
}

/** The leader's process gets SIGKILL, as from the OOM killer, and Docker restarts it. */
export async function leaderKilled(): Promise<ScenarioMetrics> {
  let pid = 0
  const lose = async (old: ComposeContainer): Promise<void> => {
    pid = Number(await old.inspect('{{.State.Pid}}'))
    process.kill(pid, 'SIGKILL')
  }
  // restart: unless-stopped.
  return leaderLost(lose, async (old) => {
    await until('the killed container runs again', async () => {
      const state = await old.inspect('{{.State.Running}} {{.State.Pid}}')
      return state.startsWith('true') && state !== `true ${pid}`
    })
  })
}

/** The leader is paused with its connections open. When it resumes, it must not believe that it still leads. */
export async function leaderPaused(): Promise<ScenarioMetrics> {
  // On a busy machine the kernel may fail to freeze a container at the first attempt and leave it running.
  const lose = (old: ComposeContainer): Promise<unknown> =>
    until('the leader to stand still', async () => (await docker('pause', old.container)) !== '')
  const bringBack = async (old: ComposeContainer): Promise<void> => {
    await docker('unpause', old.container)
  }
  // A paused container cannot be removed.
  return leaderLost(lose, bringBack).finally(() => compose('unpause').catch(() => ''))
}

/** The leader fails and returns while two clients write through the others, with no error and no lost write. */
async function leaderLost(
  lose: (old: ComposeContainer) => Promise<unknown>,
  bringBack: (old: ComposeContainer) => Promise<void>,
): Promise<ScenarioMetrics> {
  const old = await leader()
  const rest = containers.filter((node) => node !== old)
  const writers = rest.map((node) => newWriter(`lost-${old.name}-${node.name}`))
  for (const [index, node] of rest.entries()) writers[index]?.start(await node.connect())
  await waitForWrites(writers)
  await lose(old)
  const lostAt = performance.now()
  await leader(rest, old)
  const electedMs = Math.round(performance.now() - lostAt)
  await waitForWrites(writers)
  await bringBack(old)
  await old.ready()
  await Promise.all(writers.map((writer) => writer.stop()))
  await verify(writers)
  return { electedMs, acknowledged: writers.reduce((sum, writer) => sum + writer.acknowledged, 0) }
}

/** Creates a writer that runs until stopped, with keys that are unique to this run. */
export function newWriter(prefix: string): KeyWriter {
  const run = Math.round(performance.timeOrigin + performance.now())
  return new KeyWriter({ prefix: `${prefix}-${run}`, count: Infinity, valueBytes: VALUE_BYTES })
}

/** Waits until every writer has had more writes acknowledged. */
export async function waitForWrites(writers: readonly KeyWriter[]): Promise<void> {
  const goals = writers.map((writer) => writer.acknowledged + WARM)
  await until('writes to go on', () =>
    writers.every((writer, index) => writer.failure !== null || writer.acknowledged > (goals[index] ?? 0)),
  )
}

/** Checks that no writer saw an error and that every node has all acknowledged writes. */
export async function verify(writers: readonly KeyWriter[]): Promise<void> {
  for (const writer of writers) assert.equal(writer.failure, null)
  for (const writer of writers) for (const node of containers) await writer.verify(node)
}

/** Volumes hold the data: `down` keeps it, `down -v` removes it. */
export async function volumes(): Promise<ScenarioMetrics> {
  await container(1).command('SET', 'kept', 'in a volume')
  await compose('down')
  const downAndUpMs = await up()
  for (const node of containers) assert.equal(await node.command('GET', 'kept'), 'in a volume')
  await compose('down', '-v')
  const left = (await docker('volume', 'ls', '--quiet')).split('\n')
  for (const volume of VOLUMES) assert.ok(!left.includes(volume), `${volume} is still there`)
  await up()
  assert.equal(await container(1).command('GET', 'kept'), 'null')
  return { downAndUpMs }
}

/** The image runs by itself with a read-only filesystem, writing only to its volume. */
export async function locked(): Promise<ScenarioMetrics> {
  const flags = ['--read-only', '--tmpfs', '/tmp', '--cap-drop', 'ALL', '--security-opt', 'no-new-privileges']
  const id = (await docker('run', '-d', '--rm', ...flags, '-e', 'KVORUM_INSECURE=true', image())).trim()
  try {
    await until('the lone container is healthy', async () => {
      const state = await docker('inspect', '--format', '{{.State.Health.Status}}', id)
      return state.trim() === 'healthy'
    })
    assert.equal((await docker('exec', id, 'id', '-u')).trim(), '1000')
    assert.equal((await docker('exec', id, 'kvorum', 'set', 'greeting', 'hello')).trim(), 'OK')
    assert.equal((await docker('exec', id, 'kvorum', 'get', 'greeting')).trim(), 'hello')
    await assert.rejects(docker('exec', id, 'touch', '/app/x'), /Read-only file system|Permission denied/)
  } finally {
    await docker('stop', id)
  }
  const bytes = Number(await docker('image', 'inspect', '--format', '{{.Size}}', image()))
  return { imageMB: Math.round(bytes / 1e6) }
}

/** The image under test. */
export function image(): string {
  return process.env.KVORUM_IMAGE ?? 'kvorum:latest'
}
