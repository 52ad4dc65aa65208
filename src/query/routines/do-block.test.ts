/** Tests of DO in HTTP requests, and of nested statements. postgres/scripts/plpgsql.sql tests the language. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { InteractiveClient, SqlRequest } from '../../api/sql.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { reportOf } from '../runtime/reports.ts'

const ADD = 'UPDATE t SET n = n + 1;'
const KEYED = { idempotency: { key: Buffer.from('k'), fingerprint: Buffer.alloc(32) } }

function block(body: string, declarations = ''): string {
  return `DO $$ ${declarations && `DECLARE ${declarations}`} BEGIN ${body} END $$`
}

async function start() {
  const node = new SqlNode({ clock: realClock })
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, n INT, s TEXT); INSERT INTO t (id, n) VALUES (1, 0)')
  const answer = (text: string, request: Partial<SqlRequest> = {}, options: Partial<ExecuteOptions> = {}) =>
    node.answer(text, [], options, { dialect: 'postgres', ...request })
  /** The SQLSTATE, the effect, and the committed counter. */
  const ask = async (...args: Parameters<typeof answer>): Promise<string> => {
    const { error, effect } = await answer(...args)
    return `${error === null ? 'ok' : reportOf(error).code} ${effect} ${await node.rows('SELECT sum(n) FROM t')}`
  }
  return { node, answer, ask }
}

test('P26: a block in a request is atomic, and its effect is true', async () => {
  const { node, ask } = await start()
  assert.equal(await ask(block(ADD + ADD)), 'ok applied 2')
  assert.equal(await ask(block(`${ADD} PERFORM 1 / 0;`)), '22012 none 2')
  assert.equal(await ask(block(`${ADD} RAISE 'no'; EXCEPTION WHEN OTHERS THEN NULL;`)), 'ok none 2')
  assert.equal(await ask(`${block('DELETE FROM t WHERE id = 7;')}; SELECT 1 / 0`), '22012 none 2')
  assert.equal(await ask(`${block(ADD)}; SELECT 1 / 0`), '22012 partial 3')
  assert.equal(await ask(block('CREATE TABLE u (a int);')), 'ok applied 3')
  assert.equal(await ask(`BEGIN; ${ADD} ${block(ADD)}; ROLLBACK`), 'ok none 3')
  assert.equal(await ask(`BEGIN READ ONLY; ${block(ADD)}; COMMIT`), '25006 none 3')
  assert.equal(await ask(block(`${ADD} EXECUTE 'COMMIT';`)), '0A000 none 3')
  assert.equal(await ask(block(`EXECUTE 'EXECUTE AS USER ''ann'' (SELECT 1)';`)), '0A000 none 3')
  assert.equal(node.executor.sql.countedBytes, 0)
})

test('a commit whose reply is lost has an unknown effect', async (t) => {
  const { node, ask } = await start()
  const execute = node.executor.execute.bind(node.executor)
  t.mock.method(node.executor, 'execute', (...[command, options, done]: Parameters<typeof execute>) =>
    execute(command, options, (result) =>
      done(command.spec === writePlanCommands.commit ? { ...result, error: 'UNKNOWN_OUTCOME' } : result),
    ),
  )
  assert.equal(await ask(block('NOTIFY c;')), '57P03 unknown 0')
})

test('a block is part of its batch or interactive transaction', async () => {
  const { node, answer, ask } = await start()
  const batch = (...texts: string[]) => ({ batch: texts.map((text) => ({ text, parameters: [] })) })
  assert.equal(await ask('', batch(ADD, block(ADD))), 'ok applied 2')
  assert.equal((await answer('', batch(ADD, block("RAISE 'no';"), ADD))).failed, 1)
  const transaction: InteractiveClient = {
    id: 'i',
    isNew: false,
    peer: '',
    isGone: () => false,
    openSession: () => node.executor.openSession(),
    closeSession: () => {},
    redact: (text) => text,
  }
  assert.equal(
    await ask(`BEGIN; ${block(ADD)}; SAVEPOINT s`, { transaction: { ...transaction, isNew: true } }),
    'ok none 2',
  )
  assert.equal(await ask(block(`${ADD} RAISE 'no';`), { transaction }), 'P0001 none 2')
  assert.equal(await ask('ROLLBACK TO s; COMMIT', { transaction }), 'ok applied 3')
})

test('R13: a repeat runs no block again, and gets the error that was raised', async () => {
  const { ask } = await start()
  const text = `${block(ADD)}; ${block("IF (SELECT n FROM t) = 1 THEN RAISE SQLSTATE 'AB123'; END IF;")}`
  assert.equal(await ask(text, KEYED), 'AB123 partial 1')
  await ask(ADD)
  assert.equal(await ask(text, KEYED), 'AB123 partial 2')
})

test('a request retries a conflict, which no handler sees', async () => {
  const { answer, ask } = await start()
  const body = 'SELECT n INTO v FROM t; UPDATE t SET n = v + 1; EXCEPTION WHEN OTHERS THEN NULL;'
  await Promise.all(Array.from({ length: 4 }, () => answer(block(body, 'v int;'))))
  assert.equal(await ask(block("RAISE SQLSTATE '40001';")), '40001 none 4')
})

test('a timeout ends every level of a block, and so does the deadline of its request', async () => {
  const { node, ask } = await start()
  const sleep = `${ADD} DO 'BEGIN PERFORM pg_sleep(600); EXCEPTION WHEN OTHERS THEN NULL; END';`
  assert.equal(
    await ask(`SET statement_timeout = 50; ${block(`SET statement_timeout = 0; ${sleep}`)}`),
    '57014 none 0',
  )
  assert.equal(await ask(block('LOOP END LOOP;'), {}, { deadlineMs: 0 }), '57014 none 0')
  assert.equal(node.executor.sql.countedBytes, 0)
})

test('nested blocks have a limited depth, and one memory limit', async (t) => {
  const before = { ...limits }
  t.after(() => Object.assign(limits, before))
  const { node, answer, ask } = await start()
  const recurse = async (levels: number, declarations = ''): Promise<string> => {
    const text = block(
      `${ADD} IF (SELECT n FROM t) < ${levels} THEN EXECUTE (SELECT s FROM t); END IF;`,
      declarations,
    )
    await node.rows('UPDATE t SET n = 0, s = $1', text)
    return text
  }
  const depth = limits.sqlStatementDepth
  assert.equal(await ask(await recurse(depth)), `ok applied ${depth}`)
  assert.equal(await ask(await recurse(depth + 1)), '54001 none 0')
  const { queryBytes } = Object.assign(limits, { queryBytes: 1024 * 1024 })
  const large = `v text := repeat('x', ${queryBytes / 32});`
  const { error } = await answer(await recurse(40, large))
  assert.equal(error?.kind === 'sql' && error.failure.code, 'QUERY_TOO_LARGE')
  await recurse(1, large)
  assert.equal(await ask(block('FOR i IN 1..40 LOOP EXECUTE (SELECT s FROM t); END LOOP;')), 'ok applied 40')
  assert.equal(node.executor.sql.countedBytes, 0)
})

test('a nested statement has the privileges of its caller', async () => {
  const { answer } = await start()
  const { principal } = new TestAccount('ann', 'user')
  const text = block('UPDATE t SET n = 1, s = current_user;')
  const { error } = await answer(text, {}, { principal })
  assert.equal(error?.kind === 'sql' && error.failure.code, 'TABLE_HIDDEN')
  assert.deepEqual(
    (await answer(block('DELETE FROM absent;'), {}, { principal })).error?.report?.message,
    error?.report?.message,
  )
})

test('the HTTP response has the message, hint and SQLSTATE of RAISE', async (t) => {
  const { frontends } = await fixtureFor(t)
  const sql = block("RAISE 'sold out' USING ERRCODE = 'AB123', HINT = 'wait';")
  const response = await fetch(`http://127.0.0.1:${frontends.httpPort}/v1/api/sql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ sql, dialect: 'postgres' }),
  })
  const { message, hint, sqlstate, effect } = JSON.parse(await response.text()).error
  assert.deepEqual(
    [response.status, message, hint, sqlstate, effect],
    [400, 'Statement 1 failed: sold out', 'wait', 'AB123', 'none'],
  )
})

test('WHEN OTHERS catches an unsupported feature, and a warning names it', async () => {
  const session = new LocalSession()
  const warningsOf = async (statement: string, condition = 'OTHERS'): Promise<string> => {
    assert.ok('tag' in (await session.query(block(`${statement}; EXCEPTION WHEN ${condition} THEN NULL;`))))
    return session.notices.map(({ severity, message }) => `${severity}: ${message}`).join()
  }
  const rule = 'CREATE RULE r AS ON INSERT TO t DO NOTHING'
  assert.match(
    await warningsOf(rule),
    /^WARNING: WHEN OTHERS has caught the use of an unsupported feature: CREATE RULE/,
  )
  assert.equal(await warningsOf(rule, 'feature_not_supported'), '')
  assert.equal(await warningsOf('RAISE feature_not_supported'), '')
})

test('F41: a request has cursors, and those of a connection free their memory with the transaction', async () => {
  const { ask } = await start()
  const loop = `OPEN c; FOR i IN 1..2 LOOP MOVE c; IF FOUND THEN ${ADD} END IF; END LOOP;`
  assert.equal(await ask(block(loop, 'c CURSOR FOR SELECT 1;')), 'ok applied 1')
  const session = new LocalSession()
  const { transactionMemory } = session.node.executor.hosts.meta
  await session.query(`BEGIN; ${block('OPEN c;', 'c CURSOR FOR SELECT generate_series(1, 1000);')}`)
  assert.ok(transactionMemory.bytes > 50_000)
  await session.query('COMMIT')
  assert.equal(transactionMemory.bytes, 0)
})
