/** The entry point of the SQL CLI: starts a shell, or runs one request or a file, as the flags specify. */

import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { ReplyError } from '../../client/reply.ts'
import { formatHostPort } from '../../lib/host-port.ts'
import { CliError, exitCodeOf, exitCodes, usageError } from '../../remote/cli-error.ts'
import {
  basicAuthorization,
  type SqlCredentials,
  type SqlServer,
  sqlServers,
} from '../../remote/sql/servers.ts'
import type { TargetOptions } from '../../remote/target.ts'
import type { Dialect } from '../../sql/environment.ts'
import { note } from '../exit.ts'
import { SqlConsole } from './console.ts'
import { type ConsumeFlags, consumeTopic } from './consume.ts'
import type { OutputFormat } from './formats.ts'
import { followAsKalam, type KalamSubscription } from './kalam-live.ts'
import { ResultPrinter } from './output.ts'
import { RequestProgress } from './progress.ts'
import { SqlSession, type SqlTimeouts } from './session.ts'
import { runSqlShell } from './shell.ts'

export interface SqlOptions {
  readonly host?: string
  readonly port?: number
  readonly user?: string
  readonly username?: string
  /** True means prompt for it. */
  readonly password?: string | true
  readonly token?: string
  readonly command?: string
  readonly file?: string
  readonly format?: OutputFormat
  readonly json?: boolean
  readonly csv?: boolean
  readonly spinner?: boolean
  readonly dialect?: Dialect
  readonly database?: string
}

const HTTP_PORT = 8080

interface RunSqlSettings {
  readonly timeouts: SqlTimeouts
  /** Print the user and the elapsed time with each result. */
  readonly isDetailed: boolean
  /** The program is `kalam-cli`. */
  readonly isKalam?: boolean
  /** Receives a trace line for each request. */
  readonly log: (text: string) => void
  /** The delay before the progress indicator appears. */
  readonly progressAfterMs?: number
  /** Runs a live query instead of a request, a file or a shell. */
  readonly subscription?: KalamSubscription
  /** Prints the messages of a topic instead. */
  readonly consume?: ConsumeFlags
}

export async function runSql(
  options: SqlOptions,
  target: TargetOptions,
  { timeouts, isDetailed, isKalam, log, progressAfterMs, subscription, consume }: RunSqlSettings,
): Promise<void> {
  if (options.command !== undefined && options.file !== undefined) {
    throw usageError('Specify either a statement or --file, not both')
  }
  if (options.database !== undefined && options.dialect !== 'postgres')
    throw usageError('--database requires --dialect postgres')
  const isShell = options.command === undefined && options.file === undefined && process.stdin.isTTY === true
  const session = new SqlSession(
    await serversFor(withHostAndPort(options, target), await accountOf(options)),
    timeouts,
    log,
  )
  session.dialect = options.dialect ?? session.dialect
  session.database = options.database ?? session.database
  const output = new ResultPrinter(formatOf(options), isDetailed || isShell)
  if (isKalam) session.printsKalamJson = () => output.format === 'json'
  const console = new SqlConsole(
    session,
    output,
    new RequestProgress(options.spinner !== false, progressAfterMs),
  )
  try {
    if (isShell) await logIn(session)
    if (consume !== undefined) await consumeTopic(session, consume, output.format === 'json')
    else if (subscription !== undefined) await followAsKalam(session, subscription, output.format === 'json')
    else if (isShell) await runSqlShell(console)
    else if (options.command !== undefined) process.exitCode = await console.runCommand(options.command)
    else process.exitCode = await console.runFile(options.file ?? '-')
  } finally {
    if (await session.rollBack()) {
      note('The open transaction was rolled back.')
      if (!isShell) process.exitCode ||= exitCodes.failed
    }
    session.close()
  }
}

/** If the account may not look up the HTTP ports, this tries as root, which may not need a password. */
async function serversFor(target: TargetOptions, account: SqlCredentials): Promise<readonly SqlServer[]> {
  const { user, ...withoutUser } = target
  try {
    return await sqlServers(target, account)
  } catch (error) {
    const isWrong = error instanceof ReplyError && error.code === 'WRONGPASS'
    if (user === undefined || isWrong || exitCodeOf(error) !== exitCodes.forbidden) throw error
    return sqlServers(withoutUser, account)
  }
}

/** Prompts for a password if the server requires one. */
async function logIn(session: SqlSession): Promise<void> {
  if (!(await isLoginRequired(session))) return
  session.authorization = basicAuthorization('root', await askPassword())
  if (await isLoginRequired(session)) throw new CliError(exitCodes.forbidden, 'Wrong password')
}

async function isLoginRequired(session: SqlSession): Promise<boolean> {
  return (await session.ask('SELECT 1')).status === 401
}

/** Converts --host and --port to a URL. */
function withHostAndPort({ host, port }: SqlOptions, target: TargetOptions): TargetOptions {
  if (host === undefined && port === undefined) return target
  if (target.url !== undefined) throw usageError('Specify either --url or --host and --port, not both')
  const scheme = target.tls === true ? 'https' : 'http'
  return { ...target, url: [`${scheme}://${formatHostPort(host ?? '127.0.0.1', port ?? HTTP_PORT)}`] }
}

async function accountOf({ user, username, password, token }: SqlOptions): Promise<SqlCredentials> {
  const name = user ?? username
  return {
    ...(name === undefined ? {} : { user: name }),
    ...(password === undefined ? {} : { password: password === true ? await askPassword() : password }),
    ...(token === undefined ? {} : { token }),
  }
}

function formatOf({ format, json, csv }: SqlOptions): OutputFormat {
  return format ?? (json === true ? 'json' : csv === true ? 'csv' : 'table')
}

/** Reads from the terminal without echo. */
async function askPassword(): Promise<string> {
  if (process.stdin.isTTY !== true) {
    throw usageError(
      'Cannot prompt for a password, because standard input is not a terminal',
      'KVORUM_PASSWORD_FILE',
    )
  }
  process.stderr.write('Password: ')
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() })
  const lines = createInterface({ input: process.stdin, output: silent, terminal: true })
  try {
    return await new Promise((resolve, reject) => {
      lines.once('line', resolve)
      lines.once('close', () => reject(new CliError(exitCodes.interrupted, 'No password was entered')))
    })
  } finally {
    lines.close()
    process.stderr.write('\n')
  }
}
