/**
 * Initialization of a new cluster as in PostgreSQL's image: the account, the database, and then the files. The node
 * that first sets a replicated key does all of it, and deletes the key at the end. No node opens a client port before.
 *
 * The key names each file before it runs, so none runs twice, and an interrupted one never counts as done. Its
 * statements cannot be undone: a single node starts again from an empty directory, and a larger cluster fails.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  type ExecuteOptions,
  type ExecuteResult,
  type Principal,
  ROOT,
  type Session,
} from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import type { TrustedLogin } from '../../frontends/postgres/startup.ts'
import { openTrustedSocket } from '../../frontends/postgres/trusted-socket.ts'
import { ROOT_NAMES } from '../../frontends/security/login.ts'
import { defaultFrontendConfig, type LogFunction } from '../../frontends/settings/config.ts'
import { must } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Logger } from '../../lib/logger.ts'
import { isErrorReply } from '../../protocol/reply.ts'
import type { NodeConfig } from '../../server/config.ts'
import type { NodeInitializer } from '../../server/main.ts'
import type { ImagePorts, PostgresImage } from '../../server/postgres-image.ts'
import {
  allowDiscarding,
  beginInitialization,
  checkVolume,
  endInitialization,
  isUninitialized,
} from '../../server/postgres-volume.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { alwaysQuoted, quoteLiteral } from '../../sql/functions/quotes.ts'
import { storeClusterDefaults, storeClusterLocale } from './cluster-defaults.ts'
import { InitSession } from './init-session.ts'
import { ShellScripts } from './shell-scripts.ts'
import { createTemplate, listScripts, type OpenInitSession, runScript } from './sql-script.ts'

const KEY = 'kvorum:initdb'
const POLL_MS = 200
const DUPLICATE_DATABASE = '42P04'

/** The value of the key. */
interface Progress {
  readonly node: string
  /** The names of the finished files. It is absent until the node has checked that the cluster is new. */
  readonly finished?: readonly string[]
  readonly running?: string
  readonly failure?: string
}

export class Initializer implements NodeInitializer {
  readonly postgresDefaults: Readonly<Record<string, string>>
  readonly #config: NodeConfig
  readonly #image: PostgresImage
  /** Null if there is nothing to do. */
  #scripts: readonly string[] | null = null

  constructor(config: NodeConfig, image: PostgresImage, postgresDefaults: Readonly<Record<string, string>>) {
    this.postgresDefaults = postgresDefaults
    this.#config = config
    this.#image = image
  }

  get trustsPostgresClients(): boolean {
    return this.#image.isTrusting
  }

  get ports(): ImagePorts {
    return this.#image.ports
  }

  get #isSingle(): boolean {
    return this.#config.cluster.length === 0
  }

  async prepare(logger: Logger): Promise<void> {
    const { data } = this.#config
    checkVolume(data)
    if (!isUninitialized(data)) return
    this.#scripts = await listScripts(this.#image.initDirectory, (file) =>
      logger.warn('Ignoring a file that is not .sh, .sql or .sql.gz', { event: 'initdb_file_ignored', file }),
    )
    if (await beginInitialization(data, this.#isSingle))
      logger.warn('The last initialization did not finish, so it starts again from an empty directory', {
        event: 'initdb_restarted',
      })
  }

  async run(node: Executor, clock: Clock, logger: Logger): Promise<void> {
    if (this.#scripts === null) return
    logger.info('The client ports stay closed until the cluster is initialized', { event: 'initdb_pending' })
    const cluster = new ClusterAccess(node, clock, logger)
    const name = node.status().name
    await cluster.progress()
    // Every write raises the revision, so only the claim of a new cluster has the revision 1.
    if (node.position().revision === 0) await cluster.command('set', JSON.stringify({ node: name }), 'NX')
    for (let isLogged = false; ; isLogged = true) {
      const progress = await cluster.progress()
      if (progress === null) break
      if (progress.failure !== undefined) throw this.#failure(progress.failure, false)
      if (progress.node === name) {
        if (progress.finished !== undefined || node.position().revision === 1)
          await this.#initialize(cluster, progress, logger)
        await cluster.command('del')
        break
      }
      if (!isLogged)
        logger.info(`Waiting for ${progress.node} to initialize the cluster`, { event: 'initdb_waiting' })
      await delay(POLL_MS)
    }
    cluster.close()
    await endInitialization(this.#config.data)
    logger.info('The cluster is initialized', { event: 'initdb_finished' })
  }

  async #initialize(cluster: ClusterAccess, progress: Progress, logger: Logger): Promise<void> {
    const finished = [...(progress.finished ?? [])]
    const record = (more: Partial<Progress>): Promise<Buffer> =>
      cluster.command('set', JSON.stringify({ node: progress.node, finished, ...more }))
    const isDiscardable = this.#isSingle && progress.finished === undefined
    const fail = async (failure: string): Promise<never> => {
      await record({ failure })
      throw this.#failure(failure, isDiscardable)
    }
    if (progress.running !== undefined)
      await fail(`${progress.node} stopped while it ran ${progress.running}`)
    if (isDiscardable) await allowDiscarding(this.#config.data)
    await record({})
    const { connect } = cluster
    // These steps can be repeated, so their failure is not recorded.
    if (finished.length === 0) {
      await storeClusterLocale(this.#image, connect, logger)
      await this.#createAccountAndDatabase(connect)
      await storeClusterDefaults(this.#image, connect, logger)
    }
    const openSocket = (path: string): Promise<() => void> => cluster.openSocket(path, this.#config)
    const shell = new ShellScripts(this.#config, this.#image, openSocket, logger)
    try {
      for (const name of (this.#scripts ?? []).filter((one) => !finished.includes(one))) {
        const file = join(this.#image.initDirectory, name)
        await record({ running: file })
        logger.info('Running an initialization file', { event: 'initdb_file', file })
        const run = name.endsWith('.sh') ? shell.run(file) : runScript(file, this.#image, connect, logger)
        await run.catch((error: Error) => fail(error.message))
        finished.push(name)
        await record({})
      }
    } finally {
      shell.close()
    }
  }

  async #createAccountAndDatabase(connect: OpenInitSession): Promise<void> {
    const { user, database } = this.#image
    const run = async (as: string, variable: string, statement: string): Promise<void> => {
      const session = await connect({ user: as, database: DEFAULT_DATABASE })
      try {
        await session.run(statement)
      } catch (error) {
        if (errorCode(error) !== DUPLICATE_DATABASE)
          throw new Error(`Cannot create ${variable}: ${(error as Error).message}`)
      } finally {
        session.close()
      }
    }
    const password = quoteLiteral(this.#config.password || randomBytes(24).toString('base64'))
    const account = `CREATE USER IF NOT EXISTS ${alwaysQuoted(user)} WITH PASSWORD ${password} ROLE system`
    if (!ROOT_NAMES.includes(user)) await run('root', `the user ${user} (POSTGRES_USER)`, account)
    await run(user, `the database ${database} (POSTGRES_DB)`, `CREATE DATABASE ${alwaysQuoted(database)}`)
  }

  #failure(reason: string, isDiscardable: boolean): Error {
    const remedy = isDiscardable
      ? 'Fix the cause and start the container again, which initializes from the beginning'
      : 'The cluster is partly initialized. Fix the cause, delete the volumes of all nodes, and start them again'
    return new Error(`Initialization failed: ${reason.replace(/\.$/, '')}. ${remedy}`)
  }
}

/** What the initialization asks of the cluster, as root. */
class ClusterAccess {
  readonly #node: Executor
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #session: Session

  constructor(node: Executor, clock: Clock, logger: Logger) {
    this.#node = node
    this.#clock = clock
    this.#logger = logger
    this.#session = node.openSession()
  }

  /** Runs an idempotent command on the key. It tries until there is an answer, because there may be no leader yet. */
  async command(name: 'get' | 'set' | 'del', ...words: string[]): Promise<Buffer> {
    const args = [KEY, ...words].map((word) => Buffer.from(word))
    const command = { spec: must(this.#node.commands.get(name), name), database: 0, args }
    for (let logged = ''; ; await delay(POLL_MS)) {
      const { reply } = await new Promise<ExecuteResult>((done) =>
        this.#node.execute(command, this.#options(), done),
      )
      if (!isErrorReply(reply)) return reply
      const reason = reply.toString().slice(1).trim()
      if (reason !== logged)
        this.#logger.info('Initialization is waiting', { event: 'initdb_waiting', reason })
      logged = reason
    }
  }

  async progress(): Promise<Progress | null> {
    const [, value] = (await this.command('get')).toString().split('\r\n')
    return value ? JSON.parse(value) : null
  }

  readonly connect: OpenInitSession = async ({ user, database }) =>
    InitSession.open(this.#node, this.#logger, await this.#principal(user), database)

  openSocket(path: string, settings: NodeConfig): Promise<() => void> {
    const config = { ...defaultFrontendConfig, ...settings, commandTimeoutMs: 2 * settings.holdMs }
    const log: LogFunction = (level, message, fields) => this.#logger[level](message, fields)
    return openTrustedSocket({ executor: this.#node, clock: this.#clock, config, log }, path, this.#logIn)
  }

  /** The built-in template1 cannot be changed, and a script cannot be asked to repeat a statement that tries to. */
  readonly #logIn: TrustedLogin = async ({ user, database }) => {
    const principal = await this.#principal(user).catch((error: Error) => {
      throw new SqlFailure('LOGIN_REFUSED', [error.message])
    })
    if (principal.account?.now?.isOn === false)
      throw new SqlFailure('LOGIN_REFUSED', [`role "${user}" is not permitted to log in`])
    if (database === 'template1') {
      const session = await InitSession.open(this.#node, this.#logger, ROOT, DEFAULT_DATABASE)
      await createTemplate(session, this.#logger)
        .catch((error: unknown) => errorCode(error) === DUPLICATE_DATABASE || Promise.reject(error))
        .finally(() => session.close())
    }
    return { principal, verifier: 0 }
  }

  close(): void {
    this.#node.closeSession(this.#session)
  }

  async #principal(name: string): Promise<Principal> {
    if (ROOT_NAMES.includes(name)) return ROOT
    return new Promise((resolve, reject) =>
      this.#node.accounts.find(name, this.#options(), (account, error) => {
        if (account !== null) resolve({ name, account })
        else reject(new Error(`cannot connect as ${name}: ${error ?? 'there is no such user'}`))
      }),
    )
  }

  #options(): ExecuteOptions {
    const deadlineMs = this.#clock.monotonicMs() + 30_000
    return { session: this.#session, consistency: 'linearizable', deadlineMs, principal: ROOT }
  }
}
