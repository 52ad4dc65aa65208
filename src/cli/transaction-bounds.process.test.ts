/** A node with the smallest memory budget, whose clients take all that transactions can hold (P11, P13). */
import assert from 'node:assert/strict'
import { limits } from '../protocol/limits.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { logInAsRoot, rawClient } from '../testing/postgres/port-fixture.ts'
import { answerText, type WireClient } from '../testing/postgres/wire-client.ts'
import { NO_REFUSALS, withCluster } from '../testing/processes/cluster.ts'
import { memoryBytes } from '../testing/processes/statistics.ts'
import { until } from '../testing/processes/wait.ts'

const MEMORY = 512 * 2 ** 20
const flags = { ...NO_REFUSALS, 'postgres-port': 0, memory: MEMORY }
const WAITERS = 300

async function ask(client: WireClient, text: string): Promise<string> {
  const answer = await client.query(text)
  return 'error' in answer ? `${answer.error.C} ${answer.error.M}` : answerText(answer)
}

test('P11, P13: a node refuses what exceeds its bounds, stays within --memory, and recovers', () =>
  withCluster({ size: 1, flags }, async (cluster) => {
    const node = cluster.node(0)
    const port = await until(
      'the port is logged',
      () => Number(/postgresPort\W+(\d+)/.exec(node.output)?.[1] ?? 0) || null,
    )
    const clients: WireClient[] = []
    const connect = async (): Promise<WireClient> => {
      const client = await logInAsRoot(rawClient(port))
      clients.push(client)
      return client
    }
    /** Opens transactions until one is refused. */
    const fill = async (statement: (at: number) => string, most = 30): Promise<string> => {
      for (let at = 0; at < most; at++) {
        const answer = await ask(await connect(), `BEGIN; ${statement(at)}`)
        if (!answer.startsWith('INSERT')) return answer
      }
      return 'nothing was refused'
    }
    const other = await logInAsRoot(rawClient(port))
    await ask(other, 'CREATE TABLE t (k text PRIMARY KEY, v text)')

    const waits: Promise<string>[] = []
    await ask(await connect(), "BEGIN; INSERT INTO t VALUES ('hot')")
    for (let at = 0; at < WAITERS; at++) {
      // A constant of this size would count toward the memory of each waiting statement (Q11).
      const upsert =
        "INSERT INTO t VALUES ('hot') ON CONFLICT (k) DO UPDATE SET v = repeat(excluded.k, 333334)"
      waits.push(ask(await connect(), `BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s; ${upsert}`))
    }
    const waiting = 'SELECT count(*) FROM pg_locks WHERE NOT granted'
    await until('all wait', async () => (await ask(other, waiting)) === `${WAITERS}`)
    const longKeys = (at: number): string =>
      `INSERT INTO t SELECT repeat('k', 3900) || '${at} ' || n FROM generate_series(1, 900) n`
    // O16: once the lock table is full, the locks are stored.
    assert.equal(await fill((at) => `SET lock_timeout = 100; ${longKeys(at)}`, 8), 'nothing was refused')
    const rowOf = (bytes: number) => (at: number) =>
      `INSERT INTO t VALUES ('${bytes} ${at}', repeat('x', ${bytes}))`
    // L1: the larger rows spill, and only the smaller ones stay in memory.
    assert.equal(await fill(rowOf(15_000_000)), 'nothing was refused')
    assert.match(
      await fill(rowOf(limits.sqlWriteSetBytes - 1_000_000)),
      /^53200 .*limit sqlTransactionsBytes/,
    )

    const sorted = "SELECT repeat('x', 100000) || n AS v FROM generate_series(1, 200) n ORDER BY v OFFSET 1"
    assert.equal(await ask(other, `SELECT count(*) FROM (${sorted}) s`), '199')
    assert.equal(await ask(other, "INSERT INTO t VALUES ('alone')"), 'INSERT 0 1')
    assert.equal(await ask(clients[WAITERS + 1] as WireClient, 'ROLLBACK'), 'ROLLBACK')

    for (const client of clients.toReversed()) client.close()
    await Promise.all(waits)
    await until('all locks are free', async () => (await ask(other, 'SELECT count(*) FROM pg_locks')) === '0')
    // An empty table would take a load instead.
    await ask(other, 'INSERT INTO t SELECT -generate_series(1, 2000)')
    const largest = `INSERT INTO t SELECT n, repeat('x', 700) FROM generate_series(1, ${limits.sqlCommitRows}) n`
    assert.equal(await ask(other, `BEGIN; ${largest}`), `INSERT 0 ${limits.sqlCommitRows}`)
    assert.equal(await ask(other, 'COMMIT'), 'COMMIT')
    const peak = memoryBytes(node.pid, 'VmHWM')
    assert.ok(peak <= MEMORY, `${peak / 2 ** 20} MiB`)
  }))
