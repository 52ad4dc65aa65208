/**
 * Expensive writes scenario (Q21): eight connections of one tenant send a slow UPDATE to the leader at once, while
 * another tenant keeps writing single rows there.
 */
import assert from 'node:assert/strict'
import { withPostgresCluster } from './transactions.ts'

const CONNECTIONS = 8
const CHECKED_ROWS = 500
const SLOW = "length(replace(repeat(s, 200), 'a', 'bb'))"

export interface TenantWait {
  /** The time of one such UPDATE on an idle cluster. */
  readonly aloneMs: number
  readonly allMs: number
  /** The other tenant's writes during that time, and the longest of them. */
  readonly writes: number
  readonly longestWaitMs: number
  /** The sum of its waits that took more than half of `aloneMs`. */
  readonly stalledMs: number
}

/** `sliced` has the slow expression in SET. `applied` has it in a check, which every replica must evaluate. */
export function expensiveWrites(rows: number): Promise<{ sliced: TenantWait; applied: TenantWait }> {
  return withPostgresCluster(async (cluster) => {
    const leader = await cluster.nodes.leader()
    const root = await cluster.connect(leader)
    for (const name of ['busy', 'quiet']) {
      await root.run(`CREATE ROLE ${name} LOGIN PASSWORD '${name}'`)
      await root.run(`GRANT CONNECT ON DATABASE kvorum TO ${name}; GRANT ALL ON SCHEMA public TO ${name}`)
    }
    const [quiet, first] = [await cluster.connect(leader, 'quiet'), await cluster.connect(leader, 'busy')]
    const busy = [first]
    while (busy.length < CONNECTIONS) busy.push(await cluster.connect(leader, 'busy'))
    await quiet.run('CREATE TABLE counter (id int PRIMARY KEY, n int); INSERT INTO counter VALUES (1, 0)')

    const measure = async (update: (connection: number) => string): Promise<TenantWait> => {
      const aloneMs = await timeOf(first.run(update(0)))
      let allMs = 0
      const all = timeOf(Promise.all(busy.map((client, at) => client.run(update(at))))).then(
        (ms) => (allMs = ms),
      )
      const waits: number[] = []
      const writeAgain = async (): Promise<void> => {
        while (allMs === 0) waits.push(await timeOf(quiet.run('UPDATE counter SET n = n + 1 WHERE id = 1')))
      }
      await Promise.all([all, writeAgain()])
      const stalledMs = waits.reduce((sum, ms) => sum + (ms > aloneMs / 2 ? ms : 0), 0)
      return { aloneMs, allMs, writes: waits.length, longestWaitMs: Math.max(...waits), stalledMs }
    }
    const fill = `SELECT id, repeat('a', 50), 0 FROM generate_series(1, ${rows}) id`
    await first.run(`CREATE TABLE t (id int PRIMARY KEY, s text, n int); INSERT INTO t ${fill}`)
    const sliced = await measure(() => `UPDATE t SET n = n + ${SLOW}`)
    assert.equal(await first.run('SELECT DISTINCT n FROM t'), `${(CONNECTIONS + 1) * 20_000}`)

    for (const at of busy.keys()) {
      await first.run(`CREATE TABLE t${at} (id int PRIMARY KEY, s text, n int CHECK (n = 0 OR ${SLOW} > 0))`)
      await first.run(`INSERT INTO t${at} ${fill} LIMIT ${CHECKED_ROWS}`)
    }
    const applied = await measure((at) => `UPDATE t${at} SET n = n + 1`)
    return { sliced, applied }
  })
}

async function timeOf(work: Promise<unknown>): Promise<number> {
  const beganMs = performance.now()
  await work
  return Math.ceil(performance.now() - beganMs)
}
