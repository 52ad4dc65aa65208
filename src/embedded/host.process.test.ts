/** Tests of what an embedded node does to its host, and when its host ends. Each host is a script in a process. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { until } from '../testing/processes/wait.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { planLayout } from './layout.ts'

const root = testDirectory()
const hosts: ChildProcess[] = []
after(() => {
  for (const host of hosts) host.kill('SIGKILL')
})

class Host {
  readonly directory = mkdtempSync(join(root, 'host-'))
  readonly temporary = mkdtempSync(join(root, 'tmp-'))
  readonly process: ChildProcess
  readonly ended: Promise<unknown[]>
  output = ''

  /** The host leads a process group, like a command in a terminal. */
  constructor(script: string, env: NodeJS.ProcessEnv = {}) {
    const source = `import { open } from '${new URL('./index.ts', import.meta.url)}'\n${script}`
    writeFileSync(join(this.directory, 'host.mjs'), source)
    const options = { cwd: this.directory, env: { ...env, TMPDIR: this.temporary }, detached: true }
    this.process = spawn(process.execPath, ['host.mjs'], options)
    hosts.push(this.process)
    for (const stream of [this.process.stdout, this.process.stderr])
      stream?.on('data', (chunk) => (this.output += chunk))
    this.ended = once(this.process, 'close')
  }

  async printed(text: string): Promise<void> {
    await until(text, () => this.output.includes(text) || this.process.exitCode !== null)
    assert.ok(this.output.includes(text), this.output)
  }

  /** Waits until no process has the host's environment, and checks that the temporary directory is gone by then. */
  async leavesNothing(): Promise<void> {
    await until('the nodes to exit', () => !readdirSync('/proc').some((pid) => this.#owns(pid)))
    assert.deepEqual(readdirSync(this.temporary), [])
  }

  #owns(pid: string): boolean {
    try {
      return readFileSync(`/proc/${pid}/environ`, 'utf8').includes(this.temporary)
    } catch {
      return false
    }
  }
}

const WAIT = "console.log('waiting'); setInterval(() => {}, 1_000)"

const KILLED: Readonly<Record<string, string>> = {
  'a node starts': `open()
    const { readdirSync } = await import('node:fs')
    while (readdirSync(process.env.TMPDIR).length === 0) await new Promise(setImmediate)
    setTimeout(() => { ${WAIT} }, 100)`,
  'one of three members is down': `await (await open({ nodes: 3 })).members[1].kill(); ${WAIT}`,
  'it kills its only node': `(await open()).members[0].kill(); ${WAIT}; process.kill(process.pid, 'SIGKILL')`,
  'its only node has crashed': `const node = await open()
    node.on('exit', () => console.log('waiting'))
    process.kill(node.members[0].pid, 'SIGKILL'); setInterval(() => {}, 1_000)`,
}
for (const [state, script] of Object.entries(KILLED)) {
  test(`nothing is left of a host that is killed while ${state}`, async () => {
    const host = new Host(script)
    await host.printed('waiting')
    host.process.kill('SIGKILL')
    await host.leavesNothing()
  })
}

test('a starting node whose host is gone does not create its directory again after removing it', async (t) => {
  // Keeps the only thread of the pool busy from the start request on, so that the node's first mkdir is late.
  const preload = join(root, 'slow-disk.cjs')
  const busy = "require('node:crypto').pbkdf2('', '', 500_000, 32, 'sha256', () => {})"
  writeFileSync(preload, `process.stdin.pause().once('data', () => ${busy})`)
  const { starts, temporary, release } = await planLayout({})
  t.after(release)
  const program = fileURLToPath(new URL('../../dist/program/embedded-main.js', import.meta.url))
  const node = spawn(process.execPath, ['--require', preload, program, temporary as string], {
    env: { UV_THREADPOOL_SIZE: '1' },
    stdio: ['pipe', 'ignore', 'inherit'],
  })
  hosts.push(node)
  node.stdin.end(`${JSON.stringify(starts[0])}\n`)
  assert.deepEqual(await once(node, 'close'), [0, null])
  assert.equal(existsSync(temporary as string), false)
})

test('a host that forgets close() ends, silently, and the next one finds its data', async () => {
  const script = `const node = await open({ data: ${JSON.stringify(join(root, 'db'))} })
    const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'].filter((name) => process.listenerCount(name) > 0)
    console.log(await node.client.command(['INCR', 'runs']), signals)`
  for (const run of [1, 2]) {
    const host = new Host(script)
    assert.deepEqual(await host.ended, [0, null])
    assert.equal(host.output, `${run} []\n`)
  }
})

test('Ctrl-C leaves the node to a host that is still draining', async () => {
  const host = new Host(`const node = await open()
    process.once('SIGINT', async () => {
      await node.client.set('drained', true)
      console.log(await node.client.get('drained'))
      process.exit(0)
    })
    ${WAIT}`)
  await host.printed('waiting')
  process.kill(-(host.process.pid as number), 'SIGINT')
  assert.deepEqual(await host.ended, [0, null])
  assert.equal(host.output, 'waiting\ntrue\n')
  await host.leavesNothing()
})

test("the host's settings, preloads and coverage do not reach the node, which logs on request", async () => {
  const preload = join(root, 'preload.cjs')
  writeFileSync(preload, "if (!process.argv[1].endsWith('host.mjs')) process.exit(9)")
  const coverage = join(root, 'coverage')
  const host = new Host(
    `const node = await open({ log: true })
    console.log(node.urls.redis)
    await node.close()`,
    {
      NODE_OPTIONS: `--require ${preload}`,
      NODE_V8_COVERAGE: coverage,
      KVORUM_PASSWORD: 'x',
      KVORUM_CONFIG: 'absent',
    },
  )
  assert.deepEqual(await host.ended, [0, null], host.output)
  assert.match(host.output, /^redis:\/\/127/m)
  assert.match(host.output, /^\{"level":"info".*"event":"became_leader"/m)
  assert.equal(readdirSync(coverage).length, 1)
})

test('a node serves while its host is blocked and does not read the log', async () => {
  // Each reload logs a line, which together are more than a pipe holds.
  const host = new Host(`const node = await open({ log: () => {} })
    const { writeSync } = await import('node:fs')
    const sleep = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
    for (let i = 0; i < 1_000; i++) {
      process.kill(node.members[0].pid, 'SIGHUP')
      sleep(2)
    }
    writeSync(1, node.urls.http + ' blocked')
    sleep(Infinity)`)
  await host.printed('blocked')
  const response = await fetch(`${host.output.split(' ')[0]}/v1/kv/a`, { method: 'PUT', body: '1' })
  assert.ok(response.ok)
  host.process.kill('SIGKILL')
  await host.leavesNothing()
})
