/** Writer of the live query workload: changes the table through any node, regardless of earlier outcomes. */

import type { Random } from '../../lib/random.ts'
import { pick } from '../random-choice.ts'
import type { LiveOracle } from './live-oracle.ts'
import { askSql, TRANSACTION_FAULTS, writerFor } from './sql-client.ts'
import { check } from './violation.ts'
import { type ClientWorld, pickMachine, repeat } from './workload.ts'

const COLUMNS = '(id BIGINT PRIMARY KEY, kind INT, n BIGINT, note TEXT)'
const CREATE = `CREATE TABLE IF NOT EXISTS live ${COLUMNS}`
const IDS = 12
/** Inserts more rows than one read returns. */
const MANY_NEW = `INSERT INTO live (id, kind, n) VALUES
  ${Array.from({ length: 300 }, (_none, i) => `(${1_000 + i}, ${i % 3}, ${i % 10})`).join()}
  ON CONFLICT (id) DO`
const MANY = `${MANY_NEW} UPDATE SET n = live.n + 1`
/** Errors that a valid statement may get. */
const EXPECTED_ERRORS = [
  'DUPLICATE_KEY',
  'UNIQUE_VIOLATION',
  'SEARCH_OVERTAKEN',
  'SCHEMA_CHANGES',
  'TABLE_NOT_FOUND',
  'COLUMN_EXISTS',
]

export class LiveWriter {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #truth: LiveOracle
  #pending = 0
  #columns = 0

  constructor(shared: ClientWorld, truth: LiveOracle, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#truth = truth
    repeat(shared, random, 'live writer thinks', shared.params.thinkMs * 4, () => {
      if (this.#pending < 3) this.#ask()
    })
  }

  #ask(): void {
    const machine = pickMachine(this.#shared, this.#random)
    if (machine === undefined) return
    const ttlSeconds = this.#shared.params.liveTtlSeconds
    const text = ttlSeconds === 0 ? this.#statement() : this.#streamStatement(ttlSeconds)
    this.#pending++
    const ask = ttlSeconds === 0 ? writerFor(this.#shared, this.#random) : askSql
    ask(machine, text, ({ error }) => {
      this.#pending--
      if (error === null) this.#truth.counts.liveWritten++
      // Even one command may time out while it waits for the layer of another write.
      const ofCommand = this.#shared.params.usesLayers ? ['QUERY_TIMEOUT'] : []
      const isKnown =
        error?.kind !== 'sql' ||
        [...EXPECTED_ERRORS, ...(ask === askSql ? ofCommand : TRANSACTION_FAULTS)].includes(
          error.failure.code,
        )
      check(isKnown, () => `${machine.name} refused ${text}: ${JSON.stringify(error)}`)
    })
  }

  #statement(): string {
    const random = this.#random
    const id = (): number => random.below(IDS)
    const note = 'n'.repeat(random.below(this.#shared.params.valueBytes))
    const some = `id IN (${id()}, ${id()}, ${id()})`
    const [kind, n] = [random.below(3), random.below(10)]
    const rare = [
      'TRUNCATE TABLE live',
      `ALTER TABLE live ADD COLUMN more${this.#columns++}${random.below(1_000)} INT`,
      'DELETE FROM live',
      MANY,
      'DELETE FROM live WHERE id >= 1000 AND n % 2 = 0',
    ]
    if (random.below(12) === 0) return `${CREATE}; ${rare[random.below(rare.length)]}`
    const usual = [
      `${CREATE}; INSERT INTO live (id, kind, n, note) VALUES (${id()}, ${kind}, ${n}, '${note}')
        ON CONFLICT (id) DO UPDATE SET n = live.n + 1`,
      `${CREATE}; INSERT INTO live (id, kind, n) VALUES (${id()}, ${kind}, ${n})`,
      `UPDATE live SET kind = ${kind} WHERE ${some}`,
      `UPDATE live SET n = n + 1, note = '${note}' WHERE kind = ${kind}`,
      `UPDATE live SET id = id + 100 WHERE id < 3`,
      `UPDATE live SET id = id - 100 WHERE id >= 100`,
      `DELETE FROM live WHERE ${some}`,
      `BEGIN; UPDATE live SET n = 0 WHERE ${some}; DELETE FROM live WHERE id = ${id()};
        UPDATE live SET kind = 1 WHERE ${some}; COMMIT`,
    ]
    return pick(random, usual)
  }

  /** Q15: rows of a stream table are inserted and deleted, but never updated. */
  #streamStatement(ttlSeconds: number): string {
    const random = this.#random
    const create = `CREATE STREAM TABLE IF NOT EXISTS live ${COLUMNS} WITH (TTL_SECONDS = ${ttlSeconds})`
    const id = (): number => random.below(IDS)
    const row = (): string => `(${id()}, ${random.below(3)}, ${random.below(10)})`
    const rare = [
      'TRUNCATE TABLE live',
      `ALTER TABLE live SET TBLPROPERTIES (TTL_SECONDS = ${1 + random.below(5)})`,
      'DELETE FROM live',
      `${MANY_NEW} NOTHING`,
      'DELETE FROM live WHERE id >= 1000 AND n % 2 = 0',
    ]
    if (random.below(12) === 0) return `${create}; ${rare[random.below(rare.length)]}`
    const usual = [
      `${create}; INSERT INTO live (id, kind, n) VALUES ${row()}, ${row()} ON CONFLICT DO NOTHING`,
      `${create}; INSERT INTO live (id, kind, n) VALUES ${row()}`,
      `DELETE FROM live WHERE id IN (${id()}, ${id()}, ${id()})`,
      `DELETE FROM live WHERE kind = ${random.below(3)}`,
    ]
    return pick(random, usual)
  }
}
