/**
 * PostgreSQL server for benchmarks, from Debian's packages: one node on loopback with default settings (every commit
 * synced) and its own directory and port. PostgreSQL refuses to run as root, so root runs it under the package's
 * account. POSTGRES_BIN names the programs of another installation, such as one that has pgvector.
 */

import { spawn, spawnSync } from 'node:child_process'
import { chownSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { must } from '../../lib/assert.ts'
import { DEFAULT_POSTGRES_VERSION } from '../../protocol/postgres-versions.ts'
import { freePorts } from '../free-ports.ts'
import { SlowLink } from '../processes/slow-link.ts'
import { cpuUs, exitedChildrenUs } from '../processes/statistics.ts'
import { until } from '../processes/wait.ts'

const VERSIONS = '/usr/lib/postgresql'
/** What psql prints for NULL, and after the last row of a result. */
const NULL = '<null>'
const END = '<end>'

/** An open connection. Unlike a new one, it has warm catalog caches. */
export interface PostgresSession {
  /** Runs one statement and returns its rows as text. No value may contain a tab or a line break. */
  rows(text: string): Promise<(string | null)[][]>
  close(): void
}

export interface PostgresServer {
  readonly port: number
  readonly version: string
  /** Runs statements. On an error it throws psql's message. */
  sql(text: string): string
  connect(): PostgresSession
  /** CPU time of all its processes so far, including those that have exited, in microseconds. */
  cpuUs(): number
  stop(): void
}

/** The directory of a version's programs. scripts/install-test-packages.mjs installs 17 and 18. */
export function postgresPrograms(version = DEFAULT_POSTGRES_VERSION): string {
  if (version !== DEFAULT_POSTGRES_VERSION)
    return fileURLToPath(new URL(`../../../.tmp/postgres-${version}/bin`, import.meta.url))
  const newest = existsSync(VERSIONS) ? readdirSync(VERSIONS).sort().at(-1) : undefined
  return process.env.POSTGRES_BIN ?? join(VERSIONS, newest ?? '', 'bin')
}

/**
 * Starts a server with `settings` (`name=value`). Its data is temporary, unless `kept` names a directory for it, which
 * may be left from an earlier run. With `primary` it is a standby of that server. Returns null if PostgreSQL is not
 * installed in `programs`.
 */
export async function startPostgres(
  settings: readonly string[],
  kept = '',
  primary: PostgresServer | null = null,
  programs = postgresPrograms(),
): Promise<PostgresServer | null> {
  if (!existsSync(join(programs, 'pgbench'))) return null
  const folder = kept === '' ? mkdtempSync(join(tmpdir(), 'kvorum-postgres-')) : kept
  mkdirSync(folder, { recursive: true })
  const port = await freePorts(1)
  const isRoot = process.getuid?.() === 0
  if (isRoot) chownSync(folder, idOf('-u'), idOf('-g'))
  const run = (name: string, args: readonly string[], input = ''): string => {
    const binary = join(programs, name)
    const [command, ...rest] = isRoot ? ['runuser', '-u', 'postgres', '--', binary] : [binary]
    const done = spawnSync(command as string, [...rest, ...args], { encoding: 'utf8', input, cwd: folder })
    if (done.status !== 0) throw new Error(`${name} failed: ${done.stderr}`)
    return done.stdout
  }
  const data = join(folder, 'data')
  const psql = [...connectionArgs(port), '-q', '-A', '-t', '-v', 'ON_ERROR_STOP=1', 'postgres']
  if (primary !== null)
    run('pg_basebackup', [...connectionArgs(primary.port), '-D', data, '-R', '--checkpoint=fast'])
  else if (!existsSync(data))
    run('initdb', ['-D', data, '-U', 'postgres', '--auth=trust', '--encoding=UTF8', '--locale=C'])
  const own = ['listen_addresses=127.0.0.1', "unix_socket_directories=''", 'max_connections=200']
  const options = [`-p ${port}`, ...[...own, ...settings].map((setting) => `-c ${setting}`)].join(' ')
  run('pg_ctl', ['-D', data, '-w', '-l', join(folder, 'log'), '-o', options, 'start'])
  return {
    port,
    version: readFileSync(join(data, 'PG_VERSION'), 'utf8').trim(),
    sql: (text) => run('psql', psql, text),
    connect: () => openSession(join(programs, 'psql'), psql),
    cpuUs: () => cpuOf(Number(readFileSync(join(data, 'postmaster.pid'), 'utf8').split('\n')[0])),
    stop: () => {
      run('pg_ctl', ['-D', data, '-w', '-m', 'immediate', 'stop'])
      if (kept === '') rmSync(folder, { recursive: true, force: true })
    },
  }
}

/**
 * Calls `use` with a primary whose commits wait for a standby's disk too, and with the CPU time of both servers. This
 * process carries the delayed link between them, so `use` must not block while a commit waits.
 */
export async function withSynchronousStandby<T>(
  use: (primary: PostgresServer, cpuUs: () => number) => Promise<T>,
  delayMs = 0,
): Promise<T> {
  const primary = must(
    await startPostgres(['synchronous_standby_names=walreceiver']),
    'PostgreSQL installation',
  )
  const link = new SlowLink({ port: await freePorts(1), targetPort: primary.port, delayMs, isPrecise: true })
  try {
    await link.open()
    const port = delayMs === 0 ? primary.port : link.port
    const address = `primary_conninfo=postgresql://postgres@127.0.0.1:${port}`
    const standby = must(await startPostgres([address], '', primary), 'standby')
    try {
      const state = (): string => primary.sql('SELECT sync_state FROM pg_stat_replication').trim()
      await until('the standby is synchronous', () => state() === 'sync')
      return await use(primary, () => primary.cpuUs() + standby.cpuUs())
    } finally {
      standby.stop()
    }
  } finally {
    await link.close()
    primary.stop()
  }
}

export function connectionArgs(port: number, user = 'postgres'): string[] {
  return ['-h', '127.0.0.1', '-p', `${port}`, '-U', user]
}

function openSession(psql: string, args: readonly string[]): PostgresSession {
  const child = spawn(psql, ['-F', '\t', '-P', `null=${NULL}`, ...args], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  return {
    rows: async (text) => {
      child.stdin.write(`${text};\n\\echo ${END}\n`)
      const rows = []
      for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
        if (line.value === END) return rows
        rows.push(line.value.split('\t').map((cell) => (cell === NULL ? null : cell)))
      }
      throw new Error(`psql exited while it ran ${text.slice(0, 200)}`)
    },
    close: () => child.stdin.end(),
  }
}

function idOf(flag: '-u' | '-g'): number {
  return Number(spawnSync('id', [flag, 'postgres'], { encoding: 'utf8' }).stdout)
}

/** CPU time of the postmaster and of its children, both exited and running. */
function cpuOf(first: number): number {
  const children = readFileSync(`/proc/${first}/task/${first}/children`, 'utf8')
    .trim()
    .split(' ')
    .filter(Boolean)
  try {
    const exited = exitedChildrenUs(first)
    const running = cpuUs([first, ...children.map(Number)])
    if (exited === exitedChildrenUs(first)) return running + exited
  } catch (error) {
    if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
  // A backend exited meanwhile, which moves its time from one sum to the other.
  return cpuOf(first)
}
