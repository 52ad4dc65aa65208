/** Tests of the client in Node.js, Deno, Bun and Chromium at once, while each node in turn is killed or frozen. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { type Client, connect } from '../../client/web.ts'
import { BrowserPage } from '../processes/browser.ts'
import { NO_REFUSALS, type TestCluster, withCluster } from '../processes/cluster.ts'
import { lacksExecutables } from '../processes/executables.ts'
import { until } from '../processes/wait.ts'
import { bundled } from './bundled.ts'
import { BUN, DENO, lacksRuntimes, RUNTIME_VARIABLES } from './installed.ts'
import type { JourneyPlan } from './journey.ts'

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  node: [process.execPath],
  deno: [DENO, 'run', '--no-config', '--no-remote', '--allow-net=127.0.0.1'],
  bun: [BUN, '--no-install'],
}
const NAMES = [...Object.keys(PROGRAMS), 'chromium']
const PASSWORD = 'pässword: of tests'
const SIZES = { 'kvorum/keys': 10_000, kvorum: 12_000 }

for (const [entry, most] of Object.entries(SIZES)) {
  test(`a page that imports ${entry} gets less than ${most} bytes of it, and nothing of Node.js`, async (t) => {
    // The directory is inside the package, so that the package resolves by name.
    const folder = await mkdtemp(here('../../../.tmp/page-'))
    t.after(() => rm(folder, { recursive: true }))
    await writeFile(join(folder, 'page.js'), `export * from '${entry}'\n`)
    const { length } = gzipSync(await bundled(join(folder, 'page.js')), { level: 9 })
    t.diagnostic(`${length} bytes, minified and gzipped`)
    assert(length > most / 2 && length < most, `${length} bytes`)
  })
}

test('in every runtime nothing is lost, doubled or held twice through two kills and a frozen node', {
  skip: lacksExecutables('chromium') ?? lacksRuntimes ?? false,
}, async (t) => {
  const page = await BrowserPage.serve()
  const over = new AbortController()
  t.after(() => {
    over.abort()
    return page.close()
  })
  const flags = { ...NO_REFUSALS, password: PASSWORD, 'cors-origins': page.origin }
  await withCluster({ flags }, async (cluster) => {
    const addresses = cluster.nodes.map(({ options }) => `127.0.0.1:${options.httpPort}`)
    const client = await connect(addresses, { password: PASSWORD, timeoutMs: 100_000 })
    await client.sql`CREATE TABLE rounds (id BIGINT AUTO_INCREMENT PRIMARY KEY, who TEXT, round INT, is_last BOOLEAN)`
    const plan = (name: string): JourneyPlan => ({ name, addresses, password: PASSWORD })
    const journeys = Promise.all(
      NAMES.map((name) => (name in PROGRAMS ? inProgram(plan(name), over.signal) : inPage(plan(name), page))),
    )
    const failed = journeys.then(() => assert.fail('they have ended by themselves'))
    failed.catch(() => {})
    await Promise.race([injectFaults(cluster, client, over.signal), failed])
    await client.set('stop', true)
    const rounds = await journeys
    assert.deepEqual(await counts(client), rounds)
    const sum = rounds.reduce((a, b) => a + b)
    assert.deepEqual(await client.sql`SELECT COUNT(*) AS rows FROM rounds`, [{ rows: BigInt(sum) }])
    assert.equal((await client.get<{ turns: number }>('fence'))?.turns, sum)
    assert.deepEqual(await client.command(['KEYS', 'alive/*']), [], 'close() releases leases')
  })
})

async function counts(client: Client): Promise<number[]> {
  const texts = await client.command<(string | null)[]>(['MGET', ...NAMES.map((name) => `count/${name}`)])
  return texts.map(Number)
}

/** Clients start at the first node and fail over to the next, so each fault hits the node that they use. */
async function injectFaults(cluster: TestCluster, client: Client, signal: AbortSignal): Promise<void> {
  const allGoOn = async (): Promise<void> => {
    const before = await counts(client)
    await until('two more rounds of each', async (saw) => {
      const now = signal.aborted ? [] : await counts(client)
      saw({ before, now })
      return now.every((count, at) => count >= (before[at] as number) + 2)
    })
    signal.throwIfAborted()
  }
  await allGoOn()
  for (const node of cluster.nodes.slice(0, 2)) {
    await client.command(['KVORUM', 'LEADER', 'TRANSFER', node.name]).catch(() => {})
    await node.kill()
    await allGoOn()
    node.start()
    await node.ready()
  }
  cluster.node(2).signal('SIGSTOP')
  await allGoOn()
  cluster.node(2).signal('SIGCONT')
}

async function inProgram(plan: JourneyPlan, signal: AbortSignal): Promise<number> {
  const [program = '', ...flags] = PROGRAMS[plan.name] ?? []
  const args = [...flags, here('./journey-main.js'), JSON.stringify(plan)]
  const { stdout, stderr } = await promisify(execFile)(program, args, { env: RUNTIME_VARIABLES, signal })
  assert.equal(stderr, '')
  return Number(/^rounds (\d+)$/m.exec(stdout)?.[1])
}

async function inPage(plan: JourneyPlan, page: BrowserPage): Promise<number> {
  const module = `data:text/javascript;base64,${Buffer.from(await bundled(here('./journey.js'))).toString('base64')}`
  page.html = `<!doctype html><meta charset="utf-8"><script type="module">
    const tell = (kind) => (data) => fetch('/', { method: 'POST', body: JSON.stringify({ kind, data: String(data) }) })
    import('${module}').then(({ journey }) => journey(${JSON.stringify(plan)})).then(tell('event'), tell('error'))
  </script>`
  await page.open()
  const told = await until('the page to end', () => page.isClosed || (page.messages[0] ?? null), 500_000)
  assert(told !== true && told.kind === 'event', JSON.stringify(told))
  return Number(told.data)
}
