/**
 * Owner script: what an account does on one connection. It writes, reads and subscribes to its rows of `notes`, and
 * keeps using its login for as long as the node accepts it.
 */

import { type Consistency, ROOT } from '../../../api/execute.ts'
import { ownerOf } from '../../../engine/accounts/account.ts'
import type { Random } from '../../../lib/random.ts'
import { groupOfOwner } from '../../../protocol/shards.ts'
import { pick, pickIfAny } from '../../random-choice.ts'
import { type ClientScript, type ClientStatement, StatementFailed } from '../transactions/client.ts'
import type { ClientAnswer, ClientConnection } from '../transactions/client-connection.ts'
import type { TransactionAttempt, TransactionOracle } from '../transactions/oracle.ts'
import { check } from '../violation.ts'
import type { ClientWorld } from '../workload.ts'
import type { CatalogObserver } from './catalog-observer.ts'
import { OWNER_MIXES, type OwnerAction } from './mixes.ts'
import { BOUND, type OwnerLogin, type OwnerOracle } from './oracle.ts'
import { OwnerSubscriber } from './subscriber.ts'

export interface OwnerScriptDeps {
  readonly shared: ClientWorld
  readonly random: Random
  readonly oracle: OwnerOracle
  readonly attempts: TransactionOracle
  readonly catalog: CatalogObserver
  readonly subscribers: Set<OwnerSubscriber>
  readonly names: readonly string[]
}

const IDS = 3
const POLLS = 10
const ACTIONS = 15
/** A revoked login, and a concurrent schema change. */
const READ_ERRORS = ['28000', '42501', '40001']
/** Also the two constraints, a deadlock, and an owner who was dropped during the statement. */
const WRITE_ERRORS = [...READ_ERRORS, '23505', '23514', '40P01', '22023']
/** Also too many exports. */
const EXPORT_ERRORS = [...READ_ERRORS, '54000']
const AS_ROOT = { isHttp: true, request: { principal: ROOT, dialect: 'classic' } } as const
const INSERT = 'INSERT INTO notes (id, token, n, mark)'
const OR_UPDATE =
  'ON CONFLICT (id) DO UPDATE SET token = excluded.token, n = excluded.n, mark = excluded.mark'

export function* ownerScript(deps: OwnerScriptDeps, connection: ClientConnection): ClientScript {
  const { shared, random, oracle, attempts, subscribers } = deps
  const { name, account } = connection.principal
  if (account?.now == null || !attempts.isReady || connection.isClosed) return
  const login = { name, owner: ownerOf(account.now), revokedAt: Infinity }
  oracle.logins.push(login)
  if (random.below(2) === 0) subscribers.add(new OwnerSubscriber(connection, login, oracle))
  const actions = new OwnerActions(deps, connection, login)
  for (let left = ACTIONS; left > 0 && !shared.isStopped; left--) {
    try {
      yield* actions[pick<OwnerAction>(random, OWNER_MIXES[shared.params.ownerMix].owners)]()
    } catch (error) {
      if (!(error instanceof StatementFailed) || account.now === null) throw error
      if (connection.status !== 'idle') yield { text: 'ROLLBACK', mayFail: READ_ERRORS }
    }
  }
}

class OwnerActions implements Record<OwnerAction, () => ClientScript> {
  readonly #deps: OwnerScriptDeps
  readonly #random: Random
  readonly #connection: ClientConnection
  readonly #login: OwnerLogin

  constructor(deps: OwnerScriptDeps, connection: ClientConnection, login: OwnerLogin) {
    this.#deps = deps
    this.#random = deps.random
    this.#connection = connection
    this.#login = login
  }

  *put(): ClientScript {
    yield this.#write((attempt) => this.#upsert(this.#token(attempt)))
  }

  /** The gateway must search for the row. */
  *update(): ClientScript {
    const old = pickIfAny(this.#random, this.#deps.oracle.tokensOf(this.#login.owner)) ?? -1
    yield this.#write((attempt) => {
      const token = this.#token(attempt, this.#login, true)
      return `UPDATE notes SET token = ${token}, n = ${this.#value()} WHERE token = ${old}`
    })
  }

  *delete(): ClientScript {
    yield this.#write(() => `DELETE FROM notes WHERE n >= ${BOUND} OR id = ${this.#random.below(IDS)}`)
  }

  *block(): ClientScript {
    const commits = this.#deps.attempts.begin()
    const [first, second, id] = [this.#token(commits), this.#token(commits), this.#random.below(IDS)]
    const isolation = pick(this.#random, ['READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'])
    commits.notifications = [`${first}`]
    yield {
      text: `BEGIN ISOLATION LEVEL ${isolation}; ${this.#upsert(first, id)}`,
      mayFail: WRITE_ERRORS,
      onSuccess: () => this.#deps.oracle.noteEvaluated(first, this.#connection.node),
    }
    yield {
      text: `NOTIFY written, '${first}'; ${this.#upsert(second, (id + 1) % IDS)}`,
      mayFail: WRITE_ERRORS,
    }
    yield { text: 'COMMIT', commits, mayFail: WRITE_ERRORS }
  }

  *batch(): ClientScript {
    yield this.#write(
      (attempt) => `BEGIN; ${[0, 1].map((id) => this.#upsert(this.#token(attempt), id)).join('; ')}; COMMIT`,
    )
  }

  /** Writes a SHARED row, and then a USER row that refers to it or is made from it. */
  *marked(): ClientScript {
    const commits = this.#deps.attempts.begin()
    const mark = this.#token(commits, null)
    yield { text: `INSERT INTO marks (token) VALUES (${mark})`, commits, ...AS_ROOT }
    yield this.#write((attempt) => {
      const values = `${this.#random.below(IDS)}, ${this.#token(attempt)}, ${this.#value()}`
      const sources = [
        `VALUES (${values}, ${mark})`,
        `SELECT ${values}, token FROM marks WHERE token = ${mark}`,
      ]
      return `${INSERT} ${pick(this.#random, sources)} ${OR_UPDATE}`
    })
  }

  /** Gives any owner a row, even one whose logins have been revoked. */
  *byRoot(): ClientScript {
    const commits = this.#deps.attempts.begin()
    const name = pick(this.#random, this.#deps.names)
    const text = `EXECUTE AS USER '${name}' (${this.#upsert(this.#token(commits, null))})`
    yield { text, commits, ...AS_ROOT, mayFail: [...WRITE_ERRORS, '42704'] }
  }

  /** The condition uses the index, if there is one. */
  *read(): ClientScript {
    const text = `SELECT token FROM notes${pick(this.#random, ['', ' WHERE n >= 0 ORDER BY n'])}`
    yield* this.#select(text, pick(this.#random, ['stale', 'linearizable'] as const))
  }

  /** Stale reads continue on a node that lags. */
  *poll(): ClientScript {
    for (let left = POLLS; left > 0 && !this.#deps.shared.isStopped; left--)
      yield* this.#select('SELECT token FROM notes', 'stale')
  }

  /** M15: the SHARED row was written first, so a query that sees the USER row sees both. */
  *join(): ClientScript {
    const text = 'SELECT notes.token, mark, marks.token FROM notes LEFT JOIN marks ON marks.token = mark'
    for (const [token, mark, found] of yield* this.#select(text, 'linearizable'))
      check(mark === found, () => `A join shows token ${token} without the earlier SHARED row ${mark}`)
  }

  *export(): ClientScript {
    yield { text: 'EXPORT USER DATA', isHttp: true, request: { dialect: 'classic' }, mayFail: EXPORT_ERRORS }
  }

  *#select(text: string, consistency: Consistency): ClientScript<ClientAnswer['rows']> {
    const { oracle, attempts } = this.#deps
    const { name, owner, revokedAt } = this.#login
    const isStale = consistency === 'stale'
    const since = isStale ? 0 : oracle.time
    const isHttp = isStale || this.#picksHttp()
    const { rows } = yield { text, isHttp, request: { consistency }, mayFail: READ_ERRORS }
    const how = `A ${consistency} read of connection ${this.#connection.processId}`
    const tokens = rows.map(([token]) => Number(token))
    check(isStale || revokedAt === Infinity, () => `${how} was served to ${name} after the revocation`)
    for (const token of tokens) oracle.checkVisible(this.#login, token, how)
    oracle.checkRows(owner, tokens, since, how)
    attempts.count('reads')
    return rows
  }

  #write(textOf: (attempt: TransactionAttempt) => string): ClientStatement {
    const commits = this.#deps.attempts.begin()
    return { text: textOf(commits), commits, isHttp: this.#picksHttp(), mayFail: WRITE_ERRORS }
  }

  /** A node that lacks the shard forwards requests. Connections are proxied by the frontend, which is not simulated. */
  #picksHttp(): boolean {
    const { shardMap, shardCount } = this.#connection.node
    return (
      this.#random.below(2) === 0 ||
      shardMap.localState(groupOfOwner(this.#login.owner, shardCount)) !== 'serving'
    )
  }

  #token(attempt: TransactionAttempt, login: OwnerLogin | null = this.#login, isOptional = false): number {
    const { version } = this.#connection.node.engine.sharding
    return this.#deps.oracle.writes.push({ attempt, login, version, isOptional }) - 1
  }

  #upsert(token: number, id = this.#random.below(IDS)): string {
    return `${INSERT} VALUES (${id}, ${token}, ${this.#value()}, NULL) ${OR_UPDATE}`
  }

  /** Some values break the check or are duplicates, so that validations both fail and succeed. */
  #value(): number {
    return this.#random.below(8) === 0 ? BOUND : this.#random.below(30)
  }
}
