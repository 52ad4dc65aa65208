/** Tests of trigger definitions where PostgreSQL has no answer to compare with. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'

const FAMILY = `CREATE TABLE parents (id int PRIMARY KEY, n int);
  CREATE TABLE children (id int PRIMARY KEY, parent int REFERENCES parents ON DELETE CASCADE);
  INSERT INTO parents VALUES (1, 0); INSERT INTO children VALUES (1, 1)`

function raising(name: string, options = ''): string {
  return `CREATE OR REPLACE FUNCTION ${name}() RETURNS trigger ${options}
    LANGUAGE plpgsql AS $$ BEGIN RAISE 'fired'; END $$`
}

function trigger(name: string, table: string, routine = 'f()', event = 'INSERT'): string {
  return `CREATE OR REPLACE TRIGGER ${name} AFTER ${event} ON ${table} EXECUTE FUNCTION ${routine}`
}

/** Each statement must succeed, or else fail with `code`. */
async function expect(session: LocalSession, code: string | null, ...texts: string[]): Promise<void> {
  for (const text of texts) {
    const answer = await session.query(text)
    assert.equal('error' in answer ? answer.error.C : null, code, `${text}: ${JSON.stringify(answer)}`)
  }
}

test('F25: a service changes only the triggers of services, on shared tables that it may alter', async () => {
  const root = new LocalSession()
  const { principal } = new TestAccount('app', 'service')
  const service = new LocalSession(root.node, { principal })
  const user = new LocalSession(root.node, { principal: new TestAccount('ann', 'user').principal })
  await expect(
    service,
    null,
    FAMILY,
    raising('f'),
    trigger('own', 'parents'),
    'ALTER TRIGGER own ON parents RENAME TO mine',
  )
  await expect(
    root,
    null,
    "CREATE USER TABLE notes (id int PRIMARY KEY); CREATE TABLE secrets () WITH (access_level = 'dba')",
    raising('definer', 'SECURITY DEFINER'),
    trigger('audit', 'parents', 'f()', 'UPDATE OF n'),
    trigger('hidden', 'secrets'),
  )
  await expect(
    service,
    '42501',
    trigger('g', 'notes'),
    trigger('g', 'secrets'),
    trigger('g', 'parents', 'definer()'),
    trigger('audit', 'parents'),
    'DROP TRIGGER audit ON parents',
    'ALTER TABLE parents DISABLE TRIGGER USER',
    'ALTER TABLE parents DROP n CASCADE, ADD CHECK (id > 0)',
    'DROP FUNCTION f CASCADE',
  )
  await expect(user, '42501', trigger('g', 'notes'), 'ALTER TABLE notes DISABLE TRIGGER ALL')
  assert.equal(answerText(await service.query('SELECT tgname FROM pg_trigger ORDER BY 1')), 'audit;mine')
  const { error } = await root.node.answer(
    'INSERT INTO parents VALUES (2, 0)',
    [],
    { principal },
    { skipsInsertTriggers: true },
  )
  assert.equal(error?.kind === 'sql' && error.failure.code, 'ADMIN_ONLY')
  await expect(service, null, 'ALTER TABLE parents ADD extra int', 'DROP TRIGGER mine ON parents')
})

test('F7: DISABLE TRIGGER ALL lets no orphan commit', async (t) => {
  const session = new LocalSession()
  const modes = (word: string): string =>
    `ALTER TABLE parents ${word} TRIGGER ALL; ALTER TABLE children ${word} TRIGGER ALL`
  await expect(session, null, FAMILY, modes('DISABLE'))
  t.after(lowerRowLimit())
  const load = 'INSERT INTO children SELECT n, n FROM generate_series(2, 40) n'
  for (const write of ['DELETE FROM parents', 'INSERT INTO children VALUES (2, 2)', load]) {
    await expect(session, '23503', write, `BEGIN; ${write}; SELECT; COMMIT`)
    await expect(session, '55006', `${write}; ${modes('ENABLE')}`)
  }
  await expect(session, '55006', 'DELETE FROM parents; ALTER TABLE parents ALTER n TYPE text')
  await expect(session, null, `${load}; ${load.replace('children', 'parents')}; ${modes('ENABLE')}`)
})

test('F2: a write finishes although a function is replaced before each of its write plans', async () => {
  const session = new LocalSession()
  const { node } = session
  await expect(session, null, FAMILY, raising('f'))
  const execute = node.executor.execute.bind(node.executor)
  let plans = 0
  node.executor.execute = (command, ...rest) => {
    if (command.spec !== writePlanCommands.changeRows) return execute(command, ...rest)
    plans++
    void session.query(raising('f')).then(() => execute(command, ...rest))
  }
  const update = 'UPDATE parents SET n = n + 1 WHERE id = 1'
  await node.rows(update)
  await node.rows(`BEGIN; ${update}; ${update}; COMMIT`)
  await expect(new LocalSession(node), null, update, `${update}; ${update}`)
  assert.deepEqual([plans, await node.rows('SELECT n FROM parents')], [12, [[6]]])
})

test('F2: a snapshot conflicts with a new trigger only if its cascade reaches that table', async () => {
  const admin = new LocalSession()
  const writer = new LocalSession(admin.node)
  await expect(admin, null, FAMILY, raising('f'))
  await expect(writer, null, 'BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE parents')
  await expect(admin, null, trigger('g', 'children', 'f()', 'DELETE'))
  await expect(writer, null, 'UPDATE parents SET n = 1 WHERE id = 1')
  await expect(writer, '40001', 'DELETE FROM parents WHERE id = 1')
  await expect(writer, 'P0001', 'ROLLBACK; DELETE FROM parents WHERE id = 1')
})

test('the number and the size of triggers are limited', async () => {
  const session = new LocalSession()
  const all = Array.from({ length: limits.sqlTriggers }, (_none, at) => trigger(`g${at}`, 'parents'))
  await expect(session, null, FAMILY, raising('f'), all.join(';'), trigger('g0', 'parents'))
  await expect(
    session,
    '54000',
    trigger('more', 'parents'),
    trigger('g', 'children', `f('${'x'.repeat(limits.sqlTriggerLength)}')`),
  )
})

test('a copy of a database has triggers that call its own functions', async () => {
  const root = new LocalSession()
  const connect = (database: string): LocalSession => new LocalSession(root.node, { database })
  await expect(root, null, 'CREATE DATABASE original')
  await expect(
    connect('original'),
    null,
    FAMILY,
    raising('f'),
    'CREATE FUNCTION is_odd(n int) RETURNS boolean RETURN n % 2 = 1',
    trigger('g', 'parents FOR EACH ROW WHEN (is_odd(NEW.id))'),
  )
  await expect(root, null, 'CREATE DATABASE copy TEMPLATE original', 'DROP DATABASE original')
  await expect(connect('copy'), null, 'INSERT INTO parents VALUES (2)')
  await expect(connect('copy'), 'P0001', 'INSERT INTO parents VALUES (3)')
})
