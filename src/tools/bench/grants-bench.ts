/**
 * Benchmark of grants and row security (`npm run bench -- --grants`): pgbench runs prepared point statements on one
 * node, as root and as a role. Policies do not bind root.
 */

import { ask, type PortTarget, withKvorum } from '../../testing/load/port-targets.ts'
import { medians } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { runPgbench } from './pgbench.ts'

const CLIENTS = 16
/** The JIT compiler needs several seconds of each workload. */
const WARM_UP_ROUNDS = 1
const ROWS = 4_000
const SESSION = { PGPASSWORD: 'tea-for-two', PGOPTIONS: '-c app.tenant=1' }

const SETUP = [
  `CREATE ROLE app LOGIN PASSWORD '${SESSION.PGPASSWORD}'`,
  ...['granted', 'secured'].flatMap((table) => [
    `CREATE TABLE ${table} (id int PRIMARY KEY, n int NOT NULL, tenant int NOT NULL)`,
    `INSERT INTO ${table} SELECT id, 0, 1 FROM generate_series(1, ${ROWS}) id`,
  ]),
  'CREATE TABLE events (id bigserial PRIMARY KEY, n int)',
  'GRANT CONNECT ON DATABASE kvorum TO app',
  'GRANT ALL ON granted, secured, events TO app',
  'ALTER TABLE secured ENABLE ROW LEVEL SECURITY',
  "CREATE POLICY own ON secured USING (tenant = current_setting('app.tenant')::int)",
]

/** Each statement, and how often each client runs it in a run. pgbench's time limit would include the logins. */
const WORKLOADS = {
  SELECT: ['SELECT n FROM granted WHERE id = :id', 1_750],
  INSERT: ['INSERT INTO events (n) VALUES (:id)', 1_000],
  UPDATE: ['UPDATE granted SET n = n + 1 WHERE id = :id', 1_000],
  'SELECT under a policy': ['SELECT n FROM secured WHERE id = :id', 1_500],
  'UPDATE under a policy': ['UPDATE secured SET n = n + 1 WHERE id = :id', 1_000],
} as const

export function grantsBench(rounds: number, print: Print): Promise<object[]> {
  return withKvorum(1, async (node) => {
    await ask(node, ...SETUP)
    const results = []
    for (const [workload, [statement, count]] of Object.entries(WORKLOADS))
      results.push({ workload, ...(await compare(node, statement, count, rounds)) })
    const rows = results.map(({ workload, root, role, ratio }) => [
      workload,
      withCommas(root),
      withCommas(role),
      ratio.toFixed(2),
    ])
    printTable(['Statement', 'Root, per second', 'Role, per second', 'Role ÷ root'], rows, print)
    return results
  })
}

async function compare(node: PortTarget, statement: string, count: number, rounds: number) {
  const args = ['-M', 'prepared', '-c', `${CLIENTS}`, '-t', `${count}`]
  const script = `\\set id random(1, ${ROWS})\n${statement};\n`
  const rate = async (user: string) =>
    (await runPgbench({ ...node, user, environment: SESSION }, args, script)).perSecond
  const samples = []
  for (let round = 0; round < WARM_UP_ROUNDS + rounds; round++) {
    // The rate drifts as the memtable fills, which must favor neither account.
    const [before, first, second, after] = [
      await rate('root'),
      await rate('app'),
      await rate('app'),
      await rate('root'),
    ]
    const [root, role] = [(before + after) / 2, (first + second) / 2]
    samples.push({ root, role, ratio: role / root })
  }
  return medians(samples.slice(WARM_UP_ROUNDS))
}
