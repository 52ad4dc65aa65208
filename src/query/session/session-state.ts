/**
 * SessionState: the settings and other state of a PostgreSQL connection, or of one HTTP request. Settings follow the
 * transaction: a rollback undoes SET, and a commit undoes SET LOCAL.
 */

import { type Actor, actorOf, roleOf } from '../../api/actor.ts'
import type { IndexProgress, WriteProgress } from '../../api/backends.ts'
import type { Consistency, Principal } from '../../api/execute.ts'
import { isAtLeast } from '../../engine/accounts/account.ts'
import { must } from '../../lib/assert.ts'
import { splitHostPort } from '../../lib/host-port.ts'
import type { KvIdempotency } from '../../protocol/kv.ts'
import { serverVersion, serverVersionNumber } from '../../protocol/postgres-versions.ts'
import {
  DEFAULT_DATABASE,
  type Dialect,
  type IntervalStyle,
  requestEnvironment,
  type SqlEnvironment,
} from '../../sql/environment.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { GatewaySession, ListedSetting } from '../../sql/expression/gateway-state.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { C_LOCALE, databaseLocale } from '../../sql/schema/collations.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import type { Integer } from '../../sql/types/value.ts'
import type { CatalogView } from '../host.ts'
import type { Holder } from '../locks/holder.ts'
import { roleToSet } from '../privileges/holders.ts'
import type { Isolation, Transaction } from '../transaction/state/transaction.ts'
import { missingSetting, setsPrivileged, unreadableSetting } from './missing-settings.ts'
import { NO_CONNECTION, type SessionConnection } from './session-connection.ts'
import type { SettingSpec } from './setting-kinds.ts'
import {
  type CommonSettings,
  checkLateMode,
  checkLength,
  commonSettings,
  isCustomName,
  isTransactionMode,
  lengthOfSettings,
  NO_VALUES,
  type SavedSettings,
  type SettingValues,
  transactionMode,
  WITHHELD,
  withCustomNames,
  withDefaults,
  withValue,
} from './setting-map.ts'
import {
  defaultPathIn,
  IDLE_IN_TRANSACTION_MS,
  isCustomSetting,
  LOG_MIN_DURATION,
  POSTGRES_VERSION,
  REPLICATION_ROLE,
  readSetting,
  SENDER_TIMEOUT_MS,
  SETTINGS,
  schemasIn,
} from './setting-table.ts'
import { quantityText } from './setting-values.ts'
import type { TemporarySchema } from './temporary-schema.ts'
import { isTokenSetting, tokenSetting } from './token-settings.ts'
import { SEARCH_PATH, WITHHELD_PATH, withheldValue } from './withheld-settings.ts'

/** The values that the operator has chosen. */
interface NodeDefaults {
  /** It can change while sessions are open. */
  readonly logFromMs: number
  readonly slotKeepBytes?: number
}

const DEFAULT_COMMON = commonSettings(NO_VALUES, NO_VALUES)
/** What a fork reads and changes in the session that it was made from. */
const SHARED_WITH_FORKS = [
  'sequenceValues',
  'returnUnusedValues',
  'transaction',
  'blockActor',
  'holder',
  'lockTimeoutMs',
  'temporarySchema',
  'temporaryRoutines',
  'transactionMs',
  'statementMs',
  'hasQueried',
  'usesOwnShard',
  'heldNotices',
] as const satisfies readonly (keyof SessionState)[]

export class SessionState implements GatewaySession {
  readonly connection: SessionConnection
  readonly sequenceValues = new Map<number, Integer>()
  /** F4: set while a running query has drawn sequence values ahead. A call resets it. */
  returnUnusedValues: ((done: () => void) => void) | null = null
  /** R16: the calls of setval() that may have taken effect. No rollback undoes them. */
  setvalCalls = 0
  /** R13: the key of the next such call is derived from this one. Null unless the request has an idempotency key. */
  setvalKey: KvIdempotency | null = null
  /** R13: a replayed step has changed the session in a way that was not stored, so no later one may run. */
  isIncomplete = false
  /** The transaction that later statements belong to. */
  transaction: Transaction | null = null
  /** The account as it was when a transaction block opened `transaction`. */
  blockActor: Actor | null = null
  /** Null until the session first needs a lock. */
  holder: Holder | null = null
  writeProgress: WriteProgress | undefined
  indexProgress: IndexProgress | undefined
  /** F11: null until the session first creates a temporary object. */
  temporarySchema: TemporarySchema | null = null
  /** The log time for NOW() in a transaction that runs in several steps; otherwise null. */
  transactionMs: number | null = null
  /** Likewise for statement_timestamp(): when the current message began to run. */
  statementMs: number | null = null
  /** Each of these fixes the modes of the transaction. */
  hasQueried = false
  hasSavepoints = false
  /** The statements of one command are all planned before any runs, so none could see a change of the settings. */
  isInCommand = false
  /** See SqlRequest. It is not a setting, so stored code cannot change it. */
  skipsInsertTriggers = false
  /** F3: it is a request that its client may send again without an idempotency key, so its routines must not write. */
  isRepeatable = false
  /** M26: a statement has needed the shard of the session's account. */
  usesOwnShard = false
  /** F26: it is running the code of a service, which must not change the settings of administrators. */
  isConfined = false
  /** F26: it is running a stored routine, which must not set the role. */
  isInRoutine = false
  /** F6: set while a statement that may start again runs routines. */
  heldNotices: ErrorReport[] | null = null
  readonly principal: Principal
  readonly #node: NodeDefaults
  readonly #schema: Pick<CatalogView, 'definitions'> | undefined
  /** The maps are never changed, so that they can share their contents and be compared by identity. */
  #values = NO_VALUES
  #afterCommit = NO_VALUES
  #afterRollback = NO_VALUES
  #afterReset = NO_VALUES
  /** P29: the client has been told the version, and has chosen its queries by it. */
  #isLoggedIn = false
  /** What popSettings() returns to, innermost last. */
  readonly #pushed: SavedSettings[] = []
  /** The last result of environment(), and what it was made from. */
  #cached: {
    namespace: string
    user: string | undefined
    role: Actor['role']
    values: SettingValues
    temporarySchema: TemporarySchema | null
    environment: SqlEnvironment
  } | null = null
  #temporaryRoutines: readonly RoutineDefinition[] | undefined
  /** The copy in environments. Prepared statements keep old ones, so it is emptied when it is outdated. */
  #lentRoutines: RoutineDefinition[] | undefined
  #lastCommon = DEFAULT_COMMON
  /** Null unless this is a fork. */
  #parent: SessionState | null = null
  /** The parent's settings, without the changes that other statements have made since the fork. */
  #parentValues = NO_VALUES
  /** The number of forks so far, which for a fork is its own number. */
  #forks = 0
  /** For each setting, the number of forks when it was last set. Null before the first fork. */
  #setAfter: Map<string, number> | null = null

  constructor(
    principal: Principal,
    node: NodeDefaults,
    schema?: Pick<CatalogView, 'definitions'>,
    connection = NO_CONNECTION,
  ) {
    this.#node = node
    this.#schema = schema
    this.principal = principal
    this.connection = connection
  }

  get processId(): number {
    return this.connection.processId
  }

  /**
   * P17: this session with a private copy of its settings, for a query that continues after other statements. Only a
   * set_config() in the query itself changes both, unless it would undo a later SET of this session.
   */
  fork(): SessionState {
    if (this.#parent !== null) return this
    const fork = new SessionState(this.principal, this.#node, this.#schema, this.connection)
    this.#setAfter ??= new Map()
    fork.#forks = ++this.#forks
    fork.#parent = this
    fork.#parentValues = this.#values
    fork.#values = this.#values
    fork.#afterCommit = this.#afterCommit
    fork.#afterRollback = this.#afterRollback
    fork.#afterReset = this.#afterReset
    fork.#isLoggedIn = this.#isLoggedIn
    for (const key of SHARED_WITH_FORKS)
      Object.defineProperty(fork, key, {
        get: () => this[key],
        set: (value) => Reflect.set(this, key, value),
      })
    return fork
  }

  /** M8: an aborted holder fails the rest of its transaction, but not the next one. */
  forgetAbortedHolder(): void {
    if (this.holder?.isAborted()) this.holder = null
  }

  /** Changes whenever a setting does. */
  get version(): SettingValues {
    return this.#values
  }

  get intervalStyle(): IntervalStyle {
    return this.#common().intervalStyle
  }

  get applicationName(): string {
    return this.#common().applicationName
  }

  /** F24: the role of SET ROLE; undefined if that is the account's own. */
  get role(): string | undefined {
    const { role } = this.#common()
    return role === undefined || role === 'none' || role === actorOf(this.principal)?.user ? undefined : role
  }

  get isSuperuser(): boolean {
    return !this.isConfined && this.role === undefined && isAtLeast(roleOf(this.principal), 'dba')
  }

  /** F7: session_replication_role is `replica`. */
  get isReplica(): boolean {
    return this.#values.get(REPLICATION_ROLE) === 'replica'
  }

  get defaultPath(): string {
    return defaultPathIn(this.#cached?.namespace ?? 'default')
  }

  get timeZone(): string {
    return this.#common().timeZone
  }

  /** 0 if there is none. */
  get statementTimeoutMs(): number {
    return this.#common().statementTimeoutMs
  }

  /** 0 if there is none. */
  get lockTimeoutMs(): number {
    return Number(this.#values.get('lock_timeout') ?? 0)
  }

  /** wal_sender_timeout; 0 means no limit. */
  get senderTimeoutMs(): number {
    return Number(this.#values.get('wal_sender_timeout') ?? SENDER_TIMEOUT_MS)
  }

  /** log_min_duration_statement; -1 if nothing is logged. */
  get logFromMs(): number {
    return this.#common().logFromMs ?? this.#node.logFromMs
  }

  get isReadOnly(): boolean {
    return this.#common().isReadOnly
  }

  /** Whether all statements of the transaction must see one snapshot. */
  get needsOneSnapshot(): boolean {
    return this.isolation !== 'read committed'
  }

  get isolation(): Isolation {
    return this.#common().isolation
  }

  /** Whether an UPDATE or DELETE that exceeds the size limit of one write runs in batches. */
  get allowsBatches(): boolean {
    return this.#values.get('wide_statements') === 'batches'
  }

  /** Undefined unless the session has chosen one. */
  get consistency(): Consistency | undefined {
    return this.#common().consistency
  }

  /** 0 if there is none. */
  idleTimeoutMs(isInBlock: boolean): number {
    if (!isInBlock) return this.#common().idleSessionTimeoutMs
    return Number(this.#values.get('idle_in_transaction_session_timeout') ?? IDLE_IN_TRANSACTION_MS)
  }

  /** Whether client_min_messages lets a notice through. */
  wants(severity: ErrorReport['severity']): boolean {
    const level = this.#values.get('client_min_messages') ?? 'notice'
    const rank = (name: string): number => ['log', 'notice', 'warning', 'error'].indexOf(name)
    return severity === 'INFO' || rank(severity.toLowerCase()) >= rank(level)
  }

  /** The environment of a request, with the search path and the time zone of this session. */
  environment(
    dialect: Dialect,
    database: string | undefined,
    namespace: string,
    clusterVersion: number,
    actor?: Actor,
  ): SqlEnvironment {
    const name = actor?.user ?? this.role
    const currentUser = name === undefined || name === actorOf(this.principal)?.user ? undefined : name
    const role = actor?.role ?? (name === undefined ? roleOf(this.principal) : 'none')
    const values = this.#values
    const { temporarySchema } = this
    const temporaryRoutines = (this.#parent ?? this).#lentRoutines
    const cached = this.#cached
    if (
      cached?.values === values &&
      cached.namespace === namespace &&
      cached.user === currentUser &&
      cached.role === role &&
      cached.temporarySchema === temporarySchema &&
      cached.environment.dialect === dialect &&
      (dialect === 'classic' || cached.environment.database === (database ?? DEFAULT_DATABASE)) &&
      (dialect === 'classic' || cached.environment.temporaryRoutines === temporaryRoutines) &&
      cached.environment.clusterVersion === clusterVersion
    )
      return cached.environment
    let environment = requestEnvironment({ dialect, database }, namespace, clusterVersion)
    if (dialect === 'postgres') {
      const withheld = values.get(WITHHELD_PATH)
      const user = currentUser ?? actorOf(this.principal)?.user ?? ''
      const { timeZone, intervalStyle, postgresVersion } = this.#common()
      environment = {
        ...environment,
        searchPath: schemasIn(values.get(SEARCH_PATH) ?? defaultPathIn(namespace), user),
        withheldPath: withheld === undefined ? undefined : schemasIn(withheld, user),
        timeZone,
        intervalStyle,
        postgresVersion,
        temporaryRoutines,
        temporary: temporarySchema?.scopeOf(environment.database, user, role),
        isAdministrator: isAtLeast(role, 'dba'),
      }
    }
    if (currentUser !== undefined) environment = { ...environment, hasOtherUser: true }
    this.#cached = { namespace, user: currentUser, role, values, temporarySchema, environment }
    return environment
  }

  /** Those in pg_temp. It is never empty, so that sessions without any can share their plans. */
  get temporaryRoutines(): readonly RoutineDefinition[] | undefined {
    return this.#temporaryRoutines
  }

  set temporaryRoutines(routines: readonly RoutineDefinition[] | undefined) {
    if (routines === this.#temporaryRoutines) return
    this.#lentRoutines?.splice(0)
    this.#lentRoutines = routines?.slice()
    this.#temporaryRoutines = routines
  }

  /** Throws SqlFailure if the setting is withheld. */
  setting(name: string): string | null {
    const key = name.toLowerCase()
    return withheldValue(this.#values, key, this.isConfined) ?? this.#settingInEffect(key, name)
  }

  #settingInEffect(key: string, name = key): string | null {
    const spec = SETTINGS.get(key)
    const token = this.principal.account?.token
    if (token !== undefined && isTokenSetting(key)) return tokenSetting(token, name)
    if (spec === undefined) return this.#values.get(key) ?? null
    const value = this.#valueOf(key, spec)
    if (value === '' && (spec.type === 'integer' || key === 'data_directory')) return null
    return spec.unit === undefined ? value : quantityText(Number(value), spec.unit)
  }

  show(name: string): string {
    const value = this.setting(name)
    if (value === null) throw this.isSuperuser ? missingSetting(name) : unreadableSetting(name)
    return value
  }

  listSettings(): ListedSetting[] {
    const present = [...SETTINGS].filter(([key]) => this.#settingInEffect(key) !== null)
    return present.map(([key, spec]) => ({
      name: spec.name,
      shown: this.#settingInEffect(key) ?? '',
      value: this.#valueOf(key, spec),
      resetValue: this.#afterReset.get(key) ?? this.#defaultOf(key, spec),
      bootValue: this.#defaultOf(key, spec),
      source: this.#sourceOf(key),
      range: spec.range ?? null,
      choices: spec.choices ?? null,
      unit: spec.unit ?? null,
      type: spec.type,
      description: spec.description,
      isReadOnly: spec.read === undefined,
    }))
  }

  set(name: string, value: string | null, isLocal: boolean): void {
    if (this.isInCommand)
      throw notSupported(
        'set_config() at this point of a transaction',
        'use SET at the start of the transaction',
      )
    const key = name.toLowerCase()
    if (this.principal.account?.token !== undefined && isTokenSetting(key))
      throw new SqlFailure('FIXED_SETTING', [key])
    if (this.#parent !== null && !this.isInRoutine) this.#setInParent(this.#parent, key, value, isLocal)
    const spec = SETTINGS.get(key)
    if (!this.isSuperuser && setsPrivileged(key, spec, value))
      throw new SqlFailure('NOT_PERMITTED', [`set parameter "${key}"`])
    if (spec === undefined && !isCustomSetting(key)) throw missingSetting(name)
    if (spec !== undefined && spec.read === undefined) throw new SqlFailure('FIXED_SETTING', [spec.name])
    checkLength(value?.length ?? 0)
    if (key === 'role') this.#checkRole(value)
    let canonical: string | undefined
    if (value === null) canonical = this.#afterReset.get(key) ?? (spec === undefined ? '' : undefined)
    else canonical = spec === undefined ? value : readSetting(spec, value, this.#valueOf(key, spec))
    if (key === POSTGRES_VERSION && this.#isLoggedIn && value !== null && canonical !== this.setting(key))
      throw new SqlFailure('SETTING_OF_LOGIN', [key])
    if (spec !== undefined && isTransactionMode(key))
      this.#checkMode(key, canonical ?? this.#afterRollback.get(`default_${key}`) ?? spec.initial)
    // A substring would keep its whole message in memory. The maps share one copy, because it is counted once.
    canonical &&= detachedText(canonical)
    const changed = (old: SettingValues): SettingValues =>
      withValue(withValue(old, WITHHELD + key, undefined), key, canonical)
    const values = changed(this.#values)
    this.connection.holdSettings(lengthOfSettings(values))
    if (!isLocal && !isTransactionMode(key)) this.#afterCommit = changed(this.#afterCommit)
    // As in PostgreSQL, a custom setting exists from its first use on, and is empty when it has no value.
    else if (spec === undefined && !this.#afterCommit.has(key))
      this.#afterCommit = withValue(this.#afterCommit, key, '')
    this.#values = values
    this.#setAfter?.set(key, this.#forks)
  }

  /** A later SET wins even if it has repeated the value. RESET ALL and a rollback show only in the values. */
  #setInParent(parent: SessionState, key: string, value: string | null, isLocal: boolean): void {
    const setAfter = parent.#setAfter?.get(key) ?? 0
    if (setAfter >= this.#forks || parent.#values.get(key) !== this.#parentValues.get(key)) return
    parent.set(key, value, isLocal)
    parent.#setAfter?.set(key, setAfter)
    this.#parentValues = withValue(this.#parentValues, key, parent.#values.get(key))
  }

  /** Makes the current values those that RESET returns to. */
  keepAsDefaults(): void {
    this.endTransaction(true)
    this.#afterReset = this.#values
    this.#isLoggedIn = true
  }

  /** Changes what RESET returns to, and the settings that the session has left alone. */
  changeDefaults(defaults: SettingValues): void {
    this.#values = withDefaults(this.#values, this.#afterReset, defaults)
    this.#afterCommit = withDefaults(this.#afterCommit, this.#afterReset, defaults)
    this.#afterRollback = withDefaults(this.#afterRollback, this.#afterReset, defaults)
    this.#afterReset = defaults
  }

  resetAll(): void {
    const custom = [...this.#afterCommit.keys()].filter(isCustomName)
    const reset = new Map([...custom.map((key) => [key, ''] as const), ...this.#afterReset])
    // As in PostgreSQL, the role stays.
    const role = this.#values.get('role')
    this.#afterCommit = withValue(reset, 'role', this.#afterCommit.get('role'))
    this.#values = withValue(
      new Map([...reset, ...[...this.#values].filter(([key]) => isTransactionMode(key))]),
      'role',
      role,
    )
  }

  saveSettings(): SavedSettings {
    return { values: this.#values, afterCommit: this.#afterCommit, afterRollback: this.#afterRollback }
  }

  restoreSettings({ values, afterCommit }: SavedSettings): void {
    this.#values = values
    this.#afterCommit = afterCommit
  }

  /** Like restoreSettings(), for ROLLBACK TO. */
  rollBackSettings({ values, afterCommit }: SavedSettings): void {
    this.#afterCommit = withCustomNames(afterCommit, this.#values)
    this.#values = withCustomNames(values, this.#values)
  }

  /** F26: popSettings() decides what remains of all later changes, even of those that a procedure has committed. */
  pushSettings(): void {
    this.#pushed.push(this.saveSettings())
  }

  popSettings(merge: (before: SettingValues, after: SettingValues) => SettingValues): void {
    const { isolation } = this
    const saved = must(this.#pushed.pop(), 'pushed settings')
    this.#values = merge(saved.values, this.#values)
    this.#afterCommit = merge(saved.afterCommit, this.#afterCommit)
    this.#afterRollback = merge(saved.afterRollback, this.#afterRollback)
    // A transaction that a procedure has begun keeps its level.
    if (this.isolation !== isolation)
      this.#values = new Map(this.#values).set('transaction_isolation', isolation)
  }

  /** As in PostgreSQL, READ ONLY ends with the savepoint under which it was set, even if that is released. */
  restoreModes({ values }: SavedSettings): void {
    this.#values = withValue(this.#values, 'transaction_read_only', values.get('transaction_read_only'))
  }

  endTransaction(isCommitted: boolean): void {
    this.#values = isCommitted ? this.#afterCommit : withCustomNames(this.#afterRollback, this.#values)
    this.#afterCommit = this.#values
    this.#afterRollback = this.#values
    for (let at = 0; at < this.#pushed.length; at++) {
      const saved = this.#pushed[at] as SavedSettings
      const values = isCommitted ? saved.afterCommit : saved.afterRollback
      this.#pushed[at] = { values, afterCommit: values, afterRollback: values }
    }
    this.transactionMs = null
    this.hasQueried = false
    this.isInCommand = false
  }

  /** Throws SqlFailure. */
  #checkRole(name: string | null): void {
    if (this.isInRoutine) throw new SqlFailure('ROLE_IN_ROUTINE')
    const account = actorOf(this.principal)
    if (name === null || name === 'none' || name === account?.user) return
    const definitions = this.transaction?.schema.newest ?? this.#schema?.definitions
    if (account === null || definitions === undefined) throw new SqlFailure('PRIVILEGES_CHANGED')
    roleToSet(account, name, definitions)
  }

  #checkMode(key: string, value: string): void {
    // COPY, DECLARE and DO can start the transaction too, which fixes its level. Serializable satisfies any other.
    const isLevelFixed = this.transaction?.isStarted && !this.transaction.snapshot?.isSerializable
    const hasQueried = this.hasQueried || isLevelFixed
    if (!hasQueried && !this.hasSavepoints) return
    checkLateMode(key, value, this.setting(key), {
      hasQueried: hasQueried === true,
      hasSavepoints: this.hasSavepoints,
    })
  }

  #common(): CommonSettings {
    const { values, defaults } = this.#lastCommon
    if (values !== this.#values || defaults !== this.#afterRollback)
      this.#lastCommon = commonSettings(this.#values, this.#afterRollback)
    return this.#lastCommon
  }

  #valueOf(key: string, spec: SettingSpec): string {
    return (
      (isTransactionMode(key)
        ? transactionMode(this.#values, this.#afterRollback, key)
        : this.#values.get(key)) ?? this.#defaultOf(key, spec)
    )
  }

  #sourceOf(key: string): ListedSetting['source'] {
    if (!this.#values.has(key)) return 'default'
    return this.#values.get(key) === this.#afterReset.get(key) ? 'client' : 'session'
  }

  #defaultOf(key: string, { initial }: SettingSpec): string {
    if (key === LOG_MIN_DURATION) return `${this.#node.logFromMs}`
    const { slotKeepBytes = -1 } = this.#node
    if (key === 'max_slot_wal_keep_size' && slotKeepBytes >= 0) return `${Math.ceil(slotKeepBytes / 2 ** 20)}`
    if (key === 'server_version') return serverVersion(this.#common().postgresVersion)
    if (key === 'server_version_num') return `${serverVersionNumber(this.#common().postgresVersion)}`
    const { socket } = this.connection
    if (key === 'port' && socket !== undefined) return `${splitHostPort(socket.server).port}`
    if (key === 'max_connections' && socket !== undefined) return `${socket.maxConnections()}`
    if (key === 'session_authorization') return actorOf(this.principal)?.user ?? ''
    if (key === 'data_directory' && socket !== undefined && this.isSuperuser) return socket.dataDirectory
    if ((key === 'lc_collate' || key === 'lc_ctype') && this.#schema !== undefined) {
      const settings =
        databaseLocale(this.#schema.definitions, this.#cached?.environment.database ?? DEFAULT_DATABASE) ??
        C_LOCALE
      return (key === 'lc_ctype' ? settings.ctype : settings.collate) ?? settings.locale
    }
    if (key === 'is_superuser') return this.isSuperuser ? 'on' : 'off'
    return key === SEARCH_PATH ? this.defaultPath : initial
  }
}
