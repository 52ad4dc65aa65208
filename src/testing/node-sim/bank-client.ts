/**
 * Bank workload: a SQL client that moves money between accounts with every class of write. Whatever the outcome of a
 * statement, the total must be the same on every node at all times.
 */

import type { Random } from '../../lib/random.ts'
import type { Value } from '../../sql/types/value.ts'
import { pick } from '../random-choice.ts'
import type { Machine } from './machine.ts'
import { askSql, TRANSACTION_FAULTS, writerFor } from './sql-client.ts'
import { check } from './violation.ts'
import { type ClientWorld, pickMachine, repeat } from './workload.ts'

const ACCOUNTS = 12
const OPENING = 100
const SUM = ACCOUNTS * OPENING
/** The range of ids to which accounts may be moved. */
const IDS = 60

const CREATE = `CREATE TABLE IF NOT EXISTS accounts (
  id BIGINT PRIMARY KEY, owner INT NOT NULL, side INT NOT NULL, balance BIGINT NOT NULL, note TEXT)`
const READ = 'SELECT SUM(balance), COUNT(*), SUM(side) FROM accounts'

/** State shared by all bank clients of a cluster. */
export class Bank {
  isOpen = false
  /** Statements that were answered. */
  readonly counts: Record<string, number> = {}

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1
  }

  checkTotals([row]: readonly (readonly Value[])[], where: string): void {
    const [sum, count, sides] = (row ?? []).map(String)
    const found = `${count} accounts with ${sum}, sides ${sides}`
    check(found === `${ACCOUNTS} accounts with ${SUM}, sides 0`, () => `${where} shows ${found}`)
  }
}

export class BankClient {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #bank: Bank
  pending = 0

  constructor(shared: ClientWorld, bank: Bank, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#bank = bank
    repeat(shared, random, 'teller thinks', shared.params.thinkMs * 4, () => {
      if (this.pending < 3) this.#ask()
    })
  }

  #ask(): void {
    const machine = pickMachine(this.#shared, this.#random)
    if (machine === undefined) return
    if (!this.#bank.isOpen) return this.#open(machine)
    const what = this.#random.below(4) === 0 ? READ : this.#transfer()
    this.pending++
    const ask = what === READ ? askSql : writerFor(this.#shared, this.#random)
    ask(machine, what, ({ error }, rows) => {
      this.pending--
      if (error?.kind === 'sql') {
        // A duplicate key means that an account was to move to an id in use.
        const isKnown = [
          'DUPLICATE_KEY',
          'UNIQUE_VIOLATION',
          'SEARCH_OVERTAKEN',
          'SCHEMA_CHANGES',
          ...(ask === askSql ? [] : TRANSACTION_FAULTS),
        ].includes(error.failure.code)
        check(isKnown, () => `${machine.name} refused ${what}: ${error.failure.message}`)
      }
      if (error !== null) return this.#bank.count('tellerRefused')
      if (what === READ) this.#bank.checkTotals(rows, machine.name)
      this.#bank.count(what === READ ? 'tellerReads' : 'tellerWrites')
    })
  }

  /** Creates the accounts. A late duplicate conflicts with account 0, which never moves, and has no effect. */
  #open(machine: Machine): void {
    const rows = Array.from({ length: ACCOUNTS }, (_none, id) => {
      return `(${id}, ${Math.floor(id / 2)}, ${id % 2 === 0 ? 1 : -1}, ${OPENING}, '')`
    })
    askSql(machine, `${CREATE}; INSERT INTO accounts VALUES ${rows.join()}`, ({ error }) => {
      if (error === null || (error.kind === 'sql' && error.failure.code === 'DUPLICATE_KEY'))
        this.#bank.isOpen = true
    })
  }

  /** A random write: by key, by condition, of all rows, by copying, or changing the key. */
  #transfer(): string {
    const random = this.#random
    const amount = 1 + random.below(20)
    const owner = random.below(ACCOUNTS / 2)
    const [from, to] = [1 + random.below(IDS), 1 + random.below(IDS)]
    const note = 'n'.repeat(random.below(this.#shared.params.valueBytes))
    const kinds = [
      `UPDATE accounts SET balance = balance + side * ${amount}, note = '${note}' WHERE owner = ${owner}`,
      `UPDATE accounts SET balance = balance - side * ${amount} WHERE owner IN (${owner}, ${random.below(6)})`,
      `UPDATE accounts SET id = ${to} WHERE id = ${from}`,
      `UPDATE accounts SET id = id + 100 WHERE id < 100 AND id > 0 AND balance > 100`,
      `UPDATE accounts SET id = id - 100 WHERE id > 100 AND owner <> ${owner}`,
      `BEGIN; UPDATE accounts SET balance = balance + 7 WHERE id = 0;
        UPDATE accounts SET balance = balance - 7 WHERE owner = 0 AND side = -1; COMMIT`,
      `BEGIN; INSERT INTO accounts SELECT id + 1000, owner, side, balance, note
        FROM accounts WHERE owner = ${owner} AND id > 0;
        DELETE FROM accounts WHERE owner = ${owner} AND id > 0 AND id < 1000;
        UPDATE accounts SET id = id - 1000 WHERE id >= 1000; COMMIT`,
      `BEGIN; DELETE FROM accounts; SELECT COUNT(*) FROM accounts; ROLLBACK`,
    ]
    return pick(random, kinds)
  }
}

/** Checks the totals on one node after the cluster is healed. */
export function readAccounts(machine: Machine, bank: Bank, done: () => void): void {
  askSql(machine, READ, ({ error }, rows) => {
    if (error !== null) return
    bank.checkTotals(rows, machine.name)
    done()
  })
}
