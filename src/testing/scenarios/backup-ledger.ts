/**
 * Ledger workload, which checks that a backup is a complete snapshot of a single point in time. Each writer's state
 * follows from its number of rounds. In a round it writes a transaction over keys of all types, a key over HTTP (the
 * response carries the revision), and a transaction over rows of two tables. The exact contents at any revision are
 * therefore known.
 */
import assert from 'node:assert/strict'
import { type Argument, type Connection, ConnectionError } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import { httpRequest } from '../clients/http-client.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { pace } from '../processes/throttle.ts'
import { pause, until } from '../processes/wait.ts'

/** How many of a writer's last rounds remain visible in strings and fields. Members and rows keep more. */
const KEPT = 8
const KEPT_MEMBERS = 20
const KEPT_ROWS = 30
const PADDING = 400
/** The year 2100. */
const FAR_MS = 4_102_444_800_000
const RETRY_MS = 20
/** The size of one writer's row id range. */
const ROWS = 10_000_000
/** Errors after which a write is retried. All writes are idempotent. */
const RETRYABLE = /^(UNKNOWN|MASTERDOWN|LOADING|TRYAGAIN) /
const BUSY = new Set([429, 503, 504])

/** The database and namespace that belong to one ledger alone. */
interface LedgerScope {
  readonly database: number
  readonly namespace: string
}

function tablesIn(space: string): string {
  return `CREATE NAMESPACE ${space};
    CREATE TABLE ${space}.heads (id INT PRIMARY KEY, n BIGINT NOT NULL);
    CREATE TABLE ${space}.lines (id BIGINT PRIMARY KEY, writer INT NOT NULL, text TEXT NOT NULL);
    CREATE INDEX lines_by_writer ON ${space}.lines (writer)`
}

class LedgerWriter {
  readonly #nodes: readonly NodeProcess[]
  readonly #scope: LedgerScope
  readonly #id: number
  /** The revision of the n-th HTTP write, at index n - 1. */
  readonly revisions: number[] = []
  /** The round in progress. */
  round = 1
  #isStopped = false
  #at: number
  #connection: Connection | null = null
  readonly #done: Promise<void>

  constructor(nodes: readonly NodeProcess[], scope: LedgerScope, id: number) {
    this.#nodes = nodes
    this.#scope = scope
    this.#id = id
    this.#at = id
    this.#done = this.#run()
    // stop() reports the failure.
    this.#done.catch(() => {})
  }

  stop(): Promise<void> {
    this.#isStopped = true
    return this.#done
  }

  async #run(): Promise<void> {
    for (; !this.#isStopped; this.round++) {
      const { round } = this
      await this.#retry((node) => this.#writeKeys(node, round))
      await this.#retry((node) => this.#put(node, round))
      await this.#retry((node) => this.#writeRows(node, round))
      await pace()
    }
    this.#connection?.close()
  }

  /** Tries one node after another until the write succeeds. */
  async #retry(write: (node: NodeProcess) => Promise<boolean>): Promise<void> {
    while (!this.#isStopped) {
      const node = this.#nodes[this.#at % this.#nodes.length] as NodeProcess
      if (node.isRunning && (await write(node).catch(brokenOnly))) return
      this.#connection?.close()
      this.#connection = null
      this.#at++
      await pause(RETRY_MS)
    }
  }

  async #writeKeys(node: NodeProcess, n: number): Promise<boolean> {
    if (this.#connection === null) {
      this.#connection = await node.connect()
      await this.#connection.command('SELECT', this.#scope.database)
    }
    const key = (name: string): string => `${this.#id}:${name}`
    const commands: Argument[][] = [
      ['MULTI'],
      ['SET', key('turn'), n],
      ['SET', key(`text:${n}`), textOf(n), 'PXAT', FAR_MS + n],
      ['DEL', key(`text:${n - KEPT}`)],
      ['HSET', key('hash'), n % KEPT, n],
      ['SADD', key('set'), n],
      ['SREM', key('set'), n - KEPT_MEMBERS],
      ['EXEC'],
    ]
    const connection = this.#connection
    const replies = await Promise.all(commands.map((words) => connection.send(words)))
    const error = replies.find((reply) => reply.kind === 'error')
    if (error === undefined) return true
    assert.ok(
      error.kind === 'error' && replies.some(isTransient),
      `writer ${this.#id}: ${JSON.stringify(error)}`,
    )
    return false
  }

  async #put({ options, name }: NodeProcess, n: number): Promise<boolean> {
    const path = pathOf(this.#scope, this.#id)
    const headers = { 'idempotency-key': `${path} ${n}` }
    const answer = await httpRequest(options.httpPort, path, { method: 'PUT', headers, body: `${n}` })
    if (BUSY.has(answer.status)) return false
    assert.ok(answer.status < 300, `PUT ${path} at ${name}: ${answer.status} ${answer.text}`)
    this.revisions.push(Number(answer.headers['x-kvorum-revision']))
    return true
  }

  async #writeRows(node: NodeProcess, n: number): Promise<boolean> {
    const id = this.#id * ROWS + n
    const { namespace } = this.#scope
    const sql = `BEGIN; UPDATE ${namespace}.heads SET n = ${n} WHERE id = ${this.#id};
      DELETE FROM ${namespace}.lines WHERE id = ${id - KEPT_ROWS};
      INSERT INTO ${namespace}.lines (id, writer, text) VALUES (${id}, ${this.#id}, '${textOf(n)}'); COMMIT`
    const { status, error } = await askSql(node, sql, { idempotencyKey: `${namespace}:${this.#id}:${n}` })
    if (BUSY.has(status)) return false
    assert.equal(status, 200, `${sql} at ${node.name}: ${status} ${error?.message}`)
    return true
  }
}

function pathOf({ database }: LedgerScope, id: number): string {
  return `/v1/kv/${id}:http?db=${database}`
}

function textOf(n: number): string {
  return `${n}.`.padEnd(PADDING, 'x')
}

function isTransient(reply: Reply): boolean {
  return reply.kind === 'error' && RETRYABLE.test(reply.text)
}

/** A killed node breaks connections, and the write is then sent to another node. */
function brokenOnly(error: Error & { readonly code?: string }): false {
  if (error instanceof assert.AssertionError) throw error
  const isBroken =
    error instanceof ConnectionError || error.code !== undefined || /nothing for/.test(error.message)
  if (!isBroken && !RETRYABLE.test(error.message)) throw error
  return false
}

/** The number of rounds of each writer in a state, according to the keys written over HTTP. */
export type LedgerRounds = readonly number[]

export class Ledger {
  readonly #scope: LedgerScope
  readonly #writers: readonly LedgerWriter[]

  private constructor(scope: LedgerScope, writers: readonly LedgerWriter[]) {
    this.#scope = scope
    this.#writers = writers
  }

  /**
   * Creates the tables and starts writers that use all nodes until stop(). They must have the database to themselves.
   */
  static async start(nodes: readonly NodeProcess[], database: number, count: number): Promise<Ledger> {
    const scope = { database, namespace: `ledger${database}` }
    const heads = Array.from({ length: count }, (_, id) => `(${id}, 0)`)
    const sql = `${tablesIn(scope.namespace)}; INSERT INTO ${scope.namespace}.heads VALUES ${heads.join()}`
    await runSql(nodes[0] as NodeProcess, sql)
    return new Ledger(
      scope,
      heads.map((_, id) => new LedgerWriter(nodes, scope, id)),
    )
  }

  /** Throws if a writer received an unexpected error. */
  async stop(): Promise<void> {
    await Promise.all(this.#writers.map((writer) => writer.stop()))
  }

  /** The rounds acknowledged so far. */
  get acknowledged(): LedgerRounds {
    return this.#writers.map(({ revisions }) => revisions.length)
  }

  /** The rounds started so far. */
  get begun(): LedgerRounds {
    return this.#writers.map(({ round }) => round)
  }

  /** Waits until each writer has completed `count` more rounds. */
  async waitForRounds(count: number): Promise<void> {
    const expected = this.acknowledged.map((rounds) => rounds + count)
    await until(`${count} more turns of each writer`, async (saw) => {
      saw(this.acknowledged)
      return this.acknowledged.every((rounds, id) => rounds >= (expected[id] as number))
    })
  }

  /** The rounds contained in the state at `revision`, which the cluster must have had while the writers ran. */
  at(revision: number): LedgerRounds {
    return this.#writers.map(({ revisions }) => revisions.filter((one) => one <= revision).length)
  }

  /** The rounds that a node has applied locally, with or without a quorum. */
  async appliedBy({ options }: NodeProcess): Promise<LedgerRounds> {
    const answers = this.#writers.map((_, id) =>
      httpRequest(options.httpPort, `${pathOf(this.#scope, id)}&consistency=stale`),
    )
    return (await Promise.all(answers)).map(({ status, text }) => (status === 404 ? 0 : Number(text)))
  }

  /** Reads a node's data and returns each writer's rounds. Throws if the data is not exactly the result of those. */
  async read(node: NodeProcess): Promise<LedgerRounds> {
    return node.withConnection(async (connection) => {
      await connection.command('SELECT', this.#scope.database)
      let keys = 0
      const rounds: number[] = []
      for (const id of this.#writers.keys()) {
        const { round, count } = await readWriter(node, connection, this.#scope.namespace, id)
        rounds.push(round)
        keys += count
      }
      const size = await connection.command('DBSIZE')
      assert.equal(size.kind === 'integer' && Number(size.value), keys, `${node.name} has other keys`)
      return rounds
    })
  }
}

interface Found {
  readonly round: number
  /** The number of its keys. */
  readonly count: number
}

async function readWriter(
  node: NodeProcess,
  connection: Connection,
  namespace: string,
  id: number,
): Promise<Found> {
  const text = async (key: string): Promise<string | null> => {
    return replyText(await connection.command('GET', `${id}:${key}`))
  }
  const what = `writer ${id} at ${node.name}`
  const [keyRound, round] = [Number(await text('turn')), Number(await text('http'))]
  assert.ok(
    keyRound === round || keyRound === round + 1,
    `${what}: turn ${keyRound} of keys, ${round} over HTTP`,
  )
  const texts = lastOf(keyRound, KEPT)
  for (const n of texts) {
    assert.equal(await text(`text:${n}`), textOf(n), `${what}: text ${n}`)
    const time = await connection.command('PEXPIRETIME', `${id}:text:${n}`)
    assert.equal(time.kind === 'integer' && Number(time.value), FAR_MS + n, `${what}: lifetime of text ${n}`)
  }
  const fields = await connection.command('HGETALL', `${id}:hash`)
  const pairs = fields.kind === 'map' ? fields.pairs.map((pair) => pair.map(replyText)) : []
  assert.deepEqual(numbers(pairs.map(([, value]) => value)), texts, `${what}: hash`)
  const members = await connection.command('SMEMBERS', `${id}:set`)
  const items = members.kind === 'set' ? members.items.map(replyText) : []
  assert.deepEqual(numbers(items), lastOf(keyRound, KEPT_MEMBERS), `${what}: set`)
  await verifyRows(node, namespace, id, round)
  const present = [keyRound, round, keyRound, keyRound].filter((n) => n > 0).length
  return { round, count: texts.length + present }
}

async function verifyRows(node: NodeProcess, namespace: string, id: number, round: number): Promise<void> {
  const what = `writer ${id} at ${node.name}`
  const own = { isStale: true }
  const [[head] = []] = await rowsOf(node, `SELECT n FROM ${namespace}.heads WHERE id = ${id}`, own)
  const rowRound = Number(head)
  assert.ok(
    rowRound === round || rowRound === round - 1,
    `${what}: turn ${rowRound} of rows, ${round} over HTTP`,
  )
  const sql = `SELECT id, text FROM ${namespace}.lines WHERE writer = ${id} ORDER BY id`
  const expected = lastOf(rowRound, KEPT_ROWS).map((n) => [`${id * ROWS + n}`, textOf(n)])
  assert.deepEqual(await rowsOf(node, sql, own), expected, `${what}: rows`)
}

/** The last `count` numbers up to `n`, from 1 on. */
function lastOf(n: number, count: number): number[] {
  const first = Math.max(1, n - count + 1)
  return Array.from({ length: n - first + 1 }, (_, i) => first + i)
}

function numbers(texts: readonly (string | null | undefined)[]): number[] {
  return texts.map(Number).sort((a, b) => a - b)
}
