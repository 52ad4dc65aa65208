/** Tests of a node that is started as `redis-server` in a directory that a real Redis has used. */
import assert from 'node:assert/strict'
import { existsSync, statSync } from 'node:fs'
import { appendFile, chmod, chown, mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { describe, test } from 'node:test'
import { directoryUser } from '../../server/seams/directory-lock.ts'
import { encodeRequest, RespTestClient } from '../../testing/clients/resp-client.ts'
import { extendedTest } from '../../testing/extended.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { type RunningProcess, runExecutable, startExecutable } from '../../testing/processes/executables.ts'
import { listeningPorts } from '../../testing/processes/listening-ports.ts'
import { ENTRY } from '../../testing/processes/node-process.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'
import { pause, until } from '../../testing/processes/wait.ts'
import { findRedisServer, skipWithout, startRedisServer } from '../../testing/redis-server.ts'
import { translateDirectives } from './settings.ts'

const REDIS = findRedisServer()

class Volume {
  readonly path: string
  readonly port: number
  env: Readonly<Record<string, string>> = {}
  /** A command that executes the program in its own process. */
  prefix: readonly string[] = []
  readonly #program: string
  #running: RunningProcess | null = null
  #client: RespTestClient | null = null

  constructor(folder: string, port: number) {
    this.path = join(folder, 'data')
    this.#program = join(folder, 'redis-server')
    this.port = port
  }

  get pid(): number {
    return this.#running?.child.pid ?? 0
  }

  start(...words: string[]): RunningProcess {
    const [name = '', ...before] = [...this.prefix, process.execPath]
    const all = [...before, this.#program, '--port', `${this.port}`, '--bind', '127.0.0.1', ...words]
    this.#running = startExecutable(name, all, { cwd: this.path, env: this.env })
    return this.#running
  }

  async serve(...words: string[]): Promise<RespTestClient> {
    const { child, result } = this.start(...words)
    const client = await until<RespTestClient | 'ended'>('the port to open', () =>
      child.exitCode === null ? RespTestClient.connect(this.port).catch(() => null) : 'ended',
    )
    if (client === 'ended') assert.fail(JSON.stringify(await result))
    this.#client = client
    return client
  }

  async refusal(...words: string[]): Promise<string> {
    const { status, stdout, stderr } = await this.start(...words).result
    assert.equal(status, 1, stdout + stderr)
    return stdout
  }

  /** Returns the log. Outside a container, the importing node outlives the kill for a moment. */
  async kill(): Promise<string> {
    this.#client?.close()
    this.#running?.child.kill('SIGKILL')
    const data = join(this.path, 'kvorum')
    const { stdout = '', stderr = '' } = (await this.#running?.result) ?? {}
    await until(
      'the lock to be free',
      async () => !existsSync(data) || (await directoryUser(data)) === '' || null,
    )
    return stdout + stderr
  }

  /** Runs the commands in a real Redis that keeps its files here. */
  async fill(options: string, lines: readonly string[]): Promise<void> {
    const redis = await startRedisServer(REDIS, ['--dir', this.path, ...options.split(' ')])
    try {
      for (const line of lines) {
        assert.doesNotMatch(await redis.client.text(...line.split(' ')), /^-/, line)
        await until('the rewrite to end', async () =>
          /aof_rewrite_(?:in_progress|scheduled):1/.test(await redis.client.text('INFO')) ? null : true,
        )
      }
    } finally {
      await redis.stop()
    }
  }
}

function withVolume(use: (volume: Volume) => Promise<void>): Promise<void> {
  return withTemporaryFolder('redis-server', async (folder) => {
    const volume = new Volume(folder, await freePorts(1))
    await chmod(folder, 0o755)
    await mkdir(volume.path)
    await symlink(ENTRY, join(folder, 'redis-server'))
    await use(volume).finally(() => volume.kill())
  })
}

/** A node that starts as root becomes another user, who must be able to load the rest of the program. */
function isPublic(path: string): boolean {
  return path === '/' || ((statSync(path).mode & 1) === 1 && isPublic(dirname(path)))
}

const isRunnable = process.getuid?.() !== 0 || isPublic(dirname(ENTRY))
const skip = skipWithout(REDIS) || (!isRunnable && 'only root can read this checkout')

describe("in place of Redis' server", { concurrency: 2, skip }, () => {
  test('a snapshot is imported once, stays unchanged, and is served on the Redis port alone', () =>
    withVolume(async (volume) => {
      await volume.fill('--appendonly no', [
        'SET n 1',
        'RPUSH jobs a b',
        'SELECT 2',
        'SET t v EX 9000',
        'SAVE',
      ])
      const dump = join(volume.path, 'dump.rdb')
      await chmod(dump, 0o600)
      const before = [await readFile(dump), statSync(dump).ctimeMs]
      let client = await volume.serve()
      assert.deepEqual(listeningPorts(volume.pid), [volume.port])
      assert.doesNotMatch(await readFile(`/proc/${volume.pid}/status`, 'utf8'), /^Uid:.*\b0\b/m)
      assert.equal(await client.text('INCR', 'n'), ':2\r\n')
      assert.equal(await client.text('DEL', 'jobs'), ':1\r\n')
      await volume.kill()
      client = await volume.serve()
      assert.equal(await client.text('INCR', 'n'), ':3\r\n')
      assert.equal(await client.text('EXISTS', 'jobs'), ':0\r\n')
      await client.text('SELECT', '2')
      assert.match(await client.text('TTL', 't'), /^:[89]\d{3}\r/)
      assert.doesNotMatch(await volume.kill(), /redis_/)
      assert.deepEqual([await readFile(dump), statSync(dump).ctimeMs], before)
    }))

  extendedTest('a root that cannot read the files of other users imports them, and only once', async (t) => {
    const limits = ['--bounding-set', '-all,+setuid,+setgid']
    if (process.getuid?.() !== 0 || (await runExecutable('setpriv', [...limits, 'true'])).status !== 0)
      return t.skip('requires root and setpriv')
    await withVolume(async (volume) => {
      await volume.fill('--appendonly no', ['RPUSH jobs a', 'SAVE'])
      const dump = join(volume.path, 'dump.rdb')
      for (const path of [volume.path, dump]) await chown(path, 999, 999)
      volume.prefix = ['setpriv', ...limits]
      for (const [mode, deleted] of [
        [0o600, 1],
        [0o644, 0],
      ] as const) {
        await chmod(dump, mode)
        assert.equal(await (await volume.serve()).text('DEL', 'jobs'), `:${deleted}\r\n`)
        assert.doesNotMatch(await volume.kill(), /redis_files_ignored/)
      }
    })
  })

  for (const preamble of ['yes', 'no']) {
    extendedTest(`an append-only file wins over the snapshot (aof-use-rdb-preamble ${preamble})`, () =>
      withVolume(async (volume) => {
        await volume.fill(`--appendonly yes --appendfsync always --aof-use-rdb-preamble ${preamble}`, [
          'SET stale v',
          'SAVE',
          'DEL stale',
          'INCR n',
          'XADD s 1-1 f v',
          'XGROUP CREATE s g 0',
          'SET renewed v PX 3000',
          'BGREWRITEAOF',
          'PEXPIRE renewed 9000000',
          'SET brief v PX 3000',
          'XREADGROUP GROUP g c STREAMS s >',
          "EVAL redis.call('INCR','n');redis.call('SADD','set','a','b') 0",
        ])
        const directory = join(volume.path, 'appendonlydir')
        const last = (await readdir(directory)).find((name) => name.endsWith('incr.aof')) ?? ''
        await appendFile(join(directory, last), '*2\r\n$4\r\nINCR\r\n$1\r\nn')
        const expired = pause(3_000)
        assert.match(await volume.refusal(), /add --appendonly yes/)
        const strict = await volume.refusal('--appendonly', 'yes', '--aof-load-truncated', 'no')
        assert.match(strict, /incr.aof at offset \d+: the file ends within a command/)
        await expired
        const client = await volume.serve('--appendonly', 'yes')
        assert.equal(await client.text('GET', 'n'), '$1\r\n2\r\n')
        assert.equal(await client.text('EXISTS', 'stale', 'brief'), ':0\r\n')
        assert.equal(await client.text('SCARD', 'set'), ':2\r\n')
        assert.match(await client.text('TTL', 'renewed'), /^:8\d{3}\r/)
        assert.match(await client.text('XPENDING', 's', 'g'), /^\*4\r\n:1\r/)
      }),
    )
  }

  extendedTest('an import that is killed halfway begins again, and applies each command once', () =>
    withVolume(async (volume) => {
      const count = 60_000
      await writeFile(join(volume.path, 'appendonly.aof'), `${encodeRequest(['INCR', 'n'])}`.repeat(count))
      volume.start('--appendonly', 'yes')
      const marker = join(volume.path, 'kvorum', 'INITIALIZING')
      await until('the import to begin', () => (existsSync(marker) && statSync(marker).size > 0) || null)
      await pause(300)
      assert.deepEqual(listeningPorts(volume.pid), [])
      await volume.kill()
      const client = await volume.serve('--appendonly', 'yes')
      assert.equal(await client.text('INCR', 'n'), `:${count + 1}\r\n`)
      assert.match(await volume.kill(), /redis_import_discarded/)
    }),
  )

  extendedTest('the node never starts empty beside a snapshot that is damaged or came late', () =>
    withVolume(async (volume) => {
      await volume.fill('--appendonly no', ['SET key value', 'SAVE'])
      const dump = join(volume.path, 'dump.rdb')
      const whole = await readFile(dump)
      await writeFile(dump, Buffer.from(whole.toString('latin1').replace('value', 'VALUE'), 'latin1'))
      for (const _ of [1, 2]) assert.match(await volume.refusal(), /Cannot import .*dump.rdb.*checksum/)
      await rm(dump)
      await volume.serve()
      await volume.kill()
      await writeFile(dump, whole)
      assert.match(await volume.refusal(), /appeared or changed after the first start/)
      await rm(join(volume.path, 'kvorum'), { recursive: true })
      assert.equal(await (await volume.serve()).text('EXISTS', 'key'), ':1\r\n')
      await volume.kill()
      await appendFile(dump, 'changed')
      await volume.serve()
      assert.match(await volume.kill(), /redis_files_ignored/)
    }),
  )

  extendedTest('a password is required and opens the HTTP port, and maxmemory evicts no imported key', () =>
    withVolume(async (volume) => {
      await volume.fill('--appendonly no', ['SETRANGE large 100000 x', 'SET small v', 'SAVE'])
      const refusal = await volume.refusal('--maxmemory', '1kb', '--maxmemory-policy', 'allkeys-lru')
      assert.match(
        refusal,
        /The keys count 100140 bytes in Kvorum, and maxmemory is 1024, so allkeys-lru would/,
      )
      volume.env = { KVORUM_HTTP_PORT: '0' }
      const client = await volume.serve('--requirepass', 'tea', '--maxmemory', '1kb')
      assert.match(await client.text('PING'), /^-NOAUTH/)
      await client.text('AUTH', 'tea')
      assert.equal(await client.text('DBSIZE'), ':2\r\n')
      assert.match(await client.text('CONFIG', 'GET', 'maxmemory'), /\b1024\b/)
      const others = listeningPorts(volume.pid).filter((port) => port !== volume.port)
      assert.equal(others.length, 1)
      assert.match(await volume.kill(), new RegExp(`Web console: http://127.0.0.1:${others[0]}/console`))
    }),
  )

  test('every directive of Redis is known, and its default is accepted', async () => {
    const redis = await startRedisServer(REDIS)
    const reply = await redis.client.text('CONFIG', 'GET', '*').finally(() => redis.stop())
    const words = reply.split('\r\n').filter((_, at) => at > 0 && at % 2 === 0)
    const directives = words
      .flatMap((name, at) => (at % 2 === 0 ? { name, values: [words[at + 1] ?? ''], from: 'Redis' } : []))
      .filter(({ name, values }) => !(/^(?:replica|slave)of$/.test(name) && values[0] === ''))
    assert.ok(translateDirectives(directives, '/data').ignored.length > 100)
  })
})
