/** Tests that the command line prints and exports timestamps exactly, also past 2^53 microseconds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runCli } from '../../testing/processes/run-cli.ts'
import { openSharedCluster } from '../../testing/processes/shared-cluster.ts'
import { testDirectory } from '../../testing/test-directory.ts'

/** A double rounds some of these, and holds the digits but not the value of others. */
const TIMES = [
  '0001-01-01 00:00:00.000999',
  '1969-12-31 23:59:59.999999',
  '9999-12-31 23:59:59.001',
  '9999-12-31 23:59:59.999999',
]
const home = testDirectory()

test('timestamps are exact in tables, CSV and exports', async (t) => {
  const cluster = await openSharedCluster(1)
  t.after(() => cluster.close())
  const url = `http://127.0.0.1:${cluster.node(0).options.httpPort}`
  const run = (...args: string[]) => runCli(['-u', url, ...args], { cwd: home, env: { HOME: home } })
  await run(
    'sql',
    `CREATE TABLE t (at TIMESTAMP PRIMARY KEY); INSERT INTO t VALUES ('${TIMES.join("'), ('")}')`,
  )
  const select = 'SELECT at FROM t ORDER BY at'
  for (const args of [
    ['sql', select],
    ['sql', '--csv', select],
    ['export', '--query', select, '--format', 'csv', '-'],
  ]) {
    const { stdout, stderr } = await run(...args)
    assert.deepEqual(stdout.match(/\d{4}-[\d-]+ [\d:.]+/g), TIMES, `${args} ${stderr}`)
  }
})
