/**
 * TransactionBlock: the transaction state of a connection, with its savepoints (P19, P24). It decides what becomes of
 * the settings, portals, channels and temporary functions, and owns `session.transaction`. That is opened only for the
 * first statement that needs it, so a statement that is a transaction by itself never pays for it.
 */

import type { PoolClaim } from '../../api/account-pool.ts'
import { actorOf } from '../../api/actor.ts'
import type { SqlConnection } from '../../api/sql-connection.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import type { SettingChange } from '../../sql/parser/session-syntax.ts'
import type { QueryHost } from '../host.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import type { SqlReads } from '../scans/reads.ts'
import { Transaction, type TransactionSavepoint } from '../transaction/state/transaction.ts'
import { changeSettings } from './change-settings.ts'
import type { ChannelListener } from './channel-listener.ts'
import type { OpenTransactions } from './open-transactions.ts'
import { Portals } from './portals.ts'
import type { SessionState } from './session-state.ts'
import type { SavedSettings } from './setting-map.ts'

export interface BlockDeps {
  readonly host: QueryHost
  readonly session: SessionState
  readonly listener: ChannelListener
  readonly reads: SqlReads
  readonly open: OpenTransactions
}

type TemporaryFunctions = SessionState['temporaryRoutines']

interface NamedSavepoint {
  readonly name: string
  /** Null until the transaction is opened. */
  work: TransactionSavepoint | null
  readonly settings: SavedSettings
  readonly channels: ReadonlySet<string>
  readonly functions: TemporaryFunctions
  readonly portalMark: number
  readonly bytes: number
}

/** Estimates of memory: a savepoint, and each setting or channel of a version that only it may keep alive. */
const SAVEPOINT_BYTES = 1_500
const ENTRY_BYTES = 128
const SAVEPOINTS_BYTES = 16 * 1024 * 1024
const MODES = ['transaction_isolation', 'transaction_read_only', 'transaction_deferrable']

export class TransactionBlock {
  /** It is `idle` in an implicit transaction too. */
  status: SqlConnection['status'] = 'idle'
  /** The number of transactions that have ended. */
  ended = 0
  readonly portals: Portals
  #committedFunctions: TemporaryFunctions
  readonly #deps: BlockDeps
  readonly #savepoints: NamedSavepoint[] = []
  readonly #memory: QueryMemory
  /** Counts the open transaction. */
  #claim: PoolClaim | null = null
  /** The number of rollbacks whose locks are still being released, and what waits for them. */
  #releases = 0
  #afterReleases: (() => void)[] = []

  constructor(deps: BlockDeps) {
    this.#deps = deps
    const { group } = deps.host
    this.portals = new Portals(() => group.state.wallTime.toWall(Math.floor(group.logTimeMs())))
    this.#memory = deps.host.transactionMemory.open(deps.session.principal, SAVEPOINTS_BYTES)
  }

  /** Whether an implicit transaction has work that the end of its message must commit. */
  get needsCommit(): boolean {
    return this.status === 'idle' && this.#deps.session.transaction !== null
  }

  /** BEGIN also takes over the implicit transaction that it is part of. Throws SqlFailure. */
  begin(modes: readonly SettingChange[]): void {
    const { host, session } = this.#deps
    changeSettings(session, modes)
    session.transactionMs ??= session.statementMs ?? host.hosts.transactionTimeMs(session.principal)
    this.status = 'open'
  }

  /** The modes that AND CHAIN gives to the next transaction. */
  modes(): SettingChange[] {
    return MODES.map((name) => ({ name, values: [this.#deps.session.setting(name) ?? ''], isLocal: true }))
  }

  /** Opens `session.transaction` unless it is open. Throws SqlFailure. */
  openTransaction(): void {
    const { host, reads, session, open } = this.#deps
    if (session.transaction !== null) return
    this.#claim = open.add(session.principal)
    const transaction = new Transaction(host, reads, session)
    session.transaction = transaction
    session.blockActor = actorOf(session.principal)
    for (const savepoint of this.#savepoints) savepoint.work = transaction.savepoint()
  }

  /** Throws SqlFailure. */
  savepoint(name: string): void {
    const { session, listener } = this.#deps
    const savepoints = this.#savepoints
    if (savepoints.length >= limits.sqlSavepoints)
      throw new SqlFailure('CONNECTION_LIMIT', [`${limits.sqlSavepoints} savepoints`, 'sqlSavepoints'])
    const settings = session.saveSettings()
    const channels = listener.wanted
    const last = savepoints.at(-1)
    const isSame =
      settings.values === last?.settings.values && settings.afterCommit === last.settings.afterCommit
    const functions = session.temporaryRoutines
    const hasOwnFunctions = functions !== (last === undefined ? this.#committedFunctions : last.functions)
    let bytes = SAVEPOINT_BYTES + (hasOwnFunctions ? 2 * limits.sqlFunctionsLength : 0)
    if (channels !== last?.channels) bytes += ENTRY_BYTES * channels.size
    if (!isSame) bytes += bytesOfSettings(settings)
    this.#memory.take(bytes, 'The list of savepoints')
    const work = session.transaction?.savepoint() ?? null
    // A substring would keep its whole message in memory.
    savepoints.push({
      name: detachedText(name),
      work,
      settings,
      channels,
      functions,
      portalMark: this.portals.mark,
      bytes,
    })
    session.hasSavepoints = true
  }

  /** Throws SqlFailure. */
  release(name: string): void {
    const at = this.#indexOf(name)
    const { work, settings } = this.#savepoints[at] as NamedSavepoint
    const { session } = this.#deps
    session.restoreModes(settings)
    if (work !== null) session.transaction?.releaseSavepoint(work)
    this.#keepSavepoints(at)
  }

  /** Throws SqlFailure. */
  rollBackTo(name: string): void {
    const at = this.#indexOf(name)
    const savepoint = this.#savepoints[at] as NamedSavepoint
    if (savepoint.work !== null && this.#deps.session.holder?.isAborted()) throw new SqlFailure('LOCKS_ENDED')
    this.#keepSavepoints(at + 1)
    this.portals.closeSince(savepoint.portalMark)
    this.#restore(savepoint)
    if (this.status === 'failed') this.status = 'open'
  }

  /** After an error. As in PostgreSQL, the work since the last savepoint is undone at once, which frees its locks. */
  fail(): void {
    if (this.status === 'idle') return this.end(false)
    if (this.status === 'failed') return
    this.status = 'failed'
    const last = this.#savepoints.at(-1)
    if (last === undefined) this.closeTransaction(false)
    else this.#restore(last)
  }

  /** With `isCommitted`, an open `session.transaction` must have been committed. */
  end(isCommitted: boolean): void {
    this.portals.endTransaction(isCommitted)
    this.endInRoutine(isCommitted)
  }

  /** Like end(), but the portal of the running CALL or DO stays open. */
  endInRoutine(isCommitted: boolean): void {
    const { session, listener } = this.#deps
    this.portals.closeOpenedByRoutines(0)
    this.closeTransaction(isCommitted)
    if (this.#savepoints.length > 0) this.#keepSavepoints(0)
    session.endTransaction(isCommitted)
    listener.endTransaction(isCommitted)
    if (isCommitted) this.#committedFunctions = session.temporaryRoutines
    else session.temporaryRoutines = this.#committedFunctions
    this.ended++
    this.status = 'idle'
  }

  /** A client that is told of a rollback may expect at once, on another connection, that its locks are free. */
  afterReleases(then: () => void): void {
    if (this.#releases === 0) then()
    else this.#afterReleases.push(then)
  }

  #beginRelease(): () => void {
    this.#releases++
    return () => {
      if (--this.#releases === 0) for (const then of this.#afterReleases.splice(0)) then()
    }
  }

  /** Undoes openTransaction(). The settings, portals and channels stay as they are. */
  closeTransaction(isCommitted: boolean): void {
    const { session } = this.#deps
    const { transaction } = session
    if (transaction === null) return
    session.transaction = null
    if (!isCommitted) transaction.rollBack(this.#beginRelease())
    this.#claim?.release()
  }

  #restore({ work, settings, channels, functions }: NamedSavepoint): void {
    const { session, listener } = this.#deps
    if (work !== null) session.transaction?.rollBackTo(work, this.#beginRelease())
    session.rollBackSettings(settings)
    listener.wanted = channels
    session.temporaryRoutines = functions
  }

  #indexOf(name: string): number {
    const at = this.#savepoints.findLastIndex((savepoint) => savepoint.name === name)
    if (at < 0) throw new SqlFailure('UNKNOWN_SAVEPOINT', [name])
    return at
  }

  #keepSavepoints(count: number): void {
    for (const { bytes } of this.#savepoints.splice(count)) this.#memory.take(-bytes, '')
    this.#deps.session.hasSavepoints = count > 0
  }
}

/** The memory of settings that only a savepoint may keep alive. */
export function bytesOfSettings({ values }: SavedSettings): number {
  let bytes = 0
  for (const [key, value] of values) bytes += ENTRY_BYTES + 2 * (key.length + value.length)
  return bytes
}
