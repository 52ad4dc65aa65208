/** PostgresMove: a real PostgreSQL, a cluster, and the commands that move a database between them. */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { must } from '../../lib/assert.ts'
import type { PostgresVersion } from '../../protocol/postgres-versions.ts'
import { freePorts } from '../free-ports.ts'
import { NO_REFUSALS, openCluster, type TestCluster } from '../processes/cluster.ts'
import { until } from '../processes/wait.ts'
import { type PostgresServer, postgresPrograms, startPostgres } from './postgres-server.ts'
import { WireClient } from './wire-client.ts'

const PROGRAM = fileURLToPath(new URL('../../../bin/kvorum.js', import.meta.url))

export function lacksPostgres(version: PostgresVersion): string | false {
  return !existsSync(join(postgresPrograms(version), 'pgbench')) && `PostgreSQL ${version} is not installed`
}

/** A running program, and what it has written to stdout and stderr. */
export class WatchedProcess {
  output = ''
  readonly child: ChildProcess
  /** Its exit status. */
  readonly ended: Promise<number | null>
  #hasEnded = false

  constructor(child: ChildProcess) {
    this.child = child
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (chunk) => {
        this.output += chunk
      })
    }
    this.ended = once(child, 'close').then(() => {
      this.#hasEnded = true
      return child.exitCode
    })
  }

  async printed(pattern: RegExp): Promise<void> {
    await until(`${pattern}`, () => this.#hasEnded || pattern.test(this.output), 600_000)
    assert.match(this.output, pattern)
  }

  /** Returns its output. */
  async exits(status: number): Promise<string> {
    assert.equal(await this.ended, status, this.output)
    return this.output
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.child.kill(signal)
    await this.ended
  }
}

export class PostgresMove {
  readonly server: PostgresServer
  readonly cluster: TestCluster
  readonly #programs: string
  readonly #firstPort: number
  readonly #started: WatchedProcess[] = []

  static async open(version: PostgresVersion, size: number, settings = ['fsync=off']): Promise<PostgresMove> {
    const programs = postgresPrograms(version)
    const port = await freePorts(size)
    const nodeFlags = Array.from({ length: size }, (_, at) => ({ 'postgres-port': port + at }))
    const server = must(
      await startPostgres(['wal_level=logical', ...settings], '', null, programs),
      'PostgreSQL',
    )
    const cluster = await openCluster({ size, flags: NO_REFUSALS, nodeFlags }).catch((error) => {
      server.stop()
      throw error
    })
    return new PostgresMove(server, cluster, programs, port)
  }

  private constructor(server: PostgresServer, cluster: TestCluster, programs: string, firstPort: number) {
    this.server = server
    this.cluster = cluster
    this.#programs = programs
    this.#firstPort = firstPort
  }

  sourceUrl(database: string, user = 'postgres'): string {
    return `postgres://${user}@127.0.0.1:${this.server.port}/${database}`
  }

  targetUrl(database: string): string {
    const at = this.cluster.nodes.findIndex((node) => node.isRunning)
    return `postgres://root@127.0.0.1:${this.#firstPort + at}/${database}`
  }

  /** Runs each text as a query of its own, and returns the rows as psql prints them. */
  async psql(url: string, ...texts: string[]): Promise<string> {
    const flags = ['-XqAt', '-v', 'ON_ERROR_STOP=1', ...texts.flatMap((text) => ['-c', text]), url]
    const env = { ...process.env, PGTZ: 'UTC' }
    const options = { env, maxBuffer: 2 ** 30 }
    return (await promisify(execFile)(join(this.#programs, 'psql'), flags, options)).stdout.trim()
  }

  /** Starts one of PostgreSQL's programs. */
  start(name: string, args: readonly string[]): WatchedProcess {
    return this.#watch(spawn(join(this.#programs, name), args))
  }

  /** Starts `kvorum import`. It talks to the first node that answers. */
  import(url: string, flags: readonly string[] = [], variables: NodeJS.ProcessEnv = {}): WatchedProcess {
    const nodes = this.cluster.nodes.flatMap(({ options }) => ['-u', `http://127.0.0.1:${options.httpPort}`])
    const env = { PATH: `${this.#programs}${delimiter}${process.env.PATH}`, ...variables }
    const args = [PROGRAM, ...nodes, 'import', url, ...flags]
    return this.#watch(spawn(process.execPath, args, { cwd: this.cluster.folder, env }))
  }

  /** Resolves when the import follows changes. */
  async follow(url: string, flags: readonly string[] = []): Promise<WatchedProcess> {
    const follower = this.import(url, ['--follow', ...flags])
    await follower.printed(/now following changes/)
    return follower
  }

  /**
   * Waits until the target has stored everything that the source has committed so far. That takes seconds longer unless
   * a row changes afterward, which `write` can ensure.
   */
  async caughtUp(database: string, follower: WatchedProcess, write = ''): Promise<void> {
    // The commit flushes the log.
    const lsn = await this.psql(
      this.sourceUrl(database),
      "SELECT pg_logical_emit_message(true, 'test', '')",
      write,
    )
    const query = `SELECT lsn::pg_lsn >= '${lsn}' FROM kvorum_import.progress`
    const hasEnded = (): boolean => follower.child.exitCode !== null
    const port = Number(new URL(this.targetUrl(database)).port)
    const client = await WireClient.open({ host: '127.0.0.1', port }, { user: 'root', database })
    const isStored = async (): Promise<boolean> => {
      const answer = await client.query(query)
      return 'rows' in answer && answer.rows[0]?.[0] === 't'
    }
    await until('the import to catch up', () => hasEnded() || isStored(), 600_000).finally(() =>
      client.close(),
    )
    assert.ok(!hasEnded(), follower.output)
  }

  /** Compares all rows, and the schemas, without the code of the import. */
  async assertEqual(database: string, into = database): Promise<void> {
    const [source, target] = [this.sourceUrl(database), this.targetUrl(into)]
    const list = "SELECT oid::regclass FROM pg_class WHERE relkind IN ('r', 'm') AND oid >= 16384"
    const reads = (await this.psql(source, list))
      .split('\n')
      .map((table) => `COPY (SELECT '${table.replaceAll("'", "''")}', * FROM ${table}) TO STDOUT`)
    const rowsOf = async (url: string): Promise<string[]> =>
      (await this.psql(url, ...reads)).split('\n').sort()
    const [theirs, ours] = await Promise.all([rowsOf(source), rowsOf(target)])
    const at = theirs.findIndex((row, index) => row !== ours[index])
    assert.equal(ours[at]?.slice(0, 500), theirs[at]?.slice(0, 500))
    assert.deepEqual([at, ours.length], [-1, theirs.length])
    const schemaOf = async (url: string): Promise<string[]> => {
      const dump = await this.start('pg_dump', ['--schema-only', '--no-owner', url]).exits(0)
      // Kvorum does not store the names of NOT NULL constraints.
      return dump
        .replace(/CONSTRAINT \w+ (?=NOT NULL)/g, '')
        .split('\n')
        .filter((line) => !/^(?:--|\\|$)/.test(line))
    }
    assert.deepEqual(...(await Promise.all([schemaOf(target), schemaOf(source)])))
  }

  async close(): Promise<void> {
    await Promise.all(this.#started.map((one) => one.kill()))
    this.server.stop()
    await this.cluster.close()
  }

  #watch(child: ChildProcess): WatchedProcess {
    const watched = new WatchedProcess(child)
    this.#started.push(watched)
    return watched
  }
}
