/**
 * SQL workload over HTTP. Clients write until stopped: rows with their own keys, counters, and transfers between shared
 * accounts. If a client's node is down, it resends the request to the next node until it knows the outcome, so every
 * write must count exactly once, whichever node dies.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { askSql, rowsOf, runSql, type SqlReply, type SqlRequestOptions } from '../clients/sql-request.ts'
import { ClientLoad, type LoadClient, replyTimesOf } from './client-load.ts'
import type { NodeProcess } from './node-process.ts'
import { pace } from './throttle.ts'
import { pause } from './wait.ts'

const ACCOUNTS = 8
const BALANCE = 1_000
/** The size of one client's key range. */
const KEYS = 10_000_000
/** Acknowledged writes between two checks through another node. */
const WRITES_PER_CHECK = 8
const RETRY_MS = 20
const PAGE = 5_000

const TABLES = {
  lines: 'id BIGINT PRIMARY KEY, client INT NOT NULL',
  counters: 'id INT PRIMARY KEY, n BIGINT NOT NULL',
  accounts: 'id INT PRIMARY KEY, name TEXT NOT NULL, balance BIGINT NOT NULL',
  transfers: 'id BIGINT PRIMARY KEY, source INT NOT NULL, target INT NOT NULL, amount INT NOT NULL',
}

interface Kind {
  /** The client's write with this number. The text is the same on every call. */
  readonly write: (client: number, number: number) => string
  /** Whether it is sent with an idempotency key. Otherwise its primary key detects a repeat. */
  readonly hasKey: boolean
  /** A query, and the rows that every node must return after `count` acknowledged writes. */
  readonly look: (client: number, count: number) => readonly [sql: string, rows: readonly unknown[][]]
}

const KINDS: Readonly<Record<string, Kind>> = {
  insert: {
    write: (client, number) =>
      `INSERT INTO load.lines (id, client) VALUES (${client * KEYS + number}, ${client})`,
    hasKey: false,
    look: (client, count) => newestOf('lines', client, count),
  },
  update: {
    write: (client) => `UPDATE load.counters SET n = n + 1 WHERE id = ${client}`,
    hasKey: true,
    look: (client, count) => [`SELECT n FROM load.counters WHERE id = ${client}`, [[String(count)]]],
  },
  transfer: {
    write: (client, number) => {
      const source = (client + number) % ACCOUNTS
      const target = (source + 1 + (number % (ACCOUNTS - 1))) % ACCOUNTS
      const amount = 1 + (number % 5)
      // One account is found by its key, the other by a scan.
      return `BEGIN; UPDATE load.accounts SET balance = balance - ${amount} WHERE id = ${source};
        UPDATE load.accounts SET balance = balance + ${amount} WHERE name = 'account ${target}';
        INSERT INTO load.transfers (id, source, target, amount)
        VALUES (${client * KEYS + number}, ${source}, ${target}, ${amount}); COMMIT`
    },
    hasKey: true,
    look: () => ['SELECT SUM(balance) FROM load.accounts', [[String(ACCOUNTS * BALANCE)]]],
  },
}
const kinds = Object.keys(KINDS)

/** A query for the client's rows from its newest one on. It must return only that row. */
function newestOf(table: string, client: number, count: number): readonly [string, readonly unknown[][]] {
  const [newest, end] = [client * KEYS + count - 1, (client + 1) * KEYS]
  return [`SELECT id FROM load.${table} WHERE id >= ${newest} AND id < ${end}`, [[String(newest)]]]
}

class SqlClient implements LoadClient {
  readonly node: NodeProcess
  readonly kind: string
  readonly #nodes: readonly NodeProcess[]
  readonly #number: number
  readonly #stamps: number[]
  readonly errors: string[] = []
  acknowledged = 0
  breaks = 0
  #isStopped = false
  readonly #done: Promise<void>

  constructor(nodes: readonly NodeProcess[], number: number, stamps: number[]) {
    this.#nodes = nodes
    this.#number = number
    this.#stamps = stamps
    this.node = must(nodes[number % nodes.length], 'node')
    this.kind = must(kinds[Math.floor(number / nodes.length) % kinds.length], 'kind')
    this.#done = this.#run()
  }

  get key(): string {
    return `SQL client ${this.#number}`
  }

  stop(): Promise<void> {
    this.#isStopped = true
    return this.#done
  }

  async #run(): Promise<void> {
    const { write, hasKey, look } = must(KINDS[this.kind], 'kind')
    while (!this.#isStopped) {
      const options = hasKey ? { idempotencyKey: `${this.#number}:${this.acknowledged}` } : {}
      if ((await this.#send(0, write(this.#number, this.acknowledged), options)) === null) return
      this.acknowledged++
      await pace()
      if (this.acknowledged % WRITES_PER_CHECK !== 0) continue
      const [sql, rows] = look(this.#number, this.acknowledged)
      const reply = await this.#send(1, sql)
      const seen = JSON.stringify(reply?.results.at(-1)?.rows)
      if (reply !== null && seen !== JSON.stringify(rows)) this.errors.push(`${sql}: ${seen}`)
    }
  }

  /** Tries the node `from` positions after its own, then the next ones, until one succeeds. Null if refused. */
  async #send(from: number, sql: string, options: SqlRequestOptions = {}): Promise<SqlReply | null> {
    // A failing scenario stops its nodes, which in turn stops the clients.
    for (let sent = 0; this.#nodes.some((node) => node.isRunning); sent++) {
      const node = must(this.#nodes[(this.#number + from + sent) % this.#nodes.length], 'node')
      if (sent >= this.#nodes.length) await pause(RETRY_MS)
      const reply = await askSql(node, sql, options).catch(() => null)
      if (reply === null) {
        if (node === this.node) this.breaks++
        continue
      }
      if (reply.status === 200 || (sent > 0 && isDuplicateKey(reply))) {
        if (node === this.node) this.#stamps.push(performance.now())
        return reply
      }
      if (isStarting(reply)) continue
      this.errors.push(`${node.name} answered ${sql}: ${reply.status} ${reply.error?.message}`)
      return null
    }
    return null
  }
}

/** An earlier attempt, whose connection broke, has inserted the row. */
function isDuplicateKey({ error }: SqlReply): boolean {
  return error?.sqlstate === '23505'
}

/** The node was restarted, and is listening but not yet ready. */
function isStarting({ error }: SqlReply): boolean {
  return /this node is not ready/i.test(error?.message ?? '')
}

export class SqlLoad extends ClientLoad<SqlClient> {
  /** Creates the tables and starts `count` clients, alternating kinds on each node. */
  static async start(nodes: readonly NodeProcess[], count: number): Promise<SqlLoad> {
    const [node] = nodes as [NodeProcess]
    const tables = Object.entries(TABLES).map(([name, columns]) => `CREATE TABLE load.${name} (${columns})`)
    await runSql(node, `CREATE NAMESPACE IF NOT EXISTS load; ${tables.join('; ')}`)
    const accounts = Array.from({ length: ACCOUNTS }, (_, i) => `(${i}, 'account ${i}', ${BALANCE})`)
    await runSql(node, `INSERT INTO load.accounts (id, name, balance) VALUES ${accounts.join()}`)
    const counters = Array.from({ length: count }, (_, i) => `(${i}, 0)`)
    await runSql(node, `INSERT INTO load.counters (id, n) VALUES ${counters.join()}`)
    const stamps = replyTimesOf(nodes)
    const clients = counters.map((_, i) => {
      return new SqlClient(nodes, i, must(stamps.get(must(nodes[i % nodes.length], 'node')), 'stamps'))
    })
    return new SqlLoad(clients, stamps)
  }

  /** Compares each node's local data with the acknowledged writes. Call it after stop(), once all is applied. */
  async verify(nodes: readonly NodeProcess[]): Promise<void> {
    this.assertNoErrors()
    let first: unknown = null
    for (const node of nodes) {
      const contents: Record<string, readonly unknown[][]> = {}
      for (const table of Object.keys(TABLES)) contents[table] = await allRows(node, table)
      first ??= contents
      assert.deepEqual(contents, first, `${node.name} holds other rows`)
      this.#verifyRows(contents as Readonly<Record<keyof typeof TABLES, readonly unknown[][]>>)
    }
  }

  #verifyRows({
    lines,
    counters,
    accounts,
    transfers,
  }: Readonly<Record<keyof typeof TABLES, readonly unknown[][]>>): void {
    const written = (kind: string): number[] =>
      this.clients.flatMap((client, i) =>
        client.kind === kind ? Array.from({ length: client.acknowledged }, (_, n) => i * KEYS + n) : [],
      )
    assert.deepEqual(
      lines.map(([id]) => Number(id)),
      written('insert'),
      'inserted rows were lost or doubled',
    )
    assert.deepEqual(
      transfers.map(([id]) => Number(id)),
      written('transfer'),
      'transfers were lost or doubled',
    )
    const counted = this.clients.map(({ kind, acknowledged }) => (kind === 'update' ? acknowledged : 0))
    assert.deepEqual(
      counters.map(([, n]) => Number(n)),
      counted,
      'updates were lost or doubled',
    )
    const balances: number[] = Array.from({ length: ACCOUNTS }, () => BALANCE)
    for (const [, source, target, amount] of transfers as number[][]) {
      ;(balances[source as number] as number) -= amount as number
      ;(balances[target as number] as number) += amount as number
    }
    assert.deepEqual(
      accounts.map(([, , balance]) => Number(balance)),
      balances,
      'half a transfer was done',
    )
  }
}

/** Reads a node's local copy of a table, including the row versions. */
async function allRows(node: NodeProcess, table: string): Promise<unknown[][]> {
  const rows: unknown[][] = []
  for (;;) {
    const after = rows.at(-1)?.[0] ?? -1
    const sql = `SELECT * FROM load.${table} WHERE id > ${after} ORDER BY id LIMIT ${PAGE}`
    const page = await rowsOf(node, sql, { isStale: true })
    rows.push(...page)
    if (page.length < PAGE) return rows
  }
}
