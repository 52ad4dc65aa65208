/**
 * The SQL editor's session and its current run. They belong to the tab, so they go on while other pages are shown. As
 * in psql, each statement is sent on its own; a run stops at its first error.
 */

import type { StatementOutline } from '../../../protocol/sql-editor.ts'
import {
  EditorConnection,
  readOutline,
  reportOfError,
  runClassic,
  type TransactionStatus,
} from '../../cluster/editor-connection.ts'
import { reloadBlockers } from '../../cluster/handover.ts'
import { session } from '../../cluster/session.ts'
import { EditorResult, RUN_BYTES } from '../../model/editor-result.ts'
import type { ServerReport } from '../../model/postgres-messages.ts'
import { liveQueryOf, withoutSecrets } from '../../text/statements.ts'
import { drafts, keepDraft } from '../../ui/drafts.ts'
import { Observable } from '../../ui/store.ts'
import { type EditorPosition, locate, type SelectedSql } from './error-position.ts'
import type { SqlContext } from './tables.tsx'

export const LIVE_DRAFT = 'live query'
/** What the next page in this tab must report as lost. */
const STAKES_DRAFT = 'sql session'
const DRAW_MS = 100
const EXPLAIN = 'EXPLAIN '
const BLOCKED = 'Start a new session first, because the last one was lost'
const READS = ['select', 'show', 'describe']
const SESSION_KINDS = ['begin', 'commit', 'rollback', 'set', 'use namespace']

export type RunMode = 'run' | 'explain' | 'live'

/** What would be lost with the session. */
export interface Stakes {
  /** Also a role, temporary objects, advisory locks or LISTEN. */
  readonly hasSettings: boolean
  readonly hasTransaction: boolean
  /** A statement has no answer yet. */
  readonly isUnsettled: boolean
}

export interface SessionLoss extends Stakes {
  /** Null if the page that had the session was not seen to end, as in a duplicated tab. */
  readonly reason: string | null
}

export interface EditorRun {
  readonly context: SqlContext
  readonly chosen: SelectedSql
  /** The chosen text, which EXPLAIN may precede. */
  readonly sql: string
  phase: 'starting' | 'unconfirmed' | 'running' | 'stopping' | 'done'
  statements: readonly StatementOutline[]
  destroys: readonly string[]
  /** One for each statement that has been sent. */
  readonly results: EditorResult[]
  /** Why no statement was sent. */
  refusal: ServerReport | null
  /** The position of the error. */
  fault: EditorPosition | null
  readonly stopper: AbortController
}

class EditorSession {
  /** Counts the changes of everything here. */
  readonly changes = new Observable(0)
  run: EditorRun | null = null
  loss: SessionLoss | null = null
  runs = 0
  /** Counts the runs that may have changed the schema. */
  writes = 0
  #connection: EditorConnection | null = null
  #isUnsettled = false
  /** What the prepared statements destroy, by name. */
  readonly #prepared = new Map<string, readonly string[]>()
  #drawTimer: ReturnType<typeof setTimeout> | undefined
  #user: string | undefined

  get status(): TransactionStatus {
    return this.#connection?.status ?? 'idle'
  }

  get processId(): number | undefined {
    return this.#connection?.processId
  }

  get notifications(): readonly ServerReport[] {
    return this.#connection?.notifications ?? []
  }

  get isBusy(): boolean {
    return this.run !== null && this.run.phase !== 'done'
  }

  /** Until the user has seen the loss, a statement would act on other tables, or outside its transaction. */
  get isBlocked(): boolean {
    return this.loss !== null && (this.loss.hasSettings || this.loss.hasTransaction)
  }

  /** Call this whenever the login has changed. Another user must see nothing of the last one. */
  followLogin(user: string | undefined): void {
    if (user === undefined) return this.#connection?.close('the login has ended')
    if (user === this.#user) return
    const left = drafts.get(STAKES_DRAFT) as SessionLoss | undefined
    this.#user = user
    this.run?.stopper.abort()
    this.run = null
    this.#connection?.close('')
    this.loss = left ?? null
    this.#changed()
  }

  /** The next run opens a new session. */
  reset(): void {
    this.#connection?.close('')
    this.loss = null
    if (this.run?.refusal) this.run = null
    this.#changed()
  }

  async give(mode: RunMode, chosen: SelectedSql, context: SqlContext): Promise<void> {
    if (this.isBusy || chosen.text.trim() === '') return
    const run: EditorRun = {
      ...{ context, chosen, sql: mode === 'explain' ? EXPLAIN + chosen.text : chosen.text },
      ...{ phase: 'starting', statements: [], destroys: [], results: [], refusal: null, fault: null },
      stopper: new AbortController(),
    }
    this.run = run
    this.runs++
    drafts.delete(LIVE_DRAFT)
    this.#changed()
    try {
      const { statements, error } = await readOutline(run.sql, context.dialect, run.stopper.signal)
      if (error !== undefined) return this.#end(run, { severity: 'ERROR', ...error })
      const objection = this.#objectionTo(mode, statements, run)
      if (objection !== null) throw new Error(objection)
      run.statements = statements
    } catch (error) {
      return this.#end(run, reportOfError(error, false))
    }
    if (mode === 'live') {
      drafts.set(LIVE_DRAFT, liveQueryOf(run.sql))
      return this.forget()
    }
    run.destroys = this.#destroyedBy(run.statements)
    run.phase = 'unconfirmed'
    if (run.destroys.length === 0) await this.confirm()
    else this.#changed()
  }

  async confirm(): Promise<void> {
    const { run } = this
    if (run?.phase !== 'unconfirmed') return
    run.phase = 'running'
    this.#changed()
    if (run.context.dialect === 'classic') return this.#execute(run, null)
    if (this.isBlocked) return this.#end(run, reportOfError(new Error(BLOCKED), false))
    this.loss = null
    this.#connection ??= new EditorConnection(run.context.database ?? '', {
      onChange: () => this.#changedSoon(),
      onClose: (reason, isUnsettled) => this.#closed(reason, isUnsettled),
    })
    const connection = this.#connection
    const refusal = await connection.opened
    return refusal === null ? this.#execute(run, connection) : this.#end(run, refusal)
  }

  /** Drops a run that has not started. */
  forget(): void {
    if (this.run?.phase === 'starting' || this.run?.phase === 'unconfirmed') this.run = null
    this.#changed()
  }

  /** Cancels the statement and keeps the session. If the node does not answer, a second call gives the session up. */
  stop(): void {
    const { run } = this
    drafts.delete(LIVE_DRAFT)
    run?.stopper.abort()
    const connection = run?.context.dialect === 'postgres' ? this.#connection : null
    if (run?.phase === 'stopping') connection?.close('you have disconnected')
    else if (run?.phase === 'running') {
      run.phase = 'stopping'
      connection?.cancel()
    }
    this.#changed()
  }

  #objectionTo(
    mode: RunMode,
    statements: readonly StatementOutline[],
    { sql, context: { dialect } }: EditorRun,
  ): string | null {
    // EXPLAIN covers only the first statement: the others would run.
    if (mode !== 'run' && statements.length > 1)
      return 'Explain and Live work on one statement: select it first'
    if (mode === 'live' && statements[0]?.kind !== 'select') return 'Live works only with a SELECT statement'
    if (mode === 'live' && withoutSecrets(liveQueryOf(sql)) !== liveQueryOf(sql))
      return 'Live sends its query in a URL, so one that mentions a password or another secret must have no strings'
    if (dialect === 'postgres' && this.isBlocked) return BLOCKED
    if (dialect === 'postgres' && mode === 'live' && (this.#stakes.hasSettings || this.status !== 'idle'))
      return 'Live runs outside the session, without its settings and its transaction: start a new session first'
    if (dialect === 'classic' && statements.some(({ kind }) => SESSION_KINDS.includes(kind)))
      return 'The classic dialect has no session that could keep a setting or a transaction: switch to postgres'
    return null
  }

  #destroyedBy(statements: readonly StatementOutline[]): string[] {
    const names = statements.flatMap(({ kind, prepared = '', destroys }) => {
      const known = this.#prepared.get(prepared) ?? []
      if (kind !== 'prepare') return [...destroys, ...known]
      // This PREPARE may fail, and leave an earlier statement under its name.
      this.#prepared.set(prepared, [...new Set([...known, ...destroys])])
      return []
    })
    return [...new Set(names)]
  }

  async #execute(run: EditorRun, connection: EditorConnection | null): Promise<void> {
    const budget = { bytes: RUN_BYTES }
    for (const { start, end, kind } of run.statements) {
      if (run.stopper.signal.aborted || (connection !== null && connection !== this.#connection)) break
      const result = new EditorResult(run.sql.slice(start, end), kind === 'explain', budget)
      const startedMs = performance.now()
      run.results.push(result)
      this.#isUnsettled = true
      this.#changedSoon()
      await (connection?.query(result) ?? runClassic(result, READS.includes(kind), run.stopper.signal))
      result.tookMs = performance.now() - startedMs
      this.#isUnsettled = false
      if (result.error !== null) {
        run.fault = faultOf(run, result.sql, start, result.error)
        break
      }
    }
    if (run.statements.some(({ kind }) => !READS.includes(kind))) this.writes++
    this.#end(run, null)
  }

  #end(run: EditorRun, refusal: ServerReport | null): void {
    run.phase = 'done'
    run.refusal = refusal
    if (refusal !== null) run.fault = faultOf(run, run.sql, 0, refusal)
    this.#changed()
  }

  #closed(reason: string | null, isUnsettled: boolean): void {
    if (reason !== null) this.loss = { ...this.#stakes, reason, isUnsettled }
    this.#connection = null
    this.#prepared.clear()
    this.#changed()
  }

  get #stakes(): Stakes {
    return {
      hasSettings: this.#connection?.hasSettings === true,
      hasTransaction: this.status !== 'idle',
      isUnsettled: this.#isUnsettled,
    }
  }

  #changed(): void {
    clearTimeout(this.#drawTimer)
    this.#drawTimer = undefined
    this.#noteStakes()
    this.changes.set(this.changes.value + 1)
  }

  /** A large result or a long script changes far more often than it can be drawn. */
  #changedSoon(): void {
    this.#noteStakes()
    this.#drawTimer ??= setTimeout(() => this.#changed(), DRAW_MS)
  }

  #noteStakes(): void {
    const stakes = this.#stakes
    const reason = 'the page was loaded again, or moved to another node'
    if (Object.values(stakes).includes(true))
      keepDraft(STAKES_DRAFT, { ...stakes, reason }, { ...stakes, reason: null })
    else keepDraft(STAKES_DRAFT, this.isBlocked || this.loss?.isUnsettled ? this.loss : null)
  }
}

/** `sent` starts at `start` in the run's SQL. */
function faultOf(
  { chosen, sql }: EditorRun,
  sent: string,
  start: number,
  { position }: ServerReport,
): EditorPosition | null {
  return position === undefined
    ? null
    : locate(chosen, sent, start - (sql.length - chosen.text.length), position)
}

export const editorSession = new EditorSession()
session.listen(() => editorSession.followLogin(session.value?.user))
addEventListener('pagehide', () => session.value && keepDraft(STAKES_DRAFT, drafts.get(STAKES_DRAFT) ?? null))
reloadBlockers.add(
  () => editorSession.isBusy || (editorSession.processId !== undefined && drafts.has(STAKES_DRAFT)),
)
