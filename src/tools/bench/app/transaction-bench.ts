/**
 * Transaction benchmark (`npm run bench -- --app --queries transaction`): an ORM's ordinary transaction, unprepared and
 * one statement at a time, on PostgreSQL with a synchronous standby and on the leader of three nodes, interleaved.
 * With a distance between the servers, it goes through a follower instead.
 */

import assert from 'node:assert/strict'
import { ask, type PortTarget, withKvorum } from '../../../testing/load/port-targets.ts'
import { withSynchronousStandby } from '../../../testing/postgres/postgres-server.ts'
import { interleave } from '../interleave.ts'
import { entryOf } from '../interleaved-bench.ts'
import { type Print, printTable, withCommas } from '../markdown-table.ts'
import { type PgbenchReport, runPgbench } from '../pgbench.ts'

export interface TransactionBenchOptions {
  readonly rounds: number
  readonly seconds: number
  /** Another built checkout to compare with. */
  readonly other: string | undefined
  /** The round trip between the nodes, and to the standby. The default is that of loopback. */
  readonly rttMs?: number
}

const CLIENTS = [1, 16]
/** The transactions before the measurement, for each second of a run. V8 optimizes their code meanwhile. */
const WARM_UP = 4_000
const DISTANT_WARM_UP_CLIENTS = 96
const [USERS, ISSUES] = [1_000, 10_000]

const TRANSACTION_SCHEMA: readonly string[] = [
  'CREATE TABLE users (id serial PRIMARY KEY, email varchar(254) NOT NULL UNIQUE, name text NOT NULL)',
  `CREATE TABLE issues (id bigserial PRIMARY KEY, author_id int NOT NULL REFERENCES users, state text NOT NULL,
    title text NOT NULL, comment_count int NOT NULL DEFAULT 0, created_at timestamptz NOT NULL DEFAULT now())`,
  `CREATE TABLE comments (id bigserial PRIMARY KEY, issue_id bigint NOT NULL REFERENCES issues ON DELETE CASCADE,
    author_id int NOT NULL REFERENCES users, body text NOT NULL, created_at timestamptz NOT NULL DEFAULT now())`,
  'CREATE INDEX ON issues (author_id)',
  'CREATE INDEX ON issues (state, created_at)',
  'CREATE INDEX ON comments (issue_id, created_at)',
  'CREATE INDEX ON comments (author_id)',
  `INSERT INTO users (email, name) SELECT g || '@example.com', 'User ' || g FROM generate_series(1, ${USERS}) g`,
  ...Array<string>(ISSUES / USERS).fill(`INSERT INTO issues (author_id, state, title)
    SELECT g, 'open', 'Issue ' || md5(g::text) FROM generate_series(1, ${USERS}) g`),
  'ANALYZE',
]

const TRANSACTION_SCRIPT = `\\set issue random(1, ${ISSUES})
\\set author random(1, ${USERS})
BEGIN;
INSERT INTO comments (issue_id, author_id, body) VALUES (:issue, :author, 'Looks good to me') RETURNING id;
UPDATE issues SET comment_count = comment_count + 1 WHERE id = :issue;
COMMIT;`

export function transactionBench(options: TransactionBenchOptions, print: Print): Promise<object[]> {
  const { other, rttMs = 0 } = options
  const link = rttMs === 0 ? undefined : { delayMs: rttMs / 2, isPrecise: true }
  const withNodes = (entry: string | undefined, use: (target: PortTarget) => Promise<object[]>) =>
    withKvorum(3, use, {}, entry, link)
  const withPeer = (peer: PortTarget): Promise<object[]> =>
    withNodes(undefined, (three) => {
      if (other === undefined) return compare([peer, three], options, print)
      return withNodes(entryOf(other), (target) =>
        compare([peer, three, { ...target, name: other }], options, print),
      )
    })
  return withSynchronousStandby(
    ({ port }, cpuUs) =>
      withPeer({ name: 'PostgreSQL with standby', port, user: 'postgres', cpuUs, peakBytes: null }),
    link?.delayMs,
  )
}

async function compare(
  targets: readonly PortTarget[],
  { rounds, seconds, rttMs = 0 }: TransactionBenchOptions,
  print: Print,
): Promise<object[]> {
  const committed = new Map<PortTarget, number>()
  const run = async (target: PortTarget, clients: number, ...length: string[]): Promise<PgbenchReport> => {
    const port = (await (rttMs === 0 ? target.leaderPort : target.followerPort)?.()) ?? target.port
    const report = await runPgbench(
      { ...target, port },
      ['-M', 'extended', '-c', `${clients}`, ...length],
      TRANSACTION_SCRIPT,
    )
    assert.equal(report.failed, 0, `${target.name}: failed transactions`)
    committed.set(target, (committed.get(target) ?? 0) + report.committed)
    return report
  }
  const most = rttMs === 0 ? Math.max(...CLIENTS) : DISTANT_WARM_UP_CLIENTS
  for (const target of targets) {
    await ask(target, ...TRANSACTION_SCHEMA)
    await run(target, most, '-t', `${Math.ceil((WARM_UP * seconds) / most)}`)
  }
  const results = []
  for (const clients of CLIENTS) {
    const measured = await interleave(rounds, targets, (target) => run(target, clients, '-T', `${seconds}`))
    const peerRate = measured[0]?.[1].perSecond ?? 1
    for (const [{ name }, { perSecond, serverCpuUs }] of measured)
      results.push({ name, rttMs, clients, perSecond, ratio: perSecond / peerRate, serverCpuUs })
  }
  for (const target of targets)
    for (const query of ['SELECT count(*) FROM comments', 'SELECT sum(comment_count) FROM issues'])
      assert.equal(Number(await ask(target, query)), committed.get(target), `${target.name}: ${query}`)
  printTable(
    ['Server', 'Clients', 'Transactions/s', 'Ratio to PostgreSQL', 'Server CPU (µs/transaction)'],
    results.map(({ name, clients, perSecond, ratio, serverCpuUs }) => [
      name,
      `${clients}`,
      withCommas(perSecond),
      ratio.toFixed(2),
      withCommas(serverCpuUs),
    ]),
    print,
  )
  return results
}
