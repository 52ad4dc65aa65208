/**
 * Operational scenarios for the container cluster: a restart, a rolling upgrade to another image, custom secrets, and
 * everything that docs/operations/docker.md shows.
 */
import assert from 'node:assert/strict'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { blocksOfPage } from '../../testing/docs/code-blocks.ts'
import { runPage } from '../../testing/docs/run-page.ts'
import { makeTemporaryFolder, withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'
import { until } from '../../testing/processes/wait.ts'
import { compose, composeWith, container, containers, up } from './compose.ts'
import { docker, ROOT, run } from './docker-cli.ts'
import { image, newWriter, type ScenarioMetrics, verify, waitForWrites } from './scenarios.ts'

/** Restarts all three nodes at once. Each exits by itself, and all acknowledged writes survive. */
export async function restart(): Promise<ScenarioMetrics> {
  const writer = newWriter('restart')
  writer.start(await container(1).connect())
  await waitForWrites([writer])
  await compose('restart')
  const start = performance.now()
  await writer.stop()
  for (const node of containers) await node.ready()
  for (const node of containers) await writer.verify(node)
  return { acknowledged: writer.acknowledged, readyMs: Math.round(performance.now() - start) }
}

/** A rolling upgrade as documented. A client of a node that is not being replaced sees no error. */
export async function upgrade(): Promise<ScenarioMetrics> {
  const env = { KVORUM_IMAGE: 'kvorum:test-docker-upgrade' }
  await docker('tag', image(), 'kvorum:test-docker-base')
  await relabel(env.KVORUM_IMAGE)
  try {
    for (const [index, node] of containers.entries()) {
      const writer = newWriter(`upgrade-${node.name}`)
      writer.start(await container(((index + 1) % containers.length) + 1).connect())
      await waitForWrites([writer])
      await composeWith(env, 'up', '-d', '--no-deps', node.service)
      await node.ready()
      assert.equal(await node.inspect('{{.Config.Image}}'), env.KVORUM_IMAGE)
      await waitForWrites([writer])
      await writer.stop()
      await verify([writer])
    }
  } finally {
    await up()
    await docker('image', 'rm', '-f', env.KVORUM_IMAGE, 'kvorum:test-docker-base')
  }
  return {}
}

/** Builds the same binary under another name, so that Compose sees a different image. */
async function relabel(name: string): Promise<void> {
  await withTemporaryFolder('docker', async (folder) => {
    await writeFile(join(folder, 'Dockerfile'), 'FROM kvorum:test-docker-base\nLABEL test-docker=upgrade\n')
    await docker('build', '-t', name, folder)
  })
}

/** Sets a custom password and cluster secret on existing data, then removes them again. */
export async function secrets(): Promise<ScenarioMetrics> {
  const folder = await makeTemporaryFolder('docker')
  const file = join(folder, 'cluster-secret')
  await writeFile(file, 'a secret of the test\n', { mode: 0o644 })
  await run('chmod', ['755', folder])
  await container(1).command('SET', 'before-the-password', 'v')
  try {
    await up({ KVORUM_PASSWORD: 'secret', KVORUM_CLUSTER_SECRET: file })
    await assert.rejects(container(1).command('GET', 'before-the-password'), /NOAUTH/)
    const cli = (env: Readonly<Record<string, string>>, ...args: string[]) =>
      run('bash', [join(ROOT, 'kv-cli.sh'), ...args], { env, limitMs: 60_000 })
    const password = { KVORUM_PASSWORD: 'secret' }
    assert.match(await cli({}, 'get', 'before-the-password'), /^Error: Authentication required/)
    assert.equal(await cli(password, '-n', 'node2', 'get', 'before-the-password'), 'v\n')
    assert.equal((await cli(password, 'test')).match(/✓/g)?.length, 3)
    const command = join(ROOT, 'scripts', 'cluster.sh')
    assert.match(await run('bash', [command, '--docker', 'status'], { env: password }), /\(leader\)/)
  } finally {
    await up()
    await rm(folder, { recursive: true })
  }
  assert.equal(await container(3).command('GET', 'before-the-password'), 'v')
  return {}
}

/** Runs the examples of docs/operations/docker.md. */
export async function documents(): Promise<ScenarioMetrics> {
  const blocks = await runDockerBlocks('docs/operations/docker.md').finally(async () => {
    await docker('rm', '-f', '-v', 'kvorum', 'kvorum-postgres', 'kvorum-redis').catch(() => '')
    await docker('volume', 'rm', '-f', 'kvorum-data').catch(() => '')
  })
  await up()
  await until('all to be ready', async () => {
    const answers = await Promise.all(containers.map((node) => node.http('/readyz')))
    return answers.every(({ status }) => status === 200)
  })
  return { blocks }
}

/** Runs the blocks of a page that need Docker, in order and verbatim. The other blocks are run elsewhere. */
export async function runDockerBlocks(page: string): Promise<number> {
  const scratch = await makeTemporaryFolder('docker')
  const blocks = blocksOfPage(ROOT, page).filter(({ marks }) => marks.includes('docker'))
  try {
    await runPage({ prefix: [], folder: ROOT, scratch, path: [] }, blocks, { isRunnable: () => true })
  } finally {
    await rm(scratch, { recursive: true })
  }
  return blocks.length
}
