/** What a role that may only write a view can learn of its table (F35), where Kvorum is stricter than PostgreSQL. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RoleNode } from '../../testing/queries/role-node.ts'

function withView(): Promise<RoleNode> {
  return new RoleNode().run(
    'root',
    "CREATE ROLE ann LOGIN PASSWORD 'a long enough password'",
    `GRANT CONNECT ON DATABASE kvorum TO ann;
    CREATE TABLE doc (id int PRIMARY KEY, tenant text DEFAULT 'ann', title text NOT NULL CHECK (title <> ''),
      pin text DEFAULT 'secret', UNIQUE (title, pin));
    INSERT INTO doc VALUES (1, 'ann', '1'), (2, 'bob', 'secret'), (3, 'ann', '3');
    CREATE VIEW own AS SELECT id, title FROM doc WHERE tenant = 'ann' WITH CHECK OPTION;
    GRANT ALL ON own TO ann`,
  )
}

test('F35: an upsert reaches a hidden row only for a role that can read the table', async () => {
  const roles = await withView()
  await roles.run('root', 'ALTER VIEW own RESET (check_option)')
  const upsert = (id: number): string =>
    `INSERT INTO own VALUES (${id}, 'x') ON CONFLICT (id) DO UPDATE SET id = own.id WHERE own.title > '' RETURNING title`
  assert.equal(await roles.ask('ann', upsert(1)), '1')
  assert.match(await roles.ask('ann', upsert(2)), /^ERROR 42501/)
  await roles.run('root', 'GRANT SELECT ON doc TO ann')
  assert.equal(await roles.ask('ann', upsert(2)), 'secret')
})

test('F35: no error shows a column that the view leaves out', async () => {
  const roles = await withView()
  for (const [title, expected] of [
    ["''", '23514'],
    ['NULL', '23502'],
    ["'3'", '23505'],
  ]) {
    const text = `CREATE FUNCTION pg_temp.e${expected}() RETURNS text LANGUAGE plpgsql AS $$ DECLARE detail text; BEGIN
      UPDATE own SET title = ${title} WHERE id = 1;
      EXCEPTION WHEN OTHERS THEN GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
      RETURN SQLSTATE || SQLERRM || detail; END $$; SELECT pg_temp.e${expected}()`
    assert.match(await roles.ask('root', text), /secret/)
    await roles.run('root', 'GRANT TEMPORARY ON DATABASE kvorum TO ann')
    const shown = await roles.ask('ann', text)
    assert.ok(shown.startsWith(`${expected}`) && !shown.includes('secret'), shown)
  }
})

test('F35: a grant on a view lets the account role user write a table that it could only read', async () => {
  const roles = await withView()
  await roles.run(
    'root',
    "CREATE USER bob PASSWORD 'a long enough password'",
    "ALTER TABLE doc SET (access_level = 'public')",
    'GRANT CONNECT ON DATABASE kvorum TO bob',
  )
  assert.match(await roles.ask('bob', 'DELETE FROM own RETURNING id'), /^ERROR 42501/)
  await roles.run('root', 'GRANT SELECT, DELETE ON own TO bob')
  assert.equal(await roles.ask('bob', 'DELETE FROM own RETURNING id'), '1, 3')
})
