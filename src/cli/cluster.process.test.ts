/** Tests of `kvorum cluster` and the data subcommands against fake nodes (testing/fake-node.ts). */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, describe, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { loadLayout } from '../remote/cluster-layout.ts'
import { freePorts } from '../testing/free-ports.ts'
import { type CliResult, runCli, startCli } from '../testing/processes/run-cli.ts'
import { until } from '../testing/processes/wait.ts'
import { projectRoot } from '../testing/project-root.ts'
import { findProcess, stopNodes } from './cluster/processes.ts'

const program = fileURLToPath(new URL('./testing/fake-node.ts', import.meta.url))

/** A directory with its own ports. `run` appends both to a cluster subcommand. */
class Workspace {
  readonly folder = mkdtempSync(join(tmpdir(), 'kvorum-cli-'))
  readonly data = join(this.folder, 'kvorum-data', 'cluster')
  readonly env = { KVORUM_NODE_PROGRAM: program, HOME: this.folder }
  readonly options = { cwd: this.folder, env: this.env }
  ports: readonly string[] = []
  port = 0

  async open(): Promise<void> {
    this.port = await freePorts(12)
    const [redis, http, peer] = [this.port, this.port + 3, this.port + 6]
    this.ports = [
      '--redis-port',
      `${redis}`,
      '--http-port',
      `${http}`,
      '--peer-port',
      `${peer}`,
      '--postgres-port',
      `${this.port + 9}`,
    ]
  }

  run(...args: string[]): Promise<CliResult> {
    return runCli(args, this.options)
  }

  start(...more: string[]): Promise<CliResult> {
    return this.run('cluster', 'start', ...this.ports, ...more)
  }

  async close(): Promise<void> {
    const layout = loadLayout(this.data)
    if (layout !== null) await stopNodes(layout, layout.nodes)
    rmSync(this.folder, { recursive: true, force: true })
  }
}

describe('kvorum cluster', () => {
  const workspace = new Workspace()
  before(() => workspace.open())
  after(() => workspace.close())

  test('status of a cluster that was never started says how to start one', async () => {
    const result = await workspace.run('cluster', 'status')
    assert.equal(result.status, 1)
    assert.match(result.stderr, /There is no cluster in .*\n {2}try: kvorum cluster start/)
  })

  test('a port in use is reported with its holder and a way out, before anything is started', async () => {
    const server = createServer().listen(workspace.port + 1, '127.0.0.1')
    await new Promise((resolve) => server.once('listening', resolve))
    const result = await workspace.start()
    const { npm_lifecycle_event: event = '' } = process.env
    process.env.npm_lifecycle_event = 'start'
    const byNpm = await workspace.start()
    process.env.npm_lifecycle_event = event
    server.close()
    assert.match(byNpm.stderr, /npm start -- --redis-port 16379/, 'a fresh checkout has no command yet')
    assert.equal(result.status, 1)
    assert.equal(result.stdout, '')
    const holder = process.platform === 'linux' ? `process ${process.pid}: ` : 'another process'
    assert.ok(
      result.stderr.includes(`Port ${workspace.port + 1} (node2) is in use by ${holder}`),
      result.stderr,
    )
    assert.match(result.stderr, /kvorum cluster start --redis-port 16379/)
    assert.equal(existsSync(join(workspace.data, 'node1.pid')), false)
  })

  test('a cluster that starts whole is led by node1', async () => {
    const result = await workspace.start()
    assert.deepEqual(result.stderr.trimEnd().split('\n'), [
      `Web console: http://127.0.0.1:${workspace.port + 3}/console`,
      ...[1, 2, 3].map(
        (n) => `PostgreSQL on node${n}: postgres://root@127.0.0.1:${workspace.port + 8 + n}/postgres`,
      ),
    ])
    assert.deepEqual(result.stdout.split('\n'), [
      `Starting node1 on port ${workspace.port} (PRIMARY)...`,
      `Starting node2 on port ${workspace.port + 1} (SECONDARY)...`,
      `Starting node3 on port ${workspace.port + 2} (SECONDARY)...`,
      'Cluster started successfully!',
      '',
    ])
    assert.equal(result.status, 0)
  })

  test('a second start changes nothing and says so', async () => {
    const result = await workspace.start()
    assert.match(result.stdout, /node1 is already running on port \d+ \(PRIMARY\)/)
    assert.match(result.stdout, /Cluster is already running\./)
  })

  test('what running nodes were started with cannot be changed, and is named', async () => {
    const compat = await workspace.start('--compat', 's1', '--tls')
    assert.equal(compat.status, 2)
    assert.match(
      compat.stderr,
      /Cannot change --tls and --compat while nodes are running\n {2}try: run kvorum cluster stop/,
    )
    const ports = await workspace.run('cluster', 'start', '--redis-port', '1')
    assert.match(ports.stderr, /Cannot change ports while nodes are running/)
  })

  /** Polls `cluster status` until it shows the lines, because a stalled node is briefly reported as down. */
  function statusShows(...lines: string[]): Promise<unknown> {
    return until(lines.join(', '), async () => {
      const { status, stdout } = await workspace.run('cluster', 'status')
      assert.equal(status, 0, stdout)
      for (const line of lines) assert.ok(stdout.includes(`${line}\n`), stdout)
      return true
    })
  }

  test('status prints one line per node with live roles', async () => {
    await statusShows(
      `✓ node1 (PRIMARY  ) - Port ${workspace.port}: RUNNING`,
      `✓ node2 (SECONDARY) - Port ${workspace.port + 1}: RUNNING`,
    )
  })

  test('data verbs: values raw, exit statuses by outcome', async () => {
    assert.deepEqual(await workspace.run('get', 'key'), { status: 0, stdout: 'value\n', stderr: '' })
    assert.deepEqual(await workspace.run('-n', 'node2', 'get', '--raw', 'key'), {
      status: 0,
      stdout: 'value',
      stderr: '',
    })
    assert.equal((await workspace.run('get', 'missing')).status, 3)
    assert.equal((await workspace.run('set', 'key', 'v', '--nx')).status, 4)
    assert.equal((await workspace.run('set', 'key', 'v')).stdout, 'OK\n')
    assert.equal((await workspace.run('del', 'a', 'b')).stdout, '2\n')
    assert.equal((await workspace.run('-u', 'redis://127.0.0.1:1', 'get', 'key')).status, 6)
    assert.equal((await workspace.run('-n', 'node9', 'get', 'key')).status, 2)
    assert.equal((await workspace.run('get')).status, 2)
    const never = await workspace.run('set', 'key', 'v', '--ttl', '0')
    assert.equal(never.status, 2)
    assert.match(never.stderr, /'--ttl <SECONDS>' argument '0' is invalid. Expected an integer from 1 /)
    const nowhere = await workspace.run('health', '--http-url', 'garbage')
    assert.equal(nowhere.status, 2)
    assert.match(nowhere.stderr, /Cannot use 'garbage' for --http-url: expected http/)
  })

  test('shell on a pipe prints bare replies and fails when one was an error', async () => {
    const good = await runCli(['shell'], {
      ...workspace.options,
      input: 'GET key\nDEL "a b" c\nquit\nGET never\n',
    })
    assert.deepEqual(good, { status: 0, stdout: 'value\n2\n', stderr: '' })
    assert.equal((await runCli(['shell'], { ...workspace.options, input: 'REFUSE\n' })).status, 1)
  })

  test('node and leader verbs go through KVORUM', async () => {
    assert.equal((await workspace.run('node', 'add', 'n4', '10.0.0.4:9090')).stdout, 'OK\n')
    assert.equal((await workspace.run('node', 'add', 'n4', 'nonsense')).status, 2)
    assert.match((await workspace.run('node', 'list')).stdout, /^NODE +ROLE +STATE/)
    assert.equal((await workspace.run('leader', 'transfer', 'node2')).stdout, 'OK\n')
    assert.match((await workspace.run('status')).stdout, /leader +node2, term 1/)
  })

  test('kill, then start brings back what is down, with live roles', async () => {
    assert.match((await workspace.run('cluster', 'kill', '2')).stdout, /Killed node2 \(process \d+\)/)
    await statusShows(`✗ node2 (SECONDARY) - Port ${workspace.port + 1}: DOWN`)
    const result = await workspace.start()
    assert.match(result.stdout, /node1 is already running on port \d+ \(PRIMARY|SECONDARY\)/)
    assert.match(result.stdout, /Starting node2 on port \d+ \((PRIMARY|SECONDARY)\)\.\.\./)
  })

  test('without a majority status exits with 7', async () => {
    await workspace.run('cluster', 'kill', '1')
    await workspace.run('cluster', 'kill', 'node2')
    assert.equal((await workspace.run('cluster', 'status')).status, 7)
    assert.equal((await workspace.start()).status, 0)
  })

  test('logs shows the lines of all nodes', async () => {
    const all = await workspace.run('cluster', 'logs')
    assert.ok(['node1', 'node2', 'node3'].every((name) => all.stdout.includes(`"node":"${name}"`)))
    assert.ok(!(await workspace.run('cluster', 'logs', '3')).stdout.includes('"node":"node1"'))
  })

  test('logs --lines limits the output, also to no lines', async () => {
    assert.match((await workspace.run('cluster', 'logs', '--lines', '2')).stdout, /^(.+\n){2}$/)
    assert.equal((await workspace.run('cluster', 'logs', '--lines', '0')).stdout, '')
  })

  test('clean refuses while nodes run; after stop it removes everything', async () => {
    assert.equal((await workspace.run('cluster', 'clean', '--yes')).status, 1)
    assert.match((await workspace.run('cluster', 'stop')).stdout, /Cluster stopped \(node1, node2, node3\)/)
    assert.equal((await workspace.run('cluster', 'clean')).status, 2)
    assert.equal((await workspace.run('cluster', 'clean', '--yes')).status, 0)
    assert.equal(existsSync(join(workspace.data, 'node1')), false)
  })
})

describe('kvorum cluster, when things go wrong', () => {
  let workspace: Workspace
  beforeEach(() => {
    workspace = new Workspace()
    return workspace.open()
  })
  afterEach(() => workspace.close())

  test('a node that ends while starting is reported with its log, and the others stay', async () => {
    const env = { ...workspace.env, FAKE_NODE_FAILS: 'node3' }
    const result = await runCli(['cluster', 'start', ...workspace.ports], { cwd: workspace.folder, env })
    assert.equal(result.status, 1)
    // These lines are printed before any node is ready.
    assert.match(result.stdout, /^Starting node1 .*\nStarting node2 .*\nStarting node3 .*\n$/)
    assert.match(result.stderr, /node3 exited during startup \(exit status 1\):\n.*cannot open the log/)
    const again = await workspace.start()
    // Among fake nodes, the last live one leads until a leadership transfer is requested.
    const lines = again.stdout.replaceAll(/port \d+/g, 'port').split('\n')
    assert.deepEqual(lines, [
      'node1 is already running on port (SECONDARY)',
      'node2 is already running on port (PRIMARY)',
      'Starting node3 on port (SECONDARY)...',
      'node3 is PRIMARY.',
      'Cluster started successfully!',
      '',
    ])
  })

  test('in the foreground Ctrl-C stops the nodes', async () => {
    const child = startCli(['cluster', 'start', '--foreground', ...workspace.ports], workspace.options)
    let output = ''
    const started = new Promise<void>((resolve) => {
      child.stdout?.on('data', (text) => {
        output += text
        if (output.includes('Ctrl-C')) resolve()
      })
    })
    await started
    child.kill('SIGINT')
    const status = await new Promise((resolve) => child.on('close', resolve))
    assert.equal(status, 0)
    assert.match(output, /Cluster stopped\. Its data is kept\./)
    const layout = loadLayout(workspace.data)
    assert.ok(layout?.nodes.every((node) => findProcess(layout, node) === null))
  })

  test('in the foreground beside nodes that run already, it ends at once and leaves them', async () => {
    await workspace.start()
    const second = await workspace.start('--foreground')
    assert.equal(second.status, 0)
    assert.match(second.stdout, /Cluster is already running\.\n[\s\S]*Stop: +kvorum cluster stop/)
    const layout = loadLayout(workspace.data)
    assert.ok(layout?.nodes.every((node) => findProcess(layout, node) !== null))
  })

  test('npm start stops the nodes when npm is ended, whose shell passes no signal on', async () => {
    const script = join(projectRoot(), 'scripts', 'start.mjs')
    // The second command keeps the shell alive, like npm's shell.
    const line = `"${process.execPath}" "${script}" ${workspace.ports.join(' ')}; exit $?`
    const shell = spawn('sh', ['-c', line], {
      cwd: workspace.folder,
      env: { ...process.env, ...workspace.env },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    let output = ''
    shell.stdout.on('data', (text) => {
      output += text
      if (output.includes('Ctrl-C')) shell.kill('SIGTERM')
    })
    await once(shell, 'close')
    assert.match(output, /Cluster stopped\. Its data is kept\./)
    const layout = loadLayout(workspace.data)
    assert.ok(layout?.nodes.every((node) => findProcess(layout, node) === null))
  })
})
