/** Write plans under policies (F28). postgres/scripts/row-security-keys.sql compares their answers with PostgreSQL. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const OWN = "tenant = current_setting('app.tenant')::int AND owner = current_user"

/** Returns a function that sends a message as a role, and gives its answer and the names of its log commands. */
async function underPolicy(policy = `USING (${OWN})`, node = new SqlNode()) {
  const session = new LocalSession(node)
  for (const text of [
    'CREATE ROLE ann',
    `CREATE TABLE doc (id int PRIMARY KEY, tenant int DEFAULT 1, owner text DEFAULT 'ann', title text DEFAULT '0');
    INSERT INTO doc VALUES (1, 1, 'ann', '1'), (2, 2, 'bob', 'secret'), (3, NULL, 'ann', 'secret');
    GRANT CONNECT ON DATABASE kvorum TO ann; GRANT ALL ON doc TO ann;
    ALTER TABLE doc ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON doc ${policy}`,
    "SET ROLE ann; SET app.tenant = '1'",
  ])
    assert.ok(!('error' in (await session.query(text))), text)
  node.executor.isRecording = true
  return async (text: string): Promise<[answer: string, commands: string]> => {
    const answer = await session.query(text)
    const specs = node.executor.seen.splice(0).map(({ command }) => command.spec)
    const names = specs.filter(({ kind }) => kind !== 'read').map(({ name }) => name.replace('internal|', ''))
    const shown = 'error' in answer ? answer.error.M : answer.columns ? answer.rows.join('\n') : answer.tag
    return [`${shown}`, names.join(' ')]
  }
}

test('F28: a write that names its rows is one command', async () => {
  const send = await underPolicy()
  assert.deepEqual(await send("UPDATE doc SET title = '2' WHERE id IN (1, 2, 3)"), ['UPDATE 1', 'changerows'])
  assert.deepEqual(await send('INSERT INTO doc (id) VALUES (4), (5)'), ['INSERT 0 2', 'changerows'])
  assert.deepEqual(await send('DELETE FROM doc WHERE id IN (2, 4) RETURNING id'), ['4', 'deleterows'])
  const violation = ['new row violates row-level security policy for table "doc"', 'changerows']
  assert.deepEqual(await send('UPDATE doc SET tenant = NULL WHERE id = 1'), violation)
  assert.deepEqual(await send('INSERT INTO doc VALUES (2, 2)'), violation)
})

test('F28: replicas name the restrictive policy that a row violates', async () => {
  const send = await underPolicy('USING (true); CREATE POLICY low ON doc AS RESTRICTIVE WITH CHECK (id < 9)')
  assert.deepEqual(await send('UPDATE doc SET id = 9 WHERE id = 1'), [
    'new row violates row-level security policy "low" for table "doc"',
    'changerows',
  ])
})

test('F28: the insert of a trigger is checked when it travels in the commit', async () => {
  const send = await underPolicy(`USING (${OWN}); CREATE TABLE t (n int); GRANT ALL ON t TO ann;
    CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS
      'BEGIN INSERT INTO doc VALUES (NEW.n + 10, NEW.n); RETURN NULL; END';
    CREATE TRIGGER audit AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()`)
  assert.deepEqual(await send('INSERT INTO t VALUES (1)'), ['INSERT 0 1', 'lock held'])
  assert.match((await send('INSERT INTO t VALUES (2)'))[0], /^new row violates row-level security/)
})

test('F28: a write stays a query if it searches, or if a condition could fail on a hidden row', async () => {
  const asQuery = ['UPDATE 1', 'lock held']
  const update = "UPDATE doc SET title = '1' WHERE id IN (1, 2, 3)"
  const send = await underPolicy()
  assert.deepEqual(await send("UPDATE doc SET title = '1' WHERE id < 4"), asQuery)
  assert.deepEqual(await send(`${update} AND title::int = 1`), asQuery)
  for (const policy of [
    'USING (tenant = 1); CREATE POLICY numbered ON doc AS RESTRICTIVE USING (title::int = 1)',
    'USING (tenant = 1) WITH CHECK (tenant IN (SELECT 1))',
    'USING (tenant = 1) WITH CHECK (random() < 2)',
  ])
    assert.deepEqual(await (await underPolicy(policy))(update), asQuery, policy)
})

test('F29: hidden rows show neither in the limits of a write plan nor in its EXPLAIN', async (context) => {
  const send = await underPolicy()
  const [plan] = await send("EXPLAIN UPDATE doc SET title = '' WHERE id IN (1, 2)")
  assert.match(plan, /Policy checks: .*tenant = 1.*one write plan/s)
  assert.doesNotMatch(plan, /\d rows?/)
  const { sqlFoundBytes } = limits
  context.after(() => Object.assign(limits, { sqlFoundBytes }))
  Object.assign(limits, { sqlFoundBytes: 1 })
  for (const batches of ['DEFAULT', "'batches'"]) {
    await send(`SET wide_statements = ${batches}`)
    assert.equal((await send('DELETE FROM doc WHERE id IN (2, 3)'))[0], 'DELETE 0')
  }
})
