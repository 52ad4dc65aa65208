/**
 * Authorization workload: a user whose account is constantly created, dropped and changed by another client. It logs in
 * at any node, keeps using that login whatever happens to the account, and checks its replies and live updates. It must
 * see only its own rows, and nothing at all after it has lost the privilege (Q12).
 */

import type { LiveAccount } from '../../api/execute.ts'
import { type ExecuteOptions, type Principal, ROOT } from '../../api/execute.ts'
import type { LiveRow, LiveSubscription } from '../../api/live.ts'
import { ownerOf } from '../../engine/accounts/account.ts'
import { authorizeCommand } from '../../frontends/gate/authorization.ts'
import type { Random } from '../../lib/random.ts'
import type { Node } from '../../node/node.ts'
import { pick, pickIfAny } from '../random-choice.ts'
import { command } from './commands.ts'
import type { Machine } from './machine.ts'
import { optionsOf } from './small-cluster.ts'
import { type SqlCallback, startSql } from './sql-client.ts'
import { BOARD, OWN, PASSWORD, type UserOracle } from './user-oracle.ts'
import { check } from './violation.ts'
import type { ClientWorld } from './workload.ts'

const TIMEOUT_MS = 5_000
const PENDING_MAX = 4
const IDS = 8
/** Errors that a valid statement may get. */
const EXPECTED_ERRORS: readonly string[] = [
  'TABLE_HIDDEN',
  'TABLE_NOT_FOUND',
  'NOT_PERMITTED',
  'DUPLICATE_KEY',
  'SEARCH_OVERTAKEN',
  'SCHEMA_CHANGES',
  'ROWS_GONE',
]

/** The node and identity of a login. */
interface Login {
  readonly machine: Machine
  readonly node: Node
  readonly principal: Principal
  readonly account: LiveAccount
  readonly incarnation: number
  readonly verifier: number
  /** The owner id of the user's rows. */
  readonly owner: string
  subscription: LiveSubscription | null
}

export class UserClient {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly name: string
  readonly #oracle: UserOracle
  #login: Login | null = null
  /** The logins that have or had a live query. */
  #listening: Login[] = []
  /** A violation found in a live query callback, where a throw would only end the query. */
  #violation: Error | null = null
  #pending = 0
  #serial = 0

  constructor(name: string, shared: ClientWorld, people: UserOracle, random: Random) {
    this.#shared = shared
    this.#random = random
    this.name = name
    this.#oracle = people
    this.#wait()
  }

  /** True if every live query that is still open is still authorized. */
  get hasOnlyAuthorizedQueries(): boolean {
    if (this.#violation !== null) throw this.#violation
    this.#listening = this.#listening.filter(
      ({ subscription, machine, node }) => subscription !== null && machine.node === node,
    )
    return this.#listening.every(({ incarnation, verifier }) =>
      this.#oracle.isActiveAt(this.name, incarnation, verifier, this.#oracle.revision),
    )
  }

  /** Like `repeat`, but a violation is also thrown after the client was stopped. */
  #wait(): void {
    const { world, params } = this.#shared
    world.schedule(params.thinkMs * 2 * this.#random.float(), 'person thinks', () => {
      if (this.#violation !== null) throw this.#violation
      if (this.#shared.isStopped) return
      if (this.#pending < PENDING_MAX) this.#act()
      this.#wait()
    })
  }

  #act(): void {
    const login = this.#login
    if (login === null || login.machine.node !== login.node) {
      // Much of the time no account has this name.
      if (this.#random.below(3) === 0) this.#logIn()
      return
    }
    if (this.#random.below(40) === 0) return this.#logIn()
    login.machine.sim.process.schedule(0, 'person', () => {
      // Simulates frontends that are slow to disconnect a dropped user.
      const isOut = login.account.now === null && this.#random.below(4) === 0
      if (isOut) this.#login = null
      else if (login.machine.node === login.node) this.#ask(login)
    })
  }

  #logIn(): void {
    const { machines } = this.#shared
    const up = machines.filter(({ isUp, leaving }) => isUp && !leaving)
    const machine = pickIfAny(this.#random, up)
    const node = machine?.node ?? null
    if (machine === undefined || node === null) return
    const since = this.#oracle.revision
    const password = Buffer.from(this.#random.below(10) === 0 ? 'wrong' : PASSWORD)
    this.#pending++
    machine.sim.process.schedule(0, 'log in', () =>
      node.accounts.logIn(this.name, password, this.#options(machine, node, ROOT), (login) => {
        this.#pending--
        if (login.kind !== 'right') return
        this.#oracle.count('logins')
        const { account, verifier } = login
        const { now } = account
        if (now === null) return
        this.#checkWasAuthorized(now.incarnation, verifier, since, `logs in at ${machine.name}`)
        // A held account stays cached and follows the log.
        account.hold(() => {})
        const principal = { name: this.name, account }
        const { incarnation } = now
        const known = { machine, node, principal, account, incarnation, verifier, owner: ownerOf(now) }
        this.#login = { ...known, subscription: null }
      }),
    )
  }

  #ask(login: Login): void {
    const kind = this.#random.below(10)
    if (kind < 3) return this.#read(login, OWN, login.owner)
    if (kind < 4) return this.#read(login, BOARD, '')
    if (kind < 5) return this.#writeKey(login)
    if (kind < 6) return this.#listen(login)
    this.#run(login, this.#change(login), () => {})
  }

  #change({ incarnation, verifier }: Login): string {
    const random = this.#random
    const mark = `'${this.name}/${incarnation}/${verifier}/${this.#serial++}'`
    const id = random.below(IDS)
    const put = (table: string): string =>
      `INSERT INTO ${table} (id, mark, n) VALUES (${id}, ${mark}, 0)
        ON CONFLICT (id) DO UPDATE SET mark = excluded.mark, n = ${table}.n + 1`
    const table = random.below(3) === 0 ? BOARD : OWN
    const kinds = [
      put(table),
      put(table),
      `UPDATE ${table} SET mark = ${mark}, n = n + 1 WHERE n < ${random.below(9)}`,
      `UPDATE ${table} SET mark = ${mark}, n = 0 WHERE id IN (${id}, ${random.below(IDS)}) RETURNING *`,
      `BEGIN; ${put(table)}; UPDATE ${OWN} SET mark = ${mark}, n = n + 2 WHERE id > ${id}; COMMIT`,
      `DELETE FROM ${table} WHERE id = ${id}`,
    ]
    return pick(random, kinds)
  }

  #read(login: Login, table: string, owner: string): void {
    const since = this.#oracle.revision
    this.#run(login, `SELECT id, mark, n FROM ${table} ORDER BY id`, ({ error }, rows) => {
      if (error !== null) return
      this.#checkWasAuthorized(
        login.incarnation,
        login.verifier,
        since,
        `reads ${table} at ${login.machine.name}`,
      )
      const found = rows.map((row) => row.map(String).join(' ')).join('\n')
      const shown = this.#oracle.shownSince(owner, since)
      const message = (): string =>
        `${login.machine.name} shows ${login.owner} in ${table}\n${found}\n--- not ---\n${shown.at(-1)}`
      check(shown.includes(found), message)
      this.#oracle.count(`${table}Read`)
    })
  }

  #run({ machine, node, principal }: Login, text: string, done: SqlCallback): void {
    this.#pending++
    startSql(node, 'default', text, this.#options(machine, node, principal), (answer, rows) => {
      this.#pending--
      const { error } = answer
      const isKnown = error?.kind !== 'sql' || EXPECTED_ERRORS.includes(error.failure.code)
      check(isKnown, () => `${machine.name} refused ${text}: ${JSON.stringify(error)}`)
      done(answer, rows)
    })
  }

  /** Like a frontend, it does not send a command that this node's view of the account denies. */
  #writeKey({ machine, node, principal, incarnation, verifier }: Login): void {
    const value = `${this.name}/${incarnation}/${verifier}/${this.#serial++}`
    const { spec, database, args } = command('set', `people:${this.#random.below(IDS)}`, value)
    if (authorizeCommand(principal, spec, args) !== null) return
    this.#pending++
    node.execute({ spec, database, args }, this.#options(machine, node, principal), () => this.#pending--)
  }

  #listen(login: Login): void {
    const { machine, node, principal, incarnation, verifier } = login
    if (login.subscription !== null) return
    const sql = `SELECT id, mark, n FROM default.${OWN}`
    const request = { id: 'own', connection: this.name, sql, from: null, lastRows: null, batchRows: 3 }
    const receive = (rows: readonly (LiveRow | null)[]): void => {
      try {
        verify(rows)
      } catch (error) {
        this.#violation ??= error as Error
      }
    }
    // Updates are checked against the revision that this node has applied.
    const verify = (rows: readonly (LiveRow | null)[]): void => {
      const isThere = this.#oracle.isActiveAt(this.name, incarnation, verifier, node.engine.revision)
      check(
        isThere,
        () => `${machine.name} tells ${login.owner} of changes, who may not hear of them any more`,
      )
      for (const row of rows) {
        const isOwn = row === null || String(row[1]).startsWith(`${this.name}/${incarnation}/`)
        check(isOwn, () => `${machine.name} tells ${login.owner} of ${String(row)}`)
      }
      this.#oracle.count('ownTold')
    }
    login.subscription = node.live.open(request, this.#options(machine, node, principal), {
      hasRoom: true,
      opened() {},
      batch: receive,
      change: ({ before, after }) => receive([before, after]),
      settled() {},
      ended: () => {
        login.subscription = null
        this.#oracle.count('ownLiveEnded')
      },
    })
    this.#listening.push(login)
  }

  /** Checks that the login was valid at some point since the request was sent. */
  #checkWasAuthorized(incarnation: number, verifier: number, since: number, what: string): void {
    const wasThere = this.#oracle.wasActive(this.name, incarnation, verifier, since)
    check(wasThere, () => `${this.name} ${what}, although incarnation ${incarnation} was gone by ${since}`)
  }

  #options(machine: Machine, node: Node, principal: Principal): ExecuteOptions {
    return { ...optionsOf(machine, node, TIMEOUT_MS), principal }
  }
}
