/**
 * Bank workload: a SQL client that moves money between accounts with every class of write. Whatever the outcome of a
 * statement, the total must be the same on every node at all times.
 */
import { ROOT } from '../../api/execute.ts'
import type { SqlRunResult } from '../../api/sql.ts'
import { SQL_LEVEL } from '../../engine/level.ts'
import type { Random } from '../../lib/random.ts'
import type { Value } from '../../sql/types/value.ts'
import type { ClientWorld } from './key-value-client.ts'
import type { Machine } from './machine.ts'
import { check } from './violation.ts'

const ACCOUNTS = 12
const OPENING = 100
const SUM = ACCOUNTS * OPENING
const TIMEOUT_MS = 10_000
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
  readonly #bank: Bank
  readonly #random: Random
  pending = 0
  #isStopped = false

  constructor(shared: ClientWorld, bank: Bank, random: Random) {
    this.#shared = shared
    this.#bank = bank
    this.#random = random
    this.#wait()
  }

  stop(): void {
    this.#isStopped = true
  }

  #wait(): void {
    const { world, params } = this.#shared
    world.schedule(params.thinkMs * 4 * this.#random.float(), 'teller thinks', () => {
      if (this.#isStopped) return
      if (this.pending < 3) this.#ask()
      this.#wait()
    })
  }

  #ask(): void {
    const machine = machineForSql(this.#shared, this.#random)
    if (machine === undefined) return
    if (!this.#bank.isOpen) return this.#open(machine)
    const what = this.#random.below(4) === 0 ? READ : this.#transfer()
    this.pending++
    askSql(machine, what, ({ error }, rows) => {
      this.pending--
      if (error?.kind === 'sql') {
        // A duplicate key means that an account was to move to an id in use.
        const isKnown = ['DUPLICATE_KEY', 'SEARCH_OVERTAKEN', 'SCHEMA_CHANGES'].includes(error.failure.code)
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
    return kinds[random.below(kinds.length)] as string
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

/** Picks a running machine whose version supports SQL. */
export function machineForSql({ machines }: ClientWorld, random: Random): Machine | undefined {
  const up = machines.filter(
    ({ node, leaving, program }) => node !== null && !leaving && program >= SQL_LEVEL,
  )
  return up[random.below(Math.max(1, up.length))]
}

/** `done` gets the rows of the last statement that had some. */
export function askSql(
  machine: Machine,
  text: string,
  done: (answer: SqlRunResult, rows: readonly (readonly Value[])[]) => void,
): void {
  machine.sim.process.schedule(0, 'statement', () => {
    const { node } = machine
    if (node === null) return
    let last: Value[][] = []
    const rows = () => {
      const taken: Value[][] = []
      last = taken
      return { add: (row: readonly Value[]) => taken.push([...row]) }
    }
    const options = {
      session: node.openSession(),
      consistency: 'linearizable',
      deadlineMs: machine.nowMs() + TIMEOUT_MS,
      principal: ROOT,
    } as const
    const request = { text, parameters: [], namespace: 'default', idempotency: null, rows }
    node.sql.run(request, options, (answer) => done(answer, last))
  })
}
