/** R7: the values that cluster version 19 corrects keep their old results until the upgrade, and in old definitions. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

function beforeUpgrade(): { run: (text: string) => Promise<string>; upgrade: () => void } {
  const node = new SqlNode({ engineLevel: RELEASE_19_LEVEL - 1 }).withBackfill()
  const session = new LocalSession(node)
  return {
    run: async (text) => answerText(await session.query(text)),
    upgrade: () => node.executor.engine.raiseLevel(RELEASE_19_LEVEL),
  }
}

test('R7: an earlier default of clock_timestamp() gives each row its own time after the upgrade', async () => {
  const { run, upgrade } = beforeUpgrade()
  await run('CREATE TABLE t (n int, at timestamptz DEFAULT clock_timestamp())')
  const times = 'INSERT INTO t VALUES (1), (2), (3)'
  await run(times)
  assert.equal(await run('SELECT count(DISTINCT at) FROM t'), '1')
  upgrade()
  await run('TRUNCATE t')
  await run(times)
  assert.equal(await run('SELECT count(DISTINCT at) FROM t'), '3')
})

test('R7: an equal key of another form cascades only after the upgrade', async () => {
  const { run, upgrade } = beforeUpgrade()
  await run(
    'CREATE TABLE p (k numeric PRIMARY KEY); CREATE TABLE c (k numeric REFERENCES p ON UPDATE CASCADE)',
  )
  await run('INSERT INTO p VALUES (1); INSERT INTO c VALUES (1); UPDATE p SET k = 1.0')
  assert.equal(await run('TABLE c'), '1')
  upgrade()
  await run('UPDATE p SET k = 1.00')
  assert.equal(await run('TABLE c'), '1.00')
})

test('R7: an earlier definition keeps the groups of RE2, and an unaffected index still serves', async () => {
  const { run, upgrade } = beforeUpgrade()
  const [scheme, host] = ["substring(url FROM '^(http|https).*')", "substring(url FROM '//(.*)$')"]
  await run(`CREATE TABLE t (url text, scheme text GENERATED ALWAYS AS (${scheme}) STORED)`)
  await run("INSERT INTO t SELECT 'ftp://' || i FROM generate_series(1, 300) i")
  await run(`CREATE INDEX by_scheme ON t ((${scheme})); CREATE INDEX by_host ON t ((${host}))`)
  upgrade()
  assert.equal(await run("INSERT INTO t VALUES ('https://x') RETURNING scheme"), 'http')
  assert.equal(await run(`SELECT ${scheme} FROM t WHERE ${scheme} = 'https'`), 'https')
  assert.match(await run(`EXPLAIN SELECT * FROM t WHERE ${host} = 'x'`), /by_host/)
})
