/** Client of the shard scenario: an account that writes its rows through random nodes, and subscribes to them. */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import type { SeededRandom } from '../../lib/random.ts'
import type { MarkedRows, MarkedWrite } from '../checkers/account-history.ts'
import { askSql, runSql, type SqlReply } from '../clients/sql-request.ts'
import type { GatewayPool } from '../processes/gateway-pool.ts'
import { LiveCopy } from '../processes/live-copy.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { pause, until } from '../processes/wait.ts'
import { pick } from '../random-choice.ts'

export const ACCOUNT_PASSWORD = 'first password'
export const ACCOUNT_SCHEMA = [
  'CREATE USER TABLE notes (id INT PRIMARY KEY CHECK (id >= 0), marks TEXT NOT NULL)',
  "CREATE TABLE origin (zero INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'public')",
  'INSERT INTO origin VALUES (0)',
  'CREATE TOPIC changes',
  ...['INSERT', 'UPDATE', 'DELETE'].map(
    (operation) => `ALTER TOPIC changes ADD SOURCE notes ON ${operation}`,
  ),
]

const WRITES_PER_ROW = 3
/** A multiple of WRITES_PER_ROW, so that a deletion is the last write to its row. */
const WRITES_PER_DELETION = 9
const KEYED_ATTEMPTS = 4
/** The row that the administrator writes for an account after revoking it. */
const SECRET_ID = 1_000_000
/** The violation in APPENDS, an abort by a schema change (M8), and the lost locks of a node that was cut off (P18). */
const EXPECTED_STATES = ['23514', '40001', '57P01']

function upsert(source: string): string {
  return `INSERT INTO notes (id, marks) ${source} ON CONFLICT (id) DO UPDATE SET marks = notes.marks || excluded.marks`
}

/** A write plan, a search, a write that reads the meta group under locks, and a transaction that fails halfway. */
const APPENDS: readonly ((id: number, mark: string) => string)[] = [
  (id, mark) => upsert(`VALUES (${id}, '${mark}')`),
  (id, mark) => `UPDATE notes SET marks = marks || '${mark}' WHERE id + 0 = ${id}`,
  (id, mark) => upsert(`SELECT zero + ${id}, '${mark}' FROM origin WHERE true`),
  (id, mark) => `BEGIN; ${upsert(`VALUES (${id}, '${mark}')`)}; ${upsert("VALUES (-1, '')")}; COMMIT`,
]

export class ShardAccount {
  readonly name: string
  readonly login: string
  readonly copy: LiveCopy
  readonly writes: MarkedWrite[] = []
  /** The code of each error that it has received. */
  readonly errors: string[] = []
  /** The replies that no fault explains. */
  readonly unexpected: string[] = []
  /** Set before the revocation is sent. */
  isRevoked = false
  readonly #gateways: GatewayPool
  readonly #random: SeededRandom
  readonly #stop = new AbortController()
  readonly #done: Promise<void>

  /** `pauseMs` is the mean pause between two writes. */
  constructor(name: string, gateways: GatewayPool, random: SeededRandom, pauseMs: number) {
    this.name = name
    this.login = `${name}:${ACCOUNT_PASSWORD}`
    this.#gateways = gateways
    this.#random = random
    const { nodes } = gateways
    this.copy = new LiveCopy(nodes, random.below(nodes.length), 'notes', {
      columns: 'id, marks',
      login: this.login,
    })
    this.#done = this.#run(pauseMs)
  }

  /** Stops writing once the request in flight has ended. */
  stop(): Promise<void> {
    this.#stop.abort()
    return this.#done
  }

  /** Writes a row of this account as root. Its revoked subscriber must never receive that row. */
  async writeSecret(node: NodeProcess): Promise<void> {
    // It may overlap one of the account's own writes, so it has no place in their order.
    this.writes.push({ id: SECRET_ID, mark: ' secret', outcome: 'unknown' })
    await runSql(node, `EXECUTE AS USER '${this.name}' (${upsert(`VALUES (${SECRET_ID}, ' secret')`)})`)
  }

  /** Call this once the revocation has been acknowledged. The write is not recorded, so applying it is a violation. */
  async checkNoAccess(node: NodeProcess): Promise<void> {
    await Promise.all(
      [upsert("VALUES (0, ' revoked')"), 'SELECT * FROM notes'].map(async (sql) => {
        const reply = await askSql(node, sql, { login: this.login }).catch(() => null)
        if (reply?.status === 200) this.unexpected.push(`${node.name} ran ${sql} after the revocation`)
      }),
    )
  }

  /** Waits until the subscriber has `rows`, or until the subscription of a revoked account has ended. */
  async checkSubscriber(rows: MarkedRows): Promise<void> {
    const copied = (): MarkedRows =>
      new Map(this.copy.rows.map(({ id, marks }) => [Number(id), String(marks)]))
    await until(`the subscriber of ${this.name}`, (saw) => {
      saw({ copied: [...copied()], rows: [...rows] })
      return (
        this.copy.failure !== null ||
        copied().has(SECRET_ID) ||
        (!this.isRevoked && isDeepStrictEqual(copied(), rows))
      )
    })
    assert.ok(!copied().has(SECRET_ID), `${this.name} received a row that was written after its revocation`)
    if (!this.isRevoked) assert.ifError(this.copy.failure)
  }

  async #run(pauseMs: number): Promise<void> {
    const { signal } = this.#stop
    for (let number = 0; ; number++) {
      await pause(this.#random.below(2 * pauseMs), signal).catch(() => {})
      if (signal.aborted) return
      const id = Math.floor(number / WRITES_PER_ROW)
      const mark = (number + 1) % WRITES_PER_DELETION === 0 ? null : ` ${this.name}.${number}`
      const write: MarkedWrite = { id, mark, outcome: 'unknown' }
      this.writes.push(write)
      const sql = mark === null ? `DELETE FROM notes WHERE id = ${id}` : pick(this.#random, APPENDS)(id, mark)
      // An idempotency key would hide a write that the nodes themselves repeat, so only half of the writes have one.
      write.outcome = await this.#send(id, sql, this.#random.below(2) === 0 ? `write ${number}` : null)
    }
  }

  async #send(id: number, sql: string, key: string | null): Promise<MarkedWrite['outcome']> {
    const options = { login: this.login, ...(key === null ? {} : { idempotencyKey: key }) }
    for (let attempt = 0; attempt < (key === null ? 1 : KEYED_ATTEMPTS); attempt++) {
      const reply = await this.#gateways.send((node) => askSql(node, sql, options))
      if (reply === null) continue
      if (reply.error === null) return reply.results[0]?.row_count === 0 ? this.#missed(id) : 'acknowledged'
      this.errors.push(reply.error.sqlstate ?? reply.error.code)
      if (!this.#isExpected(reply))
        this.unexpected.push(`${sql}: ${reply.status} ${JSON.stringify(reply.error)}`)
      if (attempt === 0 && reply.error.effect === 'none') return 'refused'
    }
    return 'unknown'
  }

  /** A write that matches no row counts as refused. */
  #missed(id: number): 'refused' {
    if (this.writes.some((write) => write.id === id && write.outcome === 'acknowledged'))
      this.unexpected.push(`${this.name} did not find its row ${id}`)
    return 'refused'
  }

  #isExpected({ status, error }: SqlReply): boolean {
    if (this.isRevoked && status < 500) return true
    return [429, 503, 504].includes(status) || EXPECTED_STATES.includes(error?.sqlstate ?? '')
  }
}
