/** Tests that a query which continues after other statements keeps the settings and the role of its start. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { must } from '../../lib/assert.ts'
import { LocalSession, RecordedOutput } from '../../testing/postgres/local-session.ts'

/** A query computes a batch of rows at a time, so there must be several batches. */
const OWN_ROWS = 1_100
const SCHEMA = `
  CREATE ROLE app; CREATE ROLE other; CREATE SCHEMA a; CREATE SCHEMA b;
  CREATE TABLE item (id int PRIMARY KEY, tenant int, setting text DEFAULT 'app.tenant');
  INSERT INTO item SELECT g, 7 + g % 2 FROM generate_series(1, ${2 * OWN_ROWS}) g;
  CREATE FUNCTION is_mine(t int) RETURNS boolean STABLE LANGUAGE plpgsql
    AS $$ BEGIN RETURN t = current_setting('app.tenant')::int; END $$;
  ALTER TABLE item ENABLE ROW LEVEL SECURITY;
  CREATE POLICY own ON item USING (is_mine(tenant));
  CREATE TABLE a.label AS SELECT 'a' AS name; CREATE TABLE b.label AS SELECT 'b' AS name;
  GRANT CONNECT ON DATABASE kvorum TO app, other;
  GRANT USAGE ON SCHEMA a, b, public TO app; GRANT SELECT ON item, a.label, b.label TO app;
  CREATE FUNCTION seen(int) RETURNS text STABLE LANGUAGE plpgsql AS $$ BEGIN
    RETURN concat_ws(' ', current_user, current_setting('role'), (SELECT name FROM label), to_timestamp(0));
  END $$`
const START = "SET ROLE app; SET app.tenant = 7; SET search_path = a, public; SET timezone = 'UTC'"
const CHANGE = "SET ROLE other; SET app.tenant = 8; SET search_path = b, public; SET timezone = 'Asia/Tokyo'"
const QUERY = 'SELECT id, current_setting(setting), seen(id) FROM item'
const ROWS = Array.from({ length: OWN_ROWS }, (_, at) => `${2 * at + 2},7,app app a 1970-01-01 00:00:00+00`)

async function start() {
  const session = new LocalSession()
  const run = async (text: string): Promise<string[]> => {
    const answer = await session.query(text)
    assert.ok('rows' in answer, JSON.stringify(answer))
    return answer.rows.map((row) => row.join())
  }
  await run(SCHEMA)
  return { session, run }
}

class PortalOutput extends RecordedOutput {
  readonly maySuspend = true

  get isSuspended(): boolean {
    return this.isFull
  }
}

test('a cursor keeps its settings, and leaves those of the session alone', async () => {
  const { run } = await start()
  const declarations = [
    `${START}; DECLARE c CURSOR WITH HOLD FOR ${QUERY}`,
    `BEGIN; ${START.replaceAll('SET', 'SET LOCAL')}; DECLARE c CURSOR WITH HOLD FOR ${QUERY}; COMMIT`,
    `BEGIN; ${START}; DECLARE c CURSOR FOR ${QUERY}`,
  ]
  for (const declaration of declarations) {
    await run(declaration)
    const rows = await run('FETCH 1 FROM c')
    await run(CHANGE)
    assert.deepEqual([...rows, ...(await run('FETCH ALL FROM c'))], ROWS, declaration)
    assert.deepEqual(
      await run(
        "CLOSE c; SELECT current_user, current_setting('app.tenant'), current_setting('search_path')",
      ),
      ['other,8,b, public'],
    )
  }
})

test('a cursor over pg_settings shows the settings of its start', async () => {
  const { run } = await start()
  await run("DECLARE c CURSOR WITH HOLD FOR SELECT setting FROM pg_settings WHERE name = 'TimeZone'")
  assert.deepEqual(await run(`${CHANGE}; FETCH ALL FROM c`), ['UTC'])
})

test('FETCH prints in the current time zone, and set_config() in a cursor changes the session', async () => {
  const { run } = await start()
  await run("BEGIN; DECLARE c CURSOR FOR SELECT to_timestamp(0), set_config('app.n', '1', false)")
  assert.deepEqual(await run("SET timezone = 'Asia/Tokyo'; FETCH 1 FROM c"), ['1970-01-01 09:00:00+09,1'])
  assert.deepEqual(await run('SHOW app.n'), ['1'])
})

test('set_config() in a cursor WITH HOLD does not undo a SET that follows its transaction', async () => {
  const { run } = await start()
  const query = "SELECT set_config('app.tenant', '7', false), set_config('role', 'none', false) FROM item"
  await run(`DECLARE c CURSOR WITH HOLD FOR ${query}`)
  await run(CHANGE)
  assert.equal((await run('FETCH ALL FROM c')).length, 2 * OWN_ROWS)
  assert.deepEqual(await run("SELECT current_user, current_setting('app.tenant')"), ['other,8'])
})

test('set_config() in a cursor does not undo a later SET', async () => {
  const { run } = await start()
  const again = "set_config('app.tenant', current_setting('app.tenant'), false)"
  await run(`CREATE VIEW through AS SELECT ${again} FROM generate_series(1, ${OWN_ROWS});
    CREATE TABLE guarded AS SELECT id FROM item; ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
    CREATE POLICY again ON guarded USING (${again} <> id::text);
    CREATE FUNCTION inside(int) RETURNS text STABLE LANGUAGE sql SET app.tenant = 7 AS $$ SELECT ${again} $$;
    GRANT SELECT ON through, guarded TO app`)
  const queries = [
    `SELECT ${again}, set_config('role', current_user, true) FROM item`,
    `SELECT set_config('app.tenant', (7 + g % 2)::text, false) FROM generate_series(0, ${OWN_ROWS}) g`,
    'SELECT * FROM through',
    'SELECT * FROM guarded',
    'SELECT inside(id) FROM item',
  ]
  for (const query of queries)
    for (const hold of ['WITHOUT HOLD', 'WITH HOLD']) {
      await run(`BEGIN; ${START}; DECLARE c CURSOR ${hold} FOR ${query}; FETCH 1 FROM c`)
      await run(`${CHANGE}; FETCH ALL FROM c`)
      const state = await run("SELECT current_user, current_setting('app.tenant')")
      assert.deepEqual(state, ['other,8'], `${hold} FOR ${query}`)
      await run('ROLLBACK')
    }
})

test('a suspended portal keeps its settings', async () => {
  const { session, run } = await start()
  const connection = await session.connection()
  await run(`BEGIN; ${START}`)
  assert.equal(await new Promise((resolve) => connection.prepare('q', QUERY, [], resolve)), null)
  const output = new PortalOutput(connection)
  output.limit = 1
  const statement = must(connection.statement('q'), 'statement')
  const portal = connection.execute([{ statement, values: [] }], false, output)
  while (!output.isSuspended) await nextIteration()
  await run(CHANGE)
  output.limit = Number.POSITIVE_INFINITY
  portal.resume()
  assert.equal(await output.ended, null)
  assert.deepEqual(output.rows.map(String), ROWS)
})
