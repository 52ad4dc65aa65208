/** Tests of the client in Node.js, Deno, Bun and Chromium at once, while each node in turn is killed or frozen. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { type Client, connect } from '../../client/web.ts'
import { extendedTest as test } from '../extended.ts'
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
const RUNTIMES = [...Object.keys(PROGRAMS), 'chromium']
const NAMES = RUNTIMES.flatMap((name) => [name, `${name}-http`])
const PASSWORD = 'pässword: of tests'
const SIZES = { 'kvorum/keys': 12_000, kvorum: 22_000 }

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

test('in every runtime and transport nothing is lost, doubled or held twice through two kills and a frozen node', {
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
      RUNTIMES.map((name) =>
        name in PROGRAMS ? inProgram(plan(name), over.signal) : inPage(plan(name), page),
      ),
    )
    const failed = journeys.then(() => assert.fail('they have ended by themselves'))
    failed.catch(() => {})
    await Promise.race([injectFaults(cluster, client, over.signal), failed])
    await client.set('stop', true)
    const rounds = (await journeys).flat()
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

async function inProgram(plan: JourneyPlan, signal: AbortSignal): Promise<number[]> {
  const [program = '', ...flags] = PROGRAMS[plan.name] ?? []
  const args = [...flags, here('./journey-main.ts'), JSON.stringify(plan)]
  const { stdout, stderr } = await promisify(execFile)(program, args, { env: RUNTIME_VARIABLES, signal })
  assert.equal(stderr, '')
  return (/^rounds (\S+)$/m.exec(stdout)?.[1] ?? '').split(',').map(Number)
}

async function inPage(plan: JourneyPlan, page: BrowserPage): Promise<number[]> {
  await runInPage(page, './journey.ts', `({ journeys }) => journeys(${JSON.stringify(plan)})`)
  const told = await until('the page to end', () => page.isClosed || (page.messages[0] ?? null), 500_000)
  assert(told !== true && told.kind === 'event', JSON.stringify(told))
  return told.data.split(',').map(Number)
}

/** `main` is the source of a function of the module's exports. The page reports its result. */
async function runInPage(page: BrowserPage, path: string, main: string): Promise<void> {
  const module = `data:text/javascript;base64,${Buffer.from(await bundled(here(path))).toString('base64')}`
  page.html = `<!doctype html><meta charset="utf-8"><script type="module">
    const send = fetch
    const tell = (kind) => (data) => send('/', { method: 'POST', body: JSON.stringify({ kind, data: String(data) }) })
    import('${module}').then(${main}).then(tell('event'), tell('error'))
  </script>`
  await page.open()
}

test("over HTTP, a page's slow calls leave a connection free, so that its probes find the node ready", {
  skip: lacksExecutables('chromium') ?? false,
}, async (t) => {
  const page = await BrowserPage.serve()
  t.after(() => page.close())
  await withCluster({ size: 1, flags: { ...NO_REFUSALS, 'cors-origins': page.origin } }, async (cluster) => {
    const node = cluster.node(0)
    // Two names of one node, so that the client has somewhere to switch to, and the pause holds there too.
    const addresses = ['127.0.0.1', 'localhost'].map((host) => `${host}:${node.options.httpPort}`)
    await node.command('CLIENT', 'PAUSE', '500000', 'WRITE')
    const main = `async ({ connect }) => {
      let [running, most, probes] = [0, 0, 0]
      const db = await connect(${JSON.stringify(addresses)}, { timeoutMs: 500_000, fetch: async (url, init) => {
        const isProbe = url.endsWith('/readyz')
        if (!isProbe && url.includes('127.0.0.1')) most = Math.max(most, ++running)
        const response = await send(url, init).finally(() => !isProbe && url.includes('127.0.0.1') && running--)
        if (isProbe && ++probes === 4) tell('event')(most)
        return response
      } })
      return (await Promise.all(Array.from({ length: 8 }, () => db.command(['INCR', 'slow'])))).sort()
    }`
    await runInPage(page, '../../client/web.ts', main)
    await until('four answered probes', () => page.messages.length > 0)
    await node.command('CLIENT', 'UNPAUSE')
    await until('the calls to end', () => page.messages.length > 1)
    assert.deepEqual(
      page.messages,
      ['5', '1,2,3,4,5,6,7,8'].map((data) => ({ kind: 'event', data })),
    )
  })
})
