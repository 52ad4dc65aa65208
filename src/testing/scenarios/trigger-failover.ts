/**
 * Trigger failover scenario (F3, F6): leaders are killed with SIGKILL while the current and the released client fire an
 * audit trigger and call a writing function. The trigger is created under load, and then replaced again and again.
 */
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'
import * as current from '../../client/web.ts'
import { NO_REFUSALS, type TestCluster, withCluster } from '../processes/cluster.ts'
import { pace, throttled } from '../processes/throttle.ts'
import { until } from '../processes/wait.ts'
import { RELEASE_16, releasedEntry } from '../released/released-build.ts'

type Client = Awaited<ReturnType<typeof current.connect>>

const READ_ONLY = '25006'
const CODE = `
  CREATE OR REPLACE FUNCTION note(w int, n int) RETURNS int LANGUAGE plpgsql AS $$
    BEGIN INSERT INTO calls (writer, round) VALUES (w, n); RETURN n; END $$;
  CREATE OR REPLACE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN INSERT INTO audit (writer, round) VALUES (NEW.writer, NEW.round); RETURN NULL; END $$`
const TRIGGER = `BEGIN; ${CODE}; DROP TRIGGER IF EXISTS audit ON counters;
  CREATE TRIGGER audit AFTER INSERT OR UPDATE ON counters FOR EACH ROW EXECUTE FUNCTION audit(); COMMIT`

interface TriggerFailoverOptions {
  readonly kills: number
  /** The least number of rounds of each writer before, between and after the kills. */
  readonly rounds: number
  /** With shards, the tables are USER tables. */
  readonly shards: number
}

/** In each round it changes its own counter, and calls the function. No request may fail. */
class Writer {
  rounds = 0
  readonly #id: number
  readonly #client: Client
  readonly #isReleased: boolean

  constructor(id: number, client: Client, isReleased: boolean) {
    this.#id = id
    this.#client = client
    this.#isReleased = isReleased
  }

  async round(): Promise<void> {
    const client = this.#client
    const round = this.rounds + 1
    const changed = await client.query(`INSERT INTO counters VALUES (${this.#id}, 1)
      ON CONFLICT (writer) DO UPDATE SET round = counters.round + 1 RETURNING round`)
    assert.deepEqual([...changed], [{ round }])
    let call = `SELECT note(${this.#id}, ${round})`
    if (this.#isReleased) {
      // It would repeat a lone query without a key, but gives one to a transaction.
      await assert.rejects(
        client.query(call),
        (error: current.KvorumError) => error.details?.sqlstate === READ_ONLY,
      )
      call = `BEGIN; ${call}; COMMIT`
    }
    assert.deepEqual([...(await client.query(call))], [{ note: round }])
    this.rounds = round
  }

  /** The table must have each round once, from `latestFirst` or an earlier one on. */
  async verify(table: string, latestFirst: number): Promise<void> {
    const rows = await this.#client.query<{ round: number }>(
      `SELECT round FROM ${table} WHERE writer = ${this.#id} ORDER BY 1`,
    )
    const first = Math.min(rows[0]?.round ?? latestFirst, latestFirst)
    const expected = Array.from({ length: this.rounds - first + 1 }, (_none, at) => ({ round: first + at }))
    assert.deepEqual([...rows], expected, `${table} of writer ${this.#id}`)
  }
}

export async function triggerFailover({ kills, rounds, shards }: TriggerFailoverOptions): Promise<object> {
  const entry = await releasedEntry(RELEASE_16)
  const released: typeof current | null =
    entry && (await import(new URL('../../client/web.js', pathToFileURL(entry)).href))
  return withCluster({ flags: { ...NO_REFUSALS, ...(shards > 0 && { shards }) } }, async (cluster) => {
    const admin = await connectAt(current, cluster, 0)
    const create = `CREATE ${shards > 0 ? 'USER' : 'SHARED'} TABLE`
    const log = '(id bigint PRIMARY KEY DEFAULT snowflake_id(), writer int, round int)'
    await admin.query(
      `${create} counters (writer int PRIMARY KEY, round int); ${create} audit ${log}; ${create} calls ${log}; ${CODE}`,
    )
    const writers: Writer[] = []
    for (const library of released === null ? [current] : [current, released])
      for (const node of cluster.nodes.keys())
        writers.push(
          new Writer(writers.length, await connectAt(library, cluster, node), library === released),
        )
    let failure: unknown = null
    let isOver = false
    const repeat = async (step: () => Promise<unknown>): Promise<void> => {
      while (!isOver && failure === null)
        await step().then(pace, (error) => {
          failure ??= error
        })
    }
    const progress = async (more = rounds): Promise<void> => {
      const goals = writers.map((writer) => [writer, writer.rounds + more] as const)
      await until(
        'more rounds',
        () => isOver || failure !== null || goals.every(([writer, goal]) => writer.rounds >= goal),
      )
      assert.ifError(failure)
    }
    const loops = writers.map((writer) => repeat(() => writer.round()))
    let audited: (readonly [Writer, number])[]
    let replacements = 0
    try {
      await progress()
      await admin.query(TRIGGER)
      // The round that is in progress may have changed its counter already.
      audited = writers.map((writer) => [writer, writer.rounds + 2])
      // M8: each replacement ends a shard's open transactions, so the writers need time between two.
      loops.push(repeat(() => progress(1).then(() => admin.query(TRIGGER).then(() => replacements++))))
      for (let kill = 0; kill < kills; kill++) {
        await progress()
        await killLeader(cluster, (kill + 1) % (shards + 1))
      }
      await progress()
    } finally {
      isOver = true
    }
    await Promise.all(loops)
    assert.ifError(failure)
    for (const [writer, first] of audited)
      await Promise.all([writer.verify('audit', first), writer.verify('calls', 1)])
    return { kills, replacements, rounds: writers.map((writer) => writer.rounds) }
  })
}

/** The client tries this node first. */
function connectAt({ connect }: typeof current, { nodes }: TestCluster, first: number): Promise<Client> {
  const addresses = [...nodes.slice(first), ...nodes.slice(0, first)].map(
    ({ options }) => `127.0.0.1:${options.httpPort}`,
  )
  return connect(addresses, { dialect: 'postgres', timeoutMs: 100_000 })
}

async function killLeader(cluster: TestCluster, group: number): Promise<void> {
  const leader = await until(`a leader of group ${group}`, async () => {
    const { groups } = await cluster.node(0).status()
    return cluster.nodes.find(({ name }) => name === groups[group]?.leader) ?? null
  })
  await leader.kill()
  await cluster.leader()
  await throttled(() => leader.restart())
}
