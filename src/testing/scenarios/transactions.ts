/** Scenarios of interactive transactions, with clients of the PostgreSQL port on every node. */
import assert from 'node:assert/strict'
import { createConnection } from 'node:net'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { freePorts } from '../free-ports.ts'
import { scramLogin } from '../postgres/scram-client.ts'
import { answerText, WireClient } from '../postgres/wire-client.ts'
import { type ClusterOptions, type TestCluster, withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { pace, throttled } from '../processes/throttle.ts'
import { pause, until } from '../processes/wait.ts'

const ACCOUNTS = 20
const BALANCE = 1_000
const RECONNECT_MS = 50

export interface PostgresCluster {
  readonly nodes: TestCluster
  /** Logs in as root, or as `user`, whose password must be its name. */
  connect(node: NodeProcess, user?: string): Promise<Client>
}

/** The connection was closed, without an answer or with a fatal error. */
class Disconnected extends Error {}

export class Client {
  readonly #wire: WireClient

  constructor(wire: WireClient) {
    this.#wire = wire
  }

  /** Returns the rows or the tag, or else the severity and SQLSTATE of the error. */
  async ask(text: string): Promise<string> {
    return answerText(await this.#wire.query(text))
  }

  /** Throws unless the statement succeeds. */
  async run(text: string): Promise<string> {
    const answer = await this.#wire.query(text)
    if ('error' in answer && answer.error.S !== 'ERROR') throw new Disconnected(`${text}: ${answer.error.M}`)
    if ('error' in answer) assert.fail(`${text}: ${answer.error.C} ${answer.error.M}`)
    return answerText(answer)
  }

  close(): void {
    this.#wire.close()
  }
}

export async function withPostgresCluster<T>(
  use: (cluster: PostgresCluster) => Promise<T>,
  options: ClusterOptions = {},
): Promise<T> {
  const firstPort = await freePorts(3)
  const nodeFlags = [0, 1, 2].map((at) => ({ 'postgres-port': firstPort + at }))
  const clients: Client[] = []
  return withCluster({ ...options, nodeFlags }, async (nodes) => {
    const connect = async (node: NodeProcess, user?: string): Promise<Client> => {
      const to = { host: '127.0.0.1', port: Number(node.options.flags['postgres-port']), noDelay: true }
      const wire =
        user === undefined
          ? await WireClient.open(to, { user: 'root', database: 'kvorum' })
          : new WireClient(createConnection(to))
      if (user !== undefined) await scramLogin(wire, user, user)
      clients.push(new Client(wire))
      return clients.at(-1) as Client
    }
    try {
      return await use({ nodes, connect })
    } finally {
      for (const client of clients) client.close()
    }
  })
}

/** Clients on all nodes that repeat a transaction. Any error fails them, unless their own node was stopped. */
export class Load {
  /** The number of transactions that have ended at each node. */
  readonly #finished = new Map<NodeProcess, number>()
  readonly #kills = new Map<NodeProcess, number>()
  readonly #cluster: PostgresCluster
  readonly #clients: Promise<void>[]
  /** A client may reconnect to this node while it still shuts down, and lose that connection too. */
  #restarting: NodeProcess | null = null
  #failure: unknown = null
  #isStopping = false

  constructor(cluster: PostgresCluster, count: number, transaction: (client: Client) => Promise<void>) {
    this.#cluster = cluster
    this.#clients = Array.from({ length: count }, (_, at) =>
      this.#repeat(cluster.nodes.node(at % 3), transaction).catch((error) => {
        this.#failure ??= error
      }),
    )
  }

  get failure(): unknown {
    return this.#failure
  }

  /** Kills the leader, lets the others make progress without it, and starts it again. */
  async killLeader(): Promise<void> {
    const { nodes } = this.#cluster
    await this.#progress(nodes.running)
    const leader = await nodes.leader()
    this.noteStop(leader)
    await leader.kill()
    await nodes.leader(nodes.running, leader)
    // The restart closes the node's session, which frees its clients' locks before their lease expires.
    leader.start()
    await throttled(() => nodes.ready())
  }

  /** Runs `restart`, which stops the node and starts it again, and waits until every node makes progress. */
  async through(node: NodeProcess, restart: () => Promise<void>): Promise<void> {
    await this.#progress(this.#cluster.nodes.running)
    this.noteStop(node)
    this.#restarting = node
    await restart()
    this.#restarting = null
    await this.#progress(this.#cluster.nodes.running)
  }

  /** The node's clients may lose their connections now. */
  noteStop(node: NodeProcess): void {
    this.#kills.set(node, (this.#kills.get(node) ?? 0) + 1)
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await Promise.all(this.#clients)
    assert.ifError(this.#failure)
  }

  async #progress(nodes: readonly NodeProcess[]): Promise<void> {
    const before = new Map(this.#finished)
    const hasAdvanced = (node: NodeProcess): boolean =>
      (this.#finished.get(node) ?? 0) > (before.get(node) ?? 0) + 2
    await until('transactions at every node', () => this.#failure !== null || nodes.every(hasAdvanced))
    assert.ifError(this.#failure)
  }

  async #repeat(node: NodeProcess, transaction: (client: Client) => Promise<void>): Promise<void> {
    while (!this.#isStopping && this.#failure === null) {
      const kills = this.#kills.get(node)
      const client = await this.#cluster.connect(node).catch(() => null)
      try {
        while (client !== null && !this.#isStopping) {
          await transaction(client)
          this.#finished.set(node, (this.#finished.get(node) ?? 0) + 1)
          await pace()
        }
      } catch (error) {
        const wasStopped = this.#kills.get(node) !== kills || this.#restarting === node
        if (!(error instanceof Disconnected && wasStopped)) throw error
      } finally {
        client?.close()
      }
      await pause(RECONNECT_MS)
    }
  }
}

export function transfersThroughFailovers(
  cluster: PostgresCluster,
  clients: number,
  kills: number,
): Promise<string> {
  return transfersDuring(cluster, clients, async (load) => {
    for (let kill = 0; kill < kills; kill++) await load.killLeader()
  })
}

/** The new balances are computed by the clients, so only the locks prevent lost updates. Returns a summary. */
export async function transfersDuring(
  cluster: PostgresCluster,
  clients: number,
  faults: (load: Load) => Promise<void>,
): Promise<string> {
  const setUp = await cluster.connect(cluster.nodes.node(0))
  await setUp.run('CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL)')
  await setUp.run('CREATE TABLE transfers (id int PRIMARY KEY, source int, target int, amount int)')
  await setUp.run(`INSERT INTO accounts SELECT n, ${BALANCE} FROM generate_series(0, ${ACCOUNTS - 1}) n`)
  setUp.close()
  const random = new SeededRandom(1)
  const committed: number[] = []
  let lastId = 0
  const load = new Load(cluster, clients, async (client) => {
    const [id, source, amount] = [++lastId, random.below(ACCOUNTS), 1 + random.below(50)]
    const target = (source + 1 + random.below(ACCOUNTS - 1)) % ACCOUNTS
    await client.run('BEGIN')
    // One order of locks rules out deadlocks.
    for (const account of [source, target].sort((a, b) => a - b)) {
      const balance = Number(
        await client.run(`SELECT balance FROM accounts WHERE id = ${account} FOR UPDATE`),
      )
      const changed = account === source ? balance - amount : balance + amount
      await client.run(`UPDATE accounts SET balance = ${changed} WHERE id = ${account}`)
    }
    await client.run(`INSERT INTO transfers VALUES (${id}, ${source}, ${target}, ${amount})`)
    assert.equal(await client.run('COMMIT'), 'COMMIT')
    committed.push(id)
  })
  try {
    await faults(load)
  } finally {
    await load.stop()
  }
  for (const node of cluster.nodes.running) {
    const client = await cluster.connect(node)
    assert.equal(await client.run('SELECT sum(balance) FROM accounts'), `${ACCOUNTS * BALANCE}`)
    const moved = (column: string): string =>
      `(SELECT coalesce(sum(amount), 0) FROM transfers WHERE ${column} = a.id)`
    const explained = `balance = ${BALANCE} - ${moved('source')} + ${moved('target')}`
    assert.equal(await client.run(`SELECT count(*) FROM accounts a WHERE ${explained}`), `${ACCOUNTS}`)
    const stored = new Set((await client.run('SELECT id FROM transfers')).split(';').map(Number))
    assert.deepEqual(
      committed.filter((id) => !stored.has(id)),
      [],
    )
    assert.equal(await client.run('SELECT count(*) FROM pg_locks'), '0')
  }
  return `${committed.length} transfers`
}

/** The results have no unique job column, so nothing but the row locks keeps a job from being done twice. */
export async function jobQueue(cluster: PostgresCluster, jobs: number): Promise<void> {
  const { nodes } = cluster
  const observer = await cluster.connect(must(nodes.others(await nodes.leader())[0], 'follower'))
  await observer.run('CREATE TABLE jobs (id int PRIMARY KEY, is_done boolean NOT NULL DEFAULT false)')
  await observer.run('CREATE TABLE results (id serial PRIMARY KEY, job int)')
  await observer.run(`INSERT INTO jobs SELECT generate_series(1, ${jobs})`)
  const load = new Load(cluster, 9, async (client) => {
    await client.run('BEGIN')
    const job = await client.run(
      'SELECT id FROM jobs WHERE NOT is_done ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED',
    )
    if (job !== 'SELECT 0') {
      await client.run(`INSERT INTO results (job) VALUES (${job})`)
      await client.run(`UPDATE jobs SET is_done = true WHERE id = ${job}`)
    }
    await client.run('COMMIT')
  })
  try {
    await load.killLeader()
    await until(
      'all jobs are done',
      async () => (await observer.run('SELECT bool_and(is_done) FROM jobs')) === 't',
    )
  } finally {
    await load.stop()
  }
  assert.equal(await observer.run('SELECT count(*), count(DISTINCT job) FROM results'), `${jobs},${jobs}`)
}

/** Only one node may be away at a time, so the two leases expire one after the other. */
export async function lostGateways(cluster: PostgresCluster): Promise<void> {
  const { nodes } = cluster
  const leader = await nodes.leader()
  const [gateway, remote] = nodes.others(leader) as [NodeProcess, NodeProcess]
  const [waiter, operator] = [await cluster.connect(leader), await cluster.connect(remote)]
  await operator.run('CREATE TABLE counters (id int PRIMARY KEY, n int)')
  await operator.run('INSERT INTO counters VALUES (1, 0)')
  const block = async (): Promise<{ blocker: Client; pid: string; waiting: Promise<string> }> => {
    const blocker = await cluster.connect(gateway)
    await blocker.run('BEGIN; UPDATE counters SET n = n + 100')
    const waiting = waiter.ask('UPDATE counters SET n = n + 1')
    const query = `SELECT b.pid, b.node, b.state FROM pg_stat_activity w
      JOIN pg_stat_activity b ON b.pid = ANY (pg_blocking_pids(w.pid))`
    const pid = await until('the blocker is found through a third node', async () => {
      const [found = '', ...rest] = (await operator.run(query)).split(',')
      return rest.join() === `${gateway.name},idle in transaction` && found
    })
    return { blocker, pid, waiting }
  }

  const terminated = await block()
  assert.equal(await operator.run(`SELECT pg_terminate_backend(${terminated.pid})`), 't')
  assert.equal(await terminated.waiting, 'UPDATE 1')

  const paused = await block()
  gateway.signal('SIGSTOP')
  const commit = paused.blocker.ask('COMMIT')
  assert.equal(await paused.waiting.finally(() => gateway.signal('SIGCONT')), 'UPDATE 1')
  assert.match(await commit, /^FATAL (57P01|08007)$/)
  await nodes.ready()

  const killed = await block()
  await gateway.kill()
  assert.equal(await killed.waiting, 'UPDATE 1')
  assert.equal(await operator.run('SELECT n, (SELECT count(*) FROM pg_locks) FROM counters'), '3,0')
}
