/** Tests of F5 and Q11: code that never ends can be canceled, stays within its memory, and does not hold up others. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { RespTestClient } from '../../../testing/clients/resp-client.ts'
import { eventually } from '../../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../../testing/frontends/real-clock.ts'
import { liveBytes } from '../../../testing/garbage.ts'
import { LocalSession } from '../../../testing/postgres/local-session.ts'
import { cancelRequest, exchange } from '../../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../../testing/postgres/port-fixture.ts'
import type { WireAnswer } from '../../../testing/postgres/wire-client.ts'
import { TestAccount } from '../../../testing/queries/accounts.ts'
import { list } from '../../../testing/queries/expensive-queries.ts'
import { SqlNode } from '../../../testing/queries/sql-node.ts'
import type { QueryService } from '../../query-service.ts'

const MAX_DELAY_MS = 50
/** A garbage collection can disturb one attempt, and a virtual machine can be slower for several seconds. */
const MAX_ATTEMPTS = 20
const CANCELED = '57014'
/** The CPU time after which code that is to be canceled has been watched long enough. */
const WATCHED_MS = 250

const create = (body: string): string =>
  `CREATE OR REPLACE FUNCTION run(n int) RETURNS SETOF text LANGUAGE plpgsql AS $$
    DECLARE s text := 'x'; t text; a int[]; BEGIN ${body} END $$`
const FIBONACCI = `CREATE FUNCTION fib(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
  'BEGIN RETURN CASE WHEN n < 2 THEN n ELSE fib(n - 1) + fib(n - 2) END; END'`
const DEEP = `CREATE FUNCTION deep(n int) RETURNS text LANGUAGE plpgsql AS
  'BEGIN RETURN deep(n)${' || n'.repeat(480)}; END'`
const catching = (body: string, levels = 1): string =>
  `${'BEGIN '.repeat(levels)}${body}${' EXCEPTION WHEN OTHERS THEN NULL; END;'.repeat(levels)}`
/** Cheap steps make a time slice read the clock rarely. */
const CHEAP_STEPS = 'FOR i IN 1..3000 LOOP END LOOP;'

const RUNAWAYS: Readonly<Record<string, readonly [body: string, state: string]>> = {
  'an empty loop': ['LOOP END LOOP;', CANCELED],
  'a loop that catches every error': [`LOOP ${catching("RAISE 'again';")} END LOOP;`, CANCELED],
  'a loop of queries': [
    `LOOP ${catching('PERFORM count(*) FROM generate_series(1, 10);')} END LOOP;`,
    CANCELED,
  ],
  'a loop that copies a large value': [
    `s := repeat(s, 4000000); LOOP ${CHEAP_STEPS} FOR i IN 1..100 LOOP t := s; END LOOP; END LOOP;`,
    CANCELED,
  ],
  'a loop that compiles long blocks': [
    `LOOP EXECUTE 'DO ''DECLARE n int; BEGIN ${'n := n * 1;'.repeat(2_000)} END'''; END LOOP;`,
    CANCELED,
  ],
  'a recursion that branches': ['n := fib(60);', CANCELED],
  'a recursion without an end': [catching('PERFORM run(n + 1);', 95), '54001'],
  'a recursion in a deep expression': ['t := deep(n);', '54001'],
  'a recursion with large variables': ['s := repeat(s, 2000000); PERFORM run(n + 1);', '53200'],
  'a string that grows': ["LOOP s := s || 'x'; END LOOP;", CANCELED],
  'a string that is appended to': ["LOOP s := s || n || repeat('x', 100); END LOOP;", '54000'],
  'a string that doubles': ['LOOP s := s || s; END LOOP;', '54000'],
  'an array that doubles': ['a[1] := 1; LOOP a := a || a; END LOOP;', '54000'],
  'an array that is appended to': ['LOOP a := a || n; END LOOP;', '54000'],
  'an array that is filled': ['a[1] := 1; LOOP n := cardinality(a); a[n + 1] := a[n]; END LOOP;', '54000'],
  'a result that grows': ['LOOP RETURN NEXT repeat(s, 1000); END LOOP;', '53200'],
  'notices without an end': ["LOOP RAISE NOTICE 'again'; END LOOP;", CANCELED],
}

function stateOf(answer: WireAnswer): string | undefined {
  return 'error' in answer ? answer.error.C : 'ok'
}

/** The node and its clients share this thread, whose CPU time does not depend on the load of the machine. */
function threadMs(): number {
  return Number.parseInt(readFileSync('/proc/thread-self/schedstat', 'latin1'), 10) / 1e6
}

test('F5: runaway code ends, and delays a GET by less than 50 ms', {
  skip: process.platform !== 'linux',
}, async (t) => {
  const { root, raw, executor, frontends } = await postgresFixtureFor(t)
  const service = executor.sql as QueryService
  const client = await root()
  const bystander = await RespTestClient.connect(frontends.redisPort as number)
  t.after(() => bystander.close())
  await client.query(`${FIBONACCI}; ${DEEP}`)
  const longestDelayMs = async (state: string): Promise<number> => {
    let hasEnded = false
    let longestMs = 0
    const endMs = state === CANCELED ? threadMs() + WATCHED_MS : Number.POSITIVE_INFINITY
    const answer = client.query('SELECT count(*) FROM run(0)').finally(() => (hasEnded = true))
    for (let sentMs = threadMs(); !hasEnded && sentMs < endMs; sentMs = threadMs()) {
      await bystander.command('GET', 'key')
      longestMs = Math.max(longestMs, threadMs() - sentMs)
    }
    if (!hasEnded) await exchange(raw(), cancelRequest(client.key))
    assert.equal(stateOf(await answer), state)
    await eventually(() => service.memoryBytes === 0)
    return longestMs
  }
  for (const [name, [body, state]] of Object.entries(RUNAWAYS)) {
    await t.test(name, async (t) => {
      assert.equal(stateOf(await client.query(create(body))), 'ok')
      const delays: number[] = []
      do delays.push(Math.ceil(await longestDelayMs(state)))
      while (delays.length < MAX_ATTEMPTS && Math.min(...delays) >= MAX_DELAY_MS)
      t.diagnostic(`${delays.join(', ')} ms`)
      assert.ok(Math.min(...delays) < MAX_DELAY_MS, `${delays.join(', ')} ms`)
    })
  }
})

test("the variables of many sessions stay within their account's share, and leave room for others", async () => {
  const node = new SqlNode({ clock: realClock })
  const service = node.executor.sql
  const { principal } = new TestAccount('ann', 'user')
  const block = (count: number, body: string): string =>
    `DO $$ DECLARE ${list(count, (at) => `v${at} text := repeat('x', 5000000);`, ' ')} BEGIN ${body} END $$`
  const before = liveBytes()
  const running: [LocalSession, Promise<WireAnswer>][] = []
  let refusal: string | undefined
  while (refusal === undefined) {
    assert.ok(50_000_000 * running.length <= limits.queriesBytes)
    const session = new LocalSession(node, { principal })
    const answer = session.query(block(10, 'LOOP END LOOP;'))
    void answer.then((ended) => (refusal ??= stateOf(ended)))
    await eventually(() => refusal !== undefined || service.countedBytes > 50_000_000 * (running.length + 1))
    if (refusal === undefined) running.push([session, answer])
  }
  assert.equal(refusal, '53200')
  assert.ok(running.length > 0 && liveBytes() - before < 1.1 * service.countedBytes)
  const other = new LocalSession(node, { principal: new TestAccount('bob', 'user').principal })
  assert.equal(stateOf(await other.query(block(5, ''))), 'ok')
  for (const [session, answer] of running) {
    const connection = await session.connection()
    connection.cancel()
    assert.equal(stateOf(await answer), CANCELED)
  }
  assert.equal(service.countedBytes, 0)
})
