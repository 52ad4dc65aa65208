/**
 * Benchmark of grants and row security (`npm run bench -- --grants`): pgbench runs prepared point statements on one
 * node, as root and as a role. Policies do not bind root.
 */

import { must } from '../../lib/assert.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { runPgbench } from './pgbench.ts'
import type { PgbenchOptions } from './pgbench-bench.ts'
import { ask, type PortTarget, withKvorum } from './port-targets.ts'

const CLIENTS = 16
/** The JIT compiler needs several seconds of each workload. */
const WARM_UP_ROUNDS = 3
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

const WORKLOADS = {
  SELECT: 'SELECT n FROM granted WHERE id = :id',
  INSERT: 'INSERT INTO events (n) VALUES (:id)',
  UPDATE: 'UPDATE granted SET n = n + 1 WHERE id = :id',
  'SELECT under a policy': 'SELECT n FROM secured WHERE id = :id',
  'UPDATE under a policy': 'UPDATE secured SET n = n + 1 WHERE id = :id',
}

export function grantsBench(options: PgbenchOptions, print: Print): Promise<object[]> {
  return withKvorum(1, async (node) => {
    await ask(node, ...SETUP)
    const results = []
    for (const [workload, statement] of Object.entries(WORKLOADS))
      results.push({ workload, ...(await compare(node, statement, options)) })
    const rows = results.map(({ workload, root, role }) => [
      workload,
      ...[root, role].map(({ perSecond }) => withCommas(perSecond)),
      (role.perSecond / root.perSecond).toFixed(2),
      ...[root, role].map(({ serverCpuUs }) => `${serverCpuUs}`),
    ])
    printTable(
      ['Statement', 'Root', 'Role', 'Role ÷ root', 'CPU of root, µs', 'CPU of role, µs'],
      rows,
      print,
    )
    return results
  })
}

async function compare(node: PortTarget, statement: string, { rounds, seconds }: PgbenchOptions) {
  const args = ['-M', 'prepared', '-c', `${CLIENTS}`, '-T', `${seconds}`]
  const script = `\\set id random(1, ${ROWS})\n${statement}`
  const measure = (user: string) => runPgbench({ ...node, user, environment: SESSION }, args, script)
  await interleave(Math.min(rounds, WARM_UP_ROUNDS), ['root', 'app'], measure)
  const [root, role] = await interleave(rounds, ['root', 'app'], measure)
  return { root: must(root, 'result of root')[1], role: must(role, 'result of the role')[1] }
}
