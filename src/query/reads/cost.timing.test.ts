/** Tests of Q11: each uninterrupted step of a query on the gateway has the limits of a command. */

import assert from 'node:assert/strict'
import { limits } from '../../protocol/limits.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { LiveNode, until } from '../../testing/live/live-node.ts'
import { EXPENSIVE_SCHEMA, LARGE_PLANS, list } from '../../testing/queries/expensive-queries.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

async function withRows(count: number, size: number) {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (k INT PRIMARY KEY, big TEXT)')
  for (let k = 0; k < count; k++) await node.rows(`INSERT INTO t VALUES (${k}, REPEAT('x', ${size}))`)
  return node
}

test('Q11: one row cannot take the memory of the node, in any operator', async () => {
  const node = await withRows(1, 15_000_000)
  const copies = list(900, () => 'big')
  const names = list(30, (at) => `c${at}`)
  for (const text of [
    `SELECT ${copies} FROM t`,
    `SELECT ${copies} FROM t WHERE k = 0`,
    `SELECT k FROM t ORDER BY ${copies}`,
    `SELECT COUNT(*) FROM (SELECT ${list(30, () => 'big')} FROM t LIMIT 1) s (${names}) GROUP BY ${names}`,
    `SELECT ${copies} FROM t GROUP BY big`,
    `SELECT DISTINCT ${copies} FROM t`,
    `SELECT ${list(900, (at) => `MAX(big) FILTER (WHERE k < ${at + 1})`)} FROM t`,
    `SELECT ${list(900, () => "REPEAT('x', 15000000)")}`,
    `DELETE FROM t WHERE CONCAT(${copies}) = ''`,
  ]) {
    await assert.rejects(node.rows(text), { code: 'MEMORY_LIMIT' }, text.slice(0, 40))
  }
})

test('Q11: a parameter counts each time that it is used', async () => {
  const node = await withRows(0, 0)
  await node.rows('CREATE TABLE pairs (a TEXT, b INT, c INT, PRIMARY KEY (a, b, c))')
  for (const text of [
    `SELECT ${list(900, () => '$1')}`,
    `INSERT INTO t VALUES ${list(900, (k) => `(${k}, $1)`)}`,
    `SELECT c FROM pairs WHERE a = $1 AND b IN (${list(5_000, String)})`,
  ]) {
    await assert.rejects(node.rows(text, 'x'.repeat(1_000_000)), { code: 'MEMORY_LIMIT' }, text.slice(0, 40))
  }
})

test('Q11: CPU time is limited for each row, and not for the query', async () => {
  const node = await withRows(4, 1_000_000)
  // Charged for the slowest input, and quick with this one.
  const sum = (count: number) => list(count, () => 'LENGTH(RTRIM(big))', '+')
  await assert.rejects(node.rows(`SELECT ${sum(100)} FROM t WHERE k = 0`), { code: 'CPU_LIMIT' })
  assert.deepEqual(await node.rows(`SELECT SUM(${sum(30)}) FROM t`), [[120_000_000]])
})

test('Q11: other requests run between the expensive rows of a short range', async () => {
  const node = await withRows(50, 1)
  const order: string[] = []
  await Promise.all([
    node
      .rows('SELECT MD5(REPEAT(big, 200000)) FROM t WHERE k BETWEEN 0 AND 49')
      .then(() => order.push('slow')),
    node.rows('SELECT big FROM t WHERE k = 1').then(() => order.push('quick')),
  ])
  assert.deepEqual(order, ['quick', 'slow'])
})

test('Q11: the long values of MIN and MAX count for the query', async () => {
  const node = await withRows(40, 1)
  // Grouping by the key itself would stop after the first group.
  const text = 'SELECT COUNT(*), MAX(REPEAT(big, 1000000)) FROM t GROUP BY k + 1 LIMIT 1'
  const peak = /peak memory (\d+)/.exec(`${await node.rows(`EXPLAIN ANALYZE ${text}`)}`)
  assert.ok(Number(peak?.[1]) > 40_000_000)
})

test('Q11: a short text cannot make a huge plan', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE TABLE w (id INT PRIMARY KEY, ${list(900, (at) => `c${at} INT`)})`)
  const sum = `GREATEST(${list(2_000, () => 'id')})`
  await assert.rejects(node.rows(`SELECT ${list(1_000, () => '*')} FROM w`), { code: 'TOO_MANY_TARGETS' })
  for (const text of [
    `SELECT ${sum} FROM w ORDER BY ${list(limits.sqlTargetEntries, () => '1')}`,
    `SELECT ${list(100, () => 'id = ANY($1)')} FROM w`,
  ]) {
    await assert.rejects(
      node.rows(text, `{${list(10_000, String)}}`),
      { code: 'MEMORY_LIMIT' },
      text.slice(0, 40),
    )
  }
})

test('Q11: a query is planned within the time of a command, or refused by a limit', async () => {
  const node = new SqlNode()
  await node.rows(EXPENSIVE_SCHEMA)
  // One size is within the limits on tables and nesting, and one is far beyond them.
  for (const size of [60, 2_000]) {
    for (const [name, textOf] of Object.entries(LARGE_PLANS)) {
      const before = process.cpuUsage()
      const { error } = await node.answer(textOf(size))
      const ms = process.cpuUsage(before).user / 1_000
      assert.match(
        error?.kind === 'sql' ? error.failure.form.state : (error?.code ?? 'ok'),
        /^(ok|54...)$/,
        `${name}, ${size}`,
      )
      assert.ok(ms < limits.commandCost / 1e6, `${name}, ${size}: ${ms} ms`)
    }
  }
})

test('Q11: a query that is too complex to plan is planned only once', async () => {
  const node = new SqlNode()
  await node.rows(EXPENSIVE_SCHEMA)
  node.executor.isRecording = true
  for (const name of ['a join of wide tables', 'a join with many conditions']) {
    await assert.rejects(node.rows(LARGE_PLANS[name]?.(60) ?? ''), { code: 'PLAN_TOO_COMPLEX' }, name)
  }
  assert.deepEqual(node.executor.seen, [], 'a second attempt would follow a read barrier')
})

test('Q8: values that would not fit into a log entry are refused before it is built', async () => {
  const node = await withRows(0, 0)
  const text = `INSERT INTO t VALUES ${list(100, (k) => `(${k}, $1)`)}`
  await assert.rejects(node.rows(text, 'x'.repeat(1_000_000)), { code: 'WRITE_TOO_LARGE' })
})

test('Q11: a row may exceed the memory of a query, but is refused before it exceeds that of any row', async () => {
  const node = new SqlNode()
  await node.rows(
    "CREATE TABLE t (k INT PRIMARY KEY, a TEXT); INSERT INTO t VALUES (1, REPEAT('x', 12000000))",
  )
  assert.equal((await node.rows(`SELECT ${list(6, () => 'a')} FROM t`)).length, 1)
  await assert.rejects(node.rows(`SELECT ${list(17, () => 'a')} FROM t`), { code: 'MEMORY_LIMIT' })
})

test('Q13: a live query whose row exceeds the limits ends, and the write and other queries go on', async () => {
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (k INT PRIMARY KEY, big TEXT)')
  const costly = await node.subscribed(`SELECT ${list(900, () => 'big')} FROM default.t`)
  const cheap = await node.subscribed('SELECT k FROM default.t')
  await node.rows("INSERT INTO t VALUES (1, REPEAT('x', 1000000))")
  await until(() => cheap.changes.length === 1)
  assert.equal(costly.changes.length, 0)
  assert.equal(costly.calls.at(-1), 'INVALID_SQL')
})
