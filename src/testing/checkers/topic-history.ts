/**
 * Workload and checker that compare a topic with the history of its table. Writers contend for a few rows, and repeat
 * each request under its idempotency key until it is answered, so RETURNING tells them every change exactly once. A
 * reader follows the topic meanwhile. The topic must have those changes and no others, in an order that agrees with the
 * versions of each row and with real time.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { pick } from '../random-choice.ts'

const WRITERS = 6
const ROWS = 12
const RETURNING = 'RETURNING id, version, tag'

export const TOPIC_SCHEMA: readonly string[] = [
  'CREATE NAMESPACE app',
  'CREATE TABLE app.t (id INT PRIMARY KEY, version INT, tag INT)',
  'CREATE TOPIC app.feed',
  ...['INSERT', 'UPDATE', 'DELETE'].map((op) => `ALTER TOPIC app.feed ADD SOURCE app.t ON ${op}`),
]
export const TABLE_QUERY = 'SELECT id, version, tag FROM app.t ORDER BY id'

type Rows = readonly (readonly unknown[])[]
/** The rows of the request's last result that has some, the SQLSTATE of its error, or null if it must be repeated. */
export type TopicAnswer = Rows | string | null
/** Sends a request to any node, and calls `done` once. Only writes have an idempotency key. */
export type TopicSender = (sql: string, key: string | null, done: (answer: TopicAnswer) => void) => void

interface TableChange {
  readonly op: string
  readonly id: number
  readonly version: number
  /** The number of the request that wrote this version. */
  readonly tag: number
}

export class TopicHistory {
  readonly #random: Random
  readonly #send: TopicSender
  /** By description: when the request of each change was first sent and when it was answered, in ticks of #clock. */
  readonly #changes = new Map<string, { readonly sent: number; readonly answered: number }>()
  readonly #messages: TableChange[] = []
  #clock = 0
  #writers = WRITERS
  #isStopping = false
  /** The writers have stopped, and the reader has reached the end of the topic. */
  isDone = false
  /** The number of requests that had to be repeated. */
  retries = 0

  constructor(random: Random, send: TopicSender) {
    this.#random = random
    this.#send = send
    for (let writer = 0; writer < WRITERS; writer++) this.#write()
    this.#read()
  }

  get changes(): number {
    return this.#changes.size
  }

  stop(): void {
    this.#isStopping = true
  }

  /** `table` is the result of TABLE_QUERY once `isDone` is set. */
  verify(table: Rows): void {
    assert.deepEqual(this.#messages.map(describe).sort(), [...this.#changes.keys()].sort())
    const rows = new Map<number, TableChange>()
    let lastSent = 0
    for (const [offset, message] of this.#messages.entries()) {
      const { op, id, version } = message
      const at = `${describe(message)} at offset ${offset}`
      assert.equal(version, (rows.get(id)?.version ?? 0) + (op === 'delete' ? 0 : 1), `${at} is out of order`)
      if (op === 'delete') rows.delete(id)
      else rows.set(id, message)
      const { sent, answered } = must(this.#changes.get(describe(message)), at)
      assert.ok(answered > lastSent, `${at} follows a change that began after its answer`)
      lastSent = Math.max(lastSent, sent)
    }
    const replayed = [...rows.values()].sort((a, b) => a.id - b.id)
    assert.deepEqual(
      replayed.map(({ id, version, tag }) => [id, version, tag]),
      table,
    )
  }

  #request(sql: string, key: string | null, done: (answer: Rows | string) => void): void {
    this.#send(sql, key, (answer) => {
      if (answer !== null) return done(answer)
      this.retries++
      this.#request(sql, key, done)
    })
  }

  #write(): void {
    if (this.#isStopping) {
      this.#writers--
      return
    }
    const sent = ++this.#clock
    const sql = pick(this.#random, statementsFor(this.#random.below(ROWS), sent))
    this.#request(sql, `write-${sent}`, (answer) => {
      const answered = ++this.#clock
      if (typeof answer === 'string') assert.equal(answer, '23505', sql)
      else if (!sql.endsWith('ROLLBACK')) {
        for (const [id, version, tag] of answer as readonly (readonly [number, number, number])[]) {
          const op = sql.startsWith('DELETE') ? 'delete' : version === 1 ? 'insert' : 'update'
          const change = describe({ op, id, version, tag })
          assert.ok(!this.#changes.has(change), `two requests report ${change}`)
          this.#changes.set(change, { sent, answered })
        }
      }
      this.#write()
    })
  }

  #read(): void {
    const isLast = this.#writers === 0
    this.#request(`CONSUME FROM app.feed FROM ${this.#messages.length} LIMIT 200`, null, (answer) => {
      assert.ok(typeof answer !== 'string', `CONSUME failed with ${answer}`)
      for (const [, , offset, , payload, , , op] of answer) {
        assert.equal(Number(offset), this.#messages.length)
        const text = typeof payload === 'string' ? payload : Buffer.from(payload as Uint8Array).toString()
        this.#messages.push({ ...JSON.parse(text), op })
      }
      this.isDone = isLast && answer.length === 0
      if (!this.isDone) this.#read()
    })
  }
}

function describe({ op, id, version, tag }: TableChange): string {
  return `${op} of row ${id}, version ${version}, tag ${tag}`
}

/** The plain INSERT often fails at its second row. */
function statementsFor(id: number, tag: number): readonly string[] {
  const insert = `INSERT INTO app.t VALUES (${id}, 1, ${tag}), (${(id + 1) % ROWS}, 1, ${tag})`
  const upsert = `${insert} ON CONFLICT (id) DO UPDATE SET version = t.version + 1, tag = ${tag} ${RETURNING}`
  return [
    `${insert} ${RETURNING}`,
    upsert,
    `BEGIN; ${upsert}; COMMIT`,
    `BEGIN; ${upsert}; ROLLBACK`,
    `UPDATE app.t SET version = version + 1, tag = ${tag} WHERE id BETWEEN ${id} AND ${id + 2} ${RETURNING}`,
    `DELETE FROM app.t WHERE id = ${id} ${RETURNING}`,
    `DELETE FROM app.t WHERE version > 3 ${RETURNING}`,
  ]
}
