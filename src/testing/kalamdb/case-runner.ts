/**
 * Runner for KalamDB's test cases, which are numbered from 1 to 134. The cases of one file share real nodes. Each
 * starts with an empty namespace `n`, and can log in as `root` or as one of USERS.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { httpRequest, type TestHttpOptions, type TestHttpResponse } from '../clients/http-client.ts'
import { LiveSocket } from '../clients/live-socket.ts'
import { type ClusterOptions, NO_REFUSALS, openCluster, type TestCluster } from '../processes/cluster.ts'
import { until } from '../processes/wait.ts'

export const PASSWORD = 'kalamdb123'
/** With TEST_SHARDS=4, the cases run on clusters with four shards. */
export const SHARD_FLAGS = process.env.TEST_SHARDS ? { shards: process.env.TEST_SHARDS } : {}
export const OK = /^200 .*"status":"success"/
export const ERROR = /^400 .*"status":"error"/
export const DENIED = /^403 .*"PERMISSION_DENIED"/
const USERS = { alice: 'user', bob: 'user', svc: 'service', ops: 'dba' } as const

export interface CaseRequest {
  /** The default is root. */
  readonly as?: string
  /** The index of the node. The default is 0. */
  readonly node?: number
  readonly params?: readonly unknown[]
}

/** A statement, and either a pattern for the status and body of its response, or its rows. */
export type CaseStep = readonly [
  sql: string,
  expected?: RegExp | readonly (readonly unknown[])[],
  request?: CaseRequest,
]

export class CaseClient {
  readonly cluster: TestCluster
  readonly #tokens = new Map<string, string>()
  readonly #sockets: LiveSocket[] = []

  constructor(cluster: TestCluster) {
    this.cluster = cluster
  }

  post(path: string, options: TestHttpOptions, node = 0): Promise<TestHttpResponse> {
    const { host, httpPort } = this.cluster.node(node).options
    return httpRequest(httpPort, path, { host, method: 'POST', ...options })
  }

  login(user: string, password = PASSWORD, node = 0): Promise<TestHttpResponse> {
    return this.post('/v1/api/auth/login', { body: { user, password } }, node)
  }

  async token(user: string): Promise<string> {
    const token =
      this.#tokens.get(user) ?? (await this.login(user)).json<{ access_token?: string }>().access_token
    this.#tokens.set(user, must(token, `the token of ${user}`))
    return token as string
  }

  async send(sql: string, { as = 'root', node = 0, params }: CaseRequest = {}): Promise<TestHttpResponse> {
    const headers = { authorization: `Bearer ${await this.token(as)}` }
    return this.post('/v1/api/sql', { headers, body: { sql, params } }, node)
  }

  async rows(sql: string, request?: CaseRequest): Promise<unknown[][]> {
    const response = await this.send(sql, request)
    assert.equal(response.status, 200, `${sql}\n${response.text}`)
    return response.json<{ results: { rows?: unknown[][] }[] }>().results.at(-1)?.rows ?? []
  }

  async run(...steps: readonly CaseStep[]): Promise<void> {
    for (const [sql, expected = OK, request] of steps) {
      if (expected instanceof RegExp) {
        const { status, text } = await this.send(sql, request)
        const message = `${sql.slice(0, 200)}\n${status} ${text.slice(0, 1000)}\nexpected ${expected}`
        assert.ok(expected.test(`${status} ${text}`), message)
      } else assert.deepEqual({ sql, rows: await this.rows(sql, request) }, { sql, rows: expected })
    }
  }

  /** Runs a statement that starts a job, waits until the job has completed, and returns its id. */
  async job(sql: string, request?: CaseRequest): Promise<string> {
    const { text } = await this.send(sql, request)
    const id = must(/Job ID: (\w\w-\w+)/.exec(text)?.[1], `a job id in ${text}`)
    const job = await until(`the end of job ${id}`, async () => {
      const [row] = await this.rows(`SELECT status, message FROM system.jobs WHERE job_id = '${id}'`)
      return ['completed', 'failed', 'cancelled', 'skipped'].includes(String(row?.[0])) && row
    })
    assert.equal(job?.[0], 'completed', String(job))
    return id
  }

  /** Opens /v1/ws and authenticates, unless `as` is null. */
  async socket(as: string | null = 'root', node = 0): Promise<LiveSocket> {
    const token = as === null ? null : await this.token(as)
    const socket = await LiveSocket.open(this.cluster.node(node).options.httpPort)
    this.#sockets.push(socket)
    if (token === null) return socket
    socket.send({ type: 'authenticate', method: 'jwt', token })
    assert.equal((await socket.nextMessage()).type, 'auth_success')
    return socket
  }

  /** Subscribes on a new socket, and returns it with the initial rows. */
  async subscribe(
    sql: string,
    { as, node }: CaseRequest = {},
    options: object = {},
  ): Promise<CaseSubscription> {
    const socket = await this.socket(as, node)
    socket.subscribe('s', sql, options)
    const ack = await socket.next()
    assert.match(ack, /^\{"type":"subscription_ack"/)
    const batches: LiveBatch[] = []
    while ((batches.at(-1) ?? JSON.parse(ack)).batch_control.status !== 'ready')
      batches.push(JSON.parse(await socket.next()))
    return { socket, batches, rows: batches.flatMap(({ rows }) => rows) }
  }

  closeSockets(): void {
    for (const socket of this.#sockets.splice(0)) socket.close()
  }
}

type LiveRow = Readonly<Record<string, unknown>>

interface LiveBatch {
  readonly rows: readonly LiveRow[]
  readonly batch_control: { readonly batch_num: number; readonly has_more: boolean; readonly status: string }
}

interface CaseSubscription {
  readonly socket: LiveSocket
  readonly batches: readonly LiveBatch[]
  readonly rows: readonly LiveRow[]
}

/** The rows of the next `count` inserts or updates on a socket. */
export async function nextRows(socket: LiveSocket, count: number): Promise<LiveRow[]> {
  const rows: LiveRow[] = []
  while (rows.length < count) rows.push(...((await socket.nextMessage()).rows as LiveRow[]))
  return rows
}

/** The integers from `from` to `to`, both included. */
export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, at) => from + at)
}

type CaseBody = readonly CaseStep[] | ((client: CaseClient) => Promise<void>)

/** Starts the nodes of a test file, and returns the function that declares its cases. */
export function casesOn(options: ClusterOptions): (number: number, title: string, body: CaseBody) => void {
  let client: CaseClient
  before(async () => {
    const flags = { ...NO_REFUSALS, ...SHARD_FLAGS, password: PASSWORD, ...options.flags }
    client = new CaseClient(await openCluster({ ...options, flags }))
    await client.run(['SELECT DISTINCT total_groups FROM system.cluster', [[1 + Number(flags.shards ?? 0)]]])
    for (const [name, role] of Object.entries(USERS))
      await client.run([`CREATE USER '${name}' WITH PASSWORD '${PASSWORD}' ROLE '${role}'`])
  })
  after(() => client.cluster.close())
  return (number, title, body) => {
    test(`case ${number}: ${title}`, async (t) => {
      t.after(() => client.closeSockets())
      await client.run(['DROP NAMESPACE IF EXISTS n CASCADE; CREATE NAMESPACE n'])
      await (typeof body === 'function' ? body(client) : client.run(...body))
    })
  }
}
