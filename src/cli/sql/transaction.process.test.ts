/** Tests of the transactions that `kvorum sql` keeps open between the statements of a script. */

import assert from 'node:assert/strict'
import { after, before, beforeEach, test } from 'node:test'
import { type FrontendFixture, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { type CliResult, runCli } from '../../testing/processes/run-cli.ts'
import { testDirectory } from '../../testing/test-directory.ts'

const home = testDirectory()
const OPTIONS = { cwd: home, env: { HOME: home } }
let fixture: FrontendFixture
let args: string[]

before(async () => {
  fixture = await openFixture()
  args = ['sql', '-u', `http://127.0.0.1:${fixture.frontends.httpPort}`, '--csv']
})
after(() => fixture.close())
beforeEach(() =>
  fixture.sql('DROP TABLE IF EXISTS t; CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)'),
)

function script(input: string): Promise<CliResult> {
  return runCli(args, { ...OPTIONS, input })
}

test('P19: a script may use savepoints', async () => {
  const { status, stdout, stderr } = await script(
    'BEGIN; INSERT INTO t VALUES (2);\nSAVEPOINT a; DELETE FROM t; ROLLBACK TO a;\nCOMMIT;\nSELECT id FROM t;',
  )
  assert.deepEqual([status, stdout, stderr], [0, 'id\n1\n2\n', ''])
})

test('a script that ends in a transaction rolls it back, and fails', async () => {
  const { status, stderr } = await script('BEGIN;\nDELETE FROM t;\nSAVEPOINT a;\n')
  assert.deepEqual([status, stderr], [1, 'The open transaction was rolled back.\n'])
  assert.equal((await script('SELECT id FROM t FOR UPDATE NOWAIT')).stdout, 'id\n1\n')
})

test('F3: a query may call a function that writes, and its error names the line', async () => {
  const input = `CREATE FUNCTION f() RETURNS int AS 'BEGIN INSERT INTO t VALUES (2); RETURN 7; END' LANGUAGE plpgsql;
    SELECT f();\nSELECT f();`
  const { stdout, stderr } = await runCli([...args, '--dialect', 'postgres'], { ...OPTIONS, input })
  assert.equal(stdout, 'f\n7\n')
  assert.match(stderr, /CONTEXT: PL\/pgSQL function f\(\) line 1/)
})
