/** SessionScript: the random transactions of one connection, and the checks of what they read. */

import type { Isolation } from '../../../query/transaction/state/transaction.ts'
import type { SeededChoices } from '../../random-choice.ts'
import { check } from '../violation.ts'
import type { ClientWorld } from '../workload.ts'
import { type ClientScript, type ClientStatement, StatementFailed } from './client.ts'
import type { ClientConnection } from './client-connection.ts'
import type { LockBelief, LockObserver } from './lock-observer.ts'
import { TRANSACTION_MIXES } from './mixes.ts'
import type { TransactionAttempt, TransactionOracle } from './oracle.ts'
import { CREATE_ROOMS, EXCLUSION_VIOLATION, FIND_OVERLAPS, roomWrite } from './rooms.ts'
import { LOW_ROW_LIMIT } from './row-limit.ts'
import {
  CREATE_TABLES,
  FILL_TABLES,
  FIND_VIOLATIONS,
  FIRST_LOADED,
  familyLoad,
  familyWrite,
  GUARDED_LISTS,
  LISTS,
  LOADED,
  QUEUE_CYCLES,
  schemaChange,
  skewingWrite,
  teamOf,
} from './statements.ts'

export interface SessionScriptDeps {
  readonly shared: ClientWorld
  readonly oracle: TransactionOracle
  readonly observer: LockObserver
  readonly choices: SeededChoices
}

const [DEADLOCK, NOT_SERIALIZABLE, LOCK_BUSY] = ['40P01', '40001', '55P03']
const MOST_TRANSACTIONS = 12

type Work = () => ClientScript

export class SessionScript {
  readonly #deps: SessionScriptDeps
  readonly #connection: ClientConnection
  readonly #choices: SeededChoices
  readonly #oracle: TransactionOracle
  readonly #mix: Record<keyof typeof TRANSACTION_MIXES.all, number>
  #attempt: TransactionAttempt
  #isolation: Isolation = 'read committed'
  /** The number of transactions that were acknowledged when the current one began. */
  #knownAtBegin = 0
  /** The guarded list whose session lock it holds. */
  #guarded: number | null = null
  /** Tokens above this number were made after its LISTEN was answered. Null if it does not listen. */
  #listensAfter: number | null = null

  constructor(deps: SessionScriptDeps, connection: ClientConnection) {
    this.#deps = deps
    this.#connection = connection
    this.#choices = deps.choices
    this.#oracle = deps.oracle
    this.#mix = TRANSACTION_MIXES[deps.shared.params.transactionMix]
    this.#attempt = deps.oracle.begin()
  }

  *run(): ClientScript {
    const choices = this.#choices
    if (!this.#oracle.isReady) return yield* this.#createTables()
    if (choices.chance(30)) {
      yield { text: 'LISTEN news' }
      this.#listensAfter = this.#oracle.nextNumber()
    }
    for (let left = 1 + choices.below(MOST_TRANSACTIONS); left > 0 && !this.#deps.shared.isStopped; left--) {
      this.#attempt = this.#oracle.begin()
      this.#isolation = 'read committed'
      try {
        yield* this.#anyTransaction()
      } catch (error) {
        if (!(error instanceof StatementFailed)) throw error
        if (this.#connection.status !== 'idle') yield { text: 'ROLLBACK' }
      }
      if (this.#guarded !== null && choices.chance(40)) {
        yield { text: `SELECT pg_advisory_unlock(${this.#guarded})` }
        this.#guarded = null
      }
    }
    if (this.#listensAfter !== null) yield* this.#checkNotifications(this.#listensAfter)
  }

  *#createTables(): ClientScript {
    const { loads, rooms } = this.#mix
    try {
      yield {
        text: [CREATE_TABLES, ...(loads > 0 ? [FILL_TABLES] : []), ...(rooms > 0 ? [CREATE_ROOMS] : [])].join(
          '; ',
        ),
        // O16: in a tiny lock table, the holder of the overdraft may wait for a name whose holder needs room.
        mayFail: loads > 0 ? ['42P07', DEADLOCK] : ['42P07'],
      }
    } catch (error) {
      if ((error as Error).message !== '42P07') throw error
    }
    this.#oracle.isReady = true
  }

  #anyTransaction(): ClientScript {
    const choices = this.#choices
    const { lists, families, advisory, skew, queues, schema, rooms, loads } = this.#mix
    const isolation = choices.pick<Isolation>(['repeatable read', 'serializable'])
    const mixed = (): ClientScript => this.#steps()
    return choices.weighted(
      [2 * (lists + families + schema + rooms), () => this.#block('read committed', mixed)],
      [lists + families + schema + rooms, () => this.#block(isolation, mixed)],
      [2 * lists, () => this.#appendAtOnce()],
      [2 * families, () => this.#atOnce([familyWrite(choices, loads > 0)])],
      [2 * schema, () => this.#atOnce([schemaChange(choices)])],
      [2 * rooms, () => this.#atOnce([roomWrite(choices)])],
      [rooms, () => this.#checkInvariants(FIND_OVERLAPS)],
      [4 * advisory, () => this.#underSessionLock()],
      [4 * skew, () => this.#skew()],
      [this.#guarded === null ? 4 * queues : 0, () => this.#queueCycle()],
      [loads, () => this.#atOnce([this.#load()])],
      [3, () => this.#checkInvariants(FIND_VIOLATIONS)],
    )
  }

  // --- Transaction blocks ---

  *#block(isolation: Isolation, work: Work): ClientScript {
    this.#isolation = isolation
    this.#knownAtBegin = this.#oracle.acknowledged.length
    yield { text: `BEGIN ISOLATION LEVEL ${isolation}` }
    yield* work()
    if (this.#choices.chance(10)) return void (yield { text: 'ROLLBACK' })
    // P15: the locks of a transaction rule out every other conflict.
    const mayFail = isolation === 'serializable' ? [NOT_SERIALIZABLE] : []
    if (this.#mix.families > 0) mayFail.push('deferred_key', DEADLOCK)
    if (this.#mix.rooms > 0) mayFail.push(EXCLUSION_VIOLATION, DEADLOCK)
    // Its rows may violate a unique index that is being backfilled.
    if (this.#mix.schema > 0) mayFail.push('only_child')
    const { tag } = yield { text: 'COMMIT', mayFail, commits: this.#attempt }
    check(tag === 'COMMIT', () => `COMMIT was answered with ${tag}`)
    this.#oracle.count(`commits at ${isolation}`)
  }

  *#steps(): ClientScript {
    for (let left = 1 + this.#choices.below(4); left > 0; left--) {
      const work = this.#anyStep()
      yield* this.#choices.chance(25) ? this.#inSavepoint(work) : work()
    }
  }

  #anyStep(): Work {
    const choices = this.#choices
    const { lists, families, advisory, schema, rooms, loads } = this.#mix
    const list = choices.below(LISTS)
    return choices.weighted<Work>(
      [2 * lists, () => () => this.#write(this.#append(list))],
      [2 * lists, () => () => this.#readAndWrite(list)],
      [lists, () => () => this.#read(`id = ${list}`)],
      [lists / 2, () => () => this.#openCursor()],
      [6 * families, () => () => this.#write(familyWrite(choices, loads > 0))],
      [6 * rooms, () => () => this.#write(roomWrite(choices))],
      [2 * advisory, () => () => this.#underTransactionLock()],
      [2 * schema, () => () => this.#write(schemaChange(choices))],
      [Math.min(schema, 1), () => () => this.#createTable()],
      [2 * loads, () => () => this.#write(this.#load())],
      [2 * loads, () => () => this.#loadFamilies()],
      [loads, () => () => this.#readLoaded()],
      [4, () => () => this.#notify()],
    )
  }

  /** Work that was undone is often repeated, and must then take its locks again. */
  *#inSavepoint(work: Work): ClientScript {
    const before = { ...this.#attempt }
    yield { text: 'SAVEPOINT s' }
    try {
      yield* work()
      if (this.#choices.chance(40)) return
    } catch (error) {
      if (!(error instanceof StatementFailed)) throw error
    }
    yield { text: 'ROLLBACK TO s' }
    Object.assign(this.#attempt, before)
    this.#oracle.count('savepoint rollbacks')
    if (this.#choices.chance(60)) yield* work()
  }

  *#write({ text, mayFail = [] }: ClientStatement): ClientScript {
    yield { text, mayFail: [...mayFail, ...this.#conflicts()] }
  }

  /** Read committed never fails with 40001 (P15). */
  #conflicts(): string[] {
    return this.#isolation === 'read committed' ? [DEADLOCK] : [DEADLOCK, NOT_SERIALIZABLE]
  }

  /** Returns the lists that it has read and checked. */
  *#select(condition: string, mayFail: readonly string[] = []): ClientScript<[number, string][]> {
    const known = this.#isolation === 'read committed' ? this.#oracle.acknowledged.length : this.#knownAtBegin
    const { rows } = yield { text: `SELECT id, tokens FROM lists WHERE ${condition}`, mayFail }
    const lists = rows.map(([id, tokens]): [number, string] => [Number(id), tokens ?? ''])
    for (const [list, text] of lists) this.#oracle.checkRead(list, text, known, this.#attempt)
    return lists
  }

  *#read(condition: string): ClientScript {
    const { length } = yield* this.#select(condition)
    check(length === 1, () => `${length} lists have ${condition}`)
  }

  /** The cursor keeps a snapshot until something closes it. */
  *#openCursor(): ClientScript {
    const name = `cursor_${this.#oracle.nextNumber()}`
    yield { text: `DECLARE ${name} CURSOR FOR SELECT id FROM lists, generate_series(1, 50)` }
    yield { text: `FETCH 1 FROM ${name}` }
  }

  /** The client computes the new value, so only a lock or a snapshot keeps it from overwriting another's token. */
  *#readAndWrite(wanted: number): ClientScript {
    const choices = this.#choices
    const byKey = `id = ${wanted}`
    let condition = choices.pick([
      `${byKey} FOR UPDATE`,
      `${byKey} FOR NO KEY UPDATE NOWAIT`,
      `${byKey} FOR SHARE`,
      `team = ${teamOf(wanted)} ORDER BY id FOR UPDATE`,
      `team >= 0 ORDER BY n LIMIT 1 FOR UPDATE SKIP LOCKED`,
    ])
    if (this.#isolation !== 'read committed' && choices.chance(50)) condition = byKey
    else if (choices.chance(5)) {
      yield* this.#write({ text: 'LOCK TABLE lists IN EXCLUSIVE MODE' })
      condition = byKey
    }
    const mayFail = [...this.#conflicts(), ...(condition.endsWith('NOWAIT') ? [LOCK_BUSY] : [])]
    for (const [list, text] of yield* this.#select(condition, mayFail))
      yield* this.#write(this.#replace(list, text, 'object'))
  }

  *#underTransactionLock(): ClientScript {
    const list = LISTS + this.#choices.below(GUARDED_LISTS)
    yield* this.#write({ text: `SELECT pg_advisory_xact_lock(${list})` })
    for (const [, text] of yield* this.#select(`id = ${list}`))
      yield* this.#write(this.#replace(list, text, 'advisory'))
  }

  *#loadFamilies(): ClientScript {
    yield* this.#write(familyLoad(this.#choices))
    yield* this.#write(familyWrite(this.#choices, true))
  }

  /** P23: a load that was not answered yet is visible in all of its lists or in none. */
  *#readLoaded(): ClientScript {
    const lists = new Map(yield* this.#select(`id >= ${FIRST_LOADED}`))
    check(lists.size >= LOADED, () => `Part of a load: only ${lists.size} lists exist`)
    this.#oracle.checkAtomic(lists, FIRST_LOADED)
  }

  *#createTable(): ClientScript {
    const table = `made_${this.#oracle.nextNumber()}`
    this.#attempt.tables = [...this.#attempt.tables, table]
    yield* this.#write({ text: `CREATE TABLE ${table} AS SELECT id, n FROM lists` })
  }

  *#notify(): ClientScript {
    const token = this.#oracle.newToken()
    this.#attempt.notifications = [...this.#attempt.notifications, token]
    yield { text: `NOTIFY news, '${token}'` }
  }

  *#skew(): ClientScript {
    const write = { text: skewingWrite(this.#choices) }
    if (this.#guarded === null && this.#choices.chance(25)) yield { ...write, isHttp: true }
    else yield* this.#block('serializable', () => this.#write(write))
  }

  *#queueCycle(): ClientScript {
    yield { text: 'BEGIN' }
    for (const text of this.#choices.pick(QUEUE_CYCLES)) yield { text }
    yield { text: 'COMMIT' }
  }

  // --- Writes outside transaction blocks ---

  #appendAtOnce(): ClientScript {
    const lists = Array.from({ length: this.#choices.pick([1, 1, 2, 3]) }, () => this.#choices.below(LISTS))
    return this.#atOnce(lists.map((list) => this.#append(list)))
  }

  /** Sends a whole transaction in one message or HTTP request. */
  *#atOnce(statements: readonly ClientStatement[]): ClientScript {
    const joined = statements.map(({ text }) => text).join('; ')
    // A request could wait for a client that waits for this connection's session lock, and nobody would see the cycle.
    const isHttp = this.#guarded === null && !joined.includes('DO $$') && this.#choices.chance(40)
    const text = isHttp && statements.length > 1 ? `BEGIN; ${joined}; COMMIT` : joined
    const mayFail = statements.flatMap((statement) => statement.mayFail ?? [])
    // P11, P16: a request is retried after a deadlock, unless a schema change has opened a transaction of its own.
    if (!isHttp || joined.startsWith('ALTER TABLE')) mayFail.push(DEADLOCK)
    yield { text, mayFail, isHttp, commits: this.#attempt }
    this.#oracle.count(isHttp ? 'HTTP writes' : 'autocommit writes')
  }

  *#underSessionLock(): ClientScript {
    const list = this.#guarded ?? LISTS + this.#choices.below(GUARDED_LISTS)
    if (this.#guarded === null) {
      if (!(yield* this.#takeSessionLock(list))) return
      this.#guarded = list
    }
    let text = (yield* this.#select(`id = ${list}`))[0]?.[1] ?? ''
    // Nobody else may change the list, so the client need not read it again.
    for (let left = 1 + this.#choices.below(6); left > 0; left--) {
      this.#attempt = this.#oracle.begin()
      yield* this.#atOnce([this.#replace(list, text, 'advisory')])
      text += this.#attempt.appends[0]?.token
    }
  }

  *#takeSessionLock(key: number): ClientScript<boolean> {
    const isTry = this.#choices.chance(30)
    try {
      const { rows } = yield { text: `SELECT pg_${isTry ? 'try_' : ''}advisory_lock(${key})` }
      if (rows[0]?.[0] !== 'f') return true
    } catch (error) {
      if (!(error instanceof StatementFailed)) throw error
    }
    const { rows } = yield { text: `SELECT pg_advisory_unlock(${key})` }
    check(
      rows[0]?.[0] === 'f',
      () => `Connection ${this.#connection.processId} has a lock that it was refused`,
    )
    return false
  }

  // --- Statements that append a token ---

  #append(list: number): ClientStatement {
    const team = teamOf(list)
    const isTeam = this.#choices.chance(30)
    const lists = Array.from({ length: LISTS }, (_none, id) => id)
    const token = this.#newToken(
      isTeam ? lists.filter((id) => teamOf(id) === team) : [list],
      this.#guarded === null ? null : 'advisory',
    )
    const change = `SET n = lists.n + 1, tokens = lists.tokens || '${token}'`
    if (isTeam) return { text: `UPDATE lists ${change} WHERE team = ${team}` }
    const text = this.#choices.pick([
      `UPDATE lists ${change} WHERE id = ${list}`,
      `UPDATE lists ${change} WHERE id = ${list}`,
      `DO $$ BEGIN UPDATE lists ${change} WHERE id = ${list}; END $$`,
      `UPDATE lists ${change} FROM (VALUES (${list})) wanted (id) WHERE lists.id = wanted.id`,
      `INSERT INTO lists (id, team, n, tokens) VALUES (${list}, 0, 0, '') ON CONFLICT (id) DO UPDATE ${change}`,
    ])
    return { text }
  }

  /** Some are large by themselves, and the others in sum. An upsert may create lists. */
  #load(): ClientStatement {
    const choices = this.#choices
    const isUpsert = choices.chance(50)
    const length = LOW_ROW_LIMIT / 2 + choices.below(LOW_ROW_LIMIT + 4)
    const first = FIRST_LOADED + choices.below(isUpsert ? LOADED : LOADED - length)
    const last = first + length - 1
    const token = this.#newToken(
      Array.from({ length }, (_none, at) => first + at),
      null,
    )
    const change = `SET n = lists.n + 1, tokens = lists.tokens || '${token}'`
    const text = isUpsert
      ? `INSERT INTO lists (id, team, n, tokens) SELECT generate_series(${first}, ${last}), -1, 0, '${token}'
          ON CONFLICT (id) DO UPDATE ${change}`
      : `UPDATE lists ${change} WHERE id BETWEEN ${first} AND ${last}`
    return { text }
  }

  #replace(list: number, before: string, lock: LockBelief['kind']): ClientStatement {
    const token = this.#newToken([list], lock)
    return { text: `UPDATE lists SET n = n + 1, tokens = '${before}${token}' WHERE id = ${list}` }
  }

  #newToken(lists: readonly number[], lock: LockBelief['kind'] | null): string {
    const token = this.#oracle.newToken()
    this.#attempt.appends = [...this.#attempt.appends, ...lists.map((list) => ({ token, list }))]
    if (lock !== null)
      this.#deps.observer.beliefs.set(token, { processId: this.#connection.processId, kind: lock })
    return token
  }

  // --- Checks ---

  *#checkInvariants(text: string): ClientScript {
    const { rows } = yield { text }
    check(rows.length === 0, () => `${this.#connection.machine.name} shows ${rows.join(', ')}`)
  }

  /** After a read, the node has applied every acknowledged commit, so a listener must have their notifications. */
  *#checkNotifications(listensAfter: number): ClientScript {
    const due = this.#oracle.acknowledged.flatMap(({ notifications }) => notifications)
    yield { text: 'SELECT count(*) FROM shifts' }
    const { notifications, processId } = this.#connection
    for (const [at, payload] of notifications.entries())
      this.#oracle.checkNotification(payload, notifications[at - 1])
    // A listener that has missed one is disconnected before its next statement.
    yield { text: 'SELECT count(*) FROM shifts' }
    const missing = due.filter(
      (token) => Number(token.slice(1, -1)) > listensAfter && !notifications.includes(token),
    )
    check(missing.length === 0, () => `Connection ${processId} has missed the notifications ${missing}`)
  }
}
