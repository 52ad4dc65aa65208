/** User administration workload: creates, changes and drops accounts at any node, regardless of earlier outcomes. */

import type { EditAccount } from '../../api/accounts.ts'
import { ownerOf } from '../../engine/accounts/account.ts'
import type { Random } from '../../lib/random.ts'
import type { Machine } from './machine.ts'
import { optionsOf } from './small-cluster.ts'
import { askSql } from './sql-client.ts'
import { BOARD, OWN, PASSWORD, type UserOracle, WRITES_KEYS } from './user-oracle.ts'
import { check } from './violation.ts'
import { type ClientWorld, pickMachine, repeat } from './workload.ts'

const TABLES = `CREATE USER TABLE IF NOT EXISTS ${OWN} (id BIGINT PRIMARY KEY, mark TEXT, n BIGINT);
  CREATE TABLE IF NOT EXISTS ${BOARD} (id BIGINT PRIMARY KEY, mark TEXT, n BIGINT) WITH (ACCESS_LEVEL = 'public')`
const TIMEOUT_MS = 5_000
/** Errors that a valid statement may get. */
const EXPECTED_ERRORS = [
  'USER_EXISTS',
  'USER_NOT_FOUND',
  'USER_NOT_DROPPED',
  'SCHEMA_CHANGES',
  'TABLE_EXISTS',
]

export class UserAdminClient {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #oracle: UserOracle
  readonly #names: readonly string[]
  #hasTables = false

  constructor(shared: ClientWorld, people: UserOracle, names: readonly string[], random: Random) {
    this.#shared = shared
    this.#random = random
    this.#oracle = people
    this.#names = names
    repeat(shared, random, 'registrar thinks', shared.params.thinkMs * 4, () => this.#act())
  }

  #act(): void {
    const machine = pickMachine(this.#shared, this.#random)
    const name = this.#names[this.#random.below(this.#names.length)]
    if (machine === undefined || name === undefined) return
    if (!this.#hasTables) return this.#ask(machine, TABLES)
    const kind = this.#random.below(12)
    if (this.#oracle.account(name) === null) {
      const creation = `CREATE USER ${name} PASSWORD '${PASSWORD}' ROLE ${this.#role()}`
      return this.#ask(machine, kind < 8 ? creation : `ALTER USER ${name} RESTORE`)
    }
    if (kind < 2) return this.#ask(machine, `DROP USER ${name}`)
    if (kind < 4) return this.#ask(machine, `ALTER USER ${name} SET PASSWORD '${PASSWORD}'`)
    if (kind < 8) return this.#ask(machine, `ALTER USER ${name} SET ROLE ${this.#role()}`)
    this.#changeRules(machine, name)
  }

  #role(): string {
    return this.#random.below(2) === 0 ? 'user' : 'service'
  }

  #ask(machine: Machine, text: string): void {
    askSql(machine, text, ({ error }) => {
      const isKnown = error?.kind !== 'sql' || EXPECTED_ERRORS.includes(error.failure.code)
      check(isKnown, () => `${machine.name} refused ${text}: ${JSON.stringify(error)}`)
      if (text === TABLES) this.#hasTables ||= error === null
      else if (error === null) this.#oracle.count('accountsChanged')
    })
  }

  /** Changes the rules as ACL SETUSER does. */
  #changeRules(machine: Machine, name: string): void {
    const acl = this.#random.below(2) === 0 ? '' : WRITES_KEYS
    machine.sim.process.schedule(0, 'rules', () => {
      const { node } = machine
      if (node === null) return
      const options = optionsOf(machine, node, TIMEOUT_MS)
      const change: EditAccount = (before) =>
        before === null || before.droppedMs > 0 ? 'nobody is there' : { account: { ...before, acl } }
      node.accounts.change(name, change, options, (failure) => {
        if (failure === null) this.#oracle.count('accountsChanged')
      })
    })
  }
}

/** Checks a user's rows on one node after the cluster is healed. */
export function readRowsOf(machine: Machine, people: UserOracle, name: string, done: () => void): void {
  const account = people.account(name)
  const text = `EXECUTE AS USER '${name}' (SELECT id, mark, n FROM ${OWN} ORDER BY id)`
  askSql(machine, text, ({ error }, rows) => {
    if (account === null) {
      // The rows of a dropped user must be unreachable.
      check(error !== null, () => `${machine.name} shows rows of ${name}, who was dropped`)
      if (error?.kind === 'sql') done()
      return
    }
    if (error !== null) return
    const found = rows.map((row) => row.map(String).join(' ')).join('\n')
    const [expected = ''] = people.shownSince(ownerOf(account), people.revision)
    check(found === expected, () => `${machine.name} shows ${name}\n${found}\n--- not ---\n${expected}`)
    done()
  })
}
