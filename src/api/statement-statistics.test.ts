/** Tests of the counters and the bound of statement statistics. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../protocol/limits.ts'
import {
  bytesOfStatements,
  mergeStatements,
  type StatementEntry,
  StatementStatistics,
} from './statement-statistics.ts'

function execution(owner: string, id: number, ms: number): StatementEntry {
  return {
    identity: { owner, user: owner, database: 'd', queryId: `${id}`, query: 'q'.repeat(2_000) },
    counters: {
      calls: 1,
      interrupted: 0,
      rows: 2,
      totalMs: ms,
      minMs: ms,
      maxMs: ms,
      deviations: 0,
      lockWaitMs: 1,
    },
  }
}

test('the counters of several nodes add up, however often they are read', () => {
  const nodes = [
    [2, 4],
    [9, 5],
  ].map((times) => {
    const node = new StatementStatistics()
    for (const ms of times) node.add(execution('ann', 1, ms))
    return node
  })
  const read = () => mergeStatements(nodes.flatMap((node) => node.list(null))).map(({ counters }) => counters)
  const sum = {
    calls: 4,
    interrupted: 0,
    rows: 8,
    totalMs: 20,
    minMs: 2,
    maxMs: 9,
    deviations: 26,
    lockWaitMs: 4,
  }
  assert.deepEqual([read(), read()], [[sum], [sum]])
})

test("P27: a flood of statements displaces neither expensive ones nor another account's", () => {
  const node = new StatementStatistics()
  for (let id = 0; id < 100; id++) node.add(execution('ann', id, 0.1))
  for (let id = 0; id < 3_000; id++) node.add(execution('bob', id, id === 0 ? 100 : 1))
  assert(bytesOfStatements(node.list(null)) <= limits.sqlStatementStatisticsBytes)
  assert.equal(node.list('ann').length, 100)
  assert.equal(node.list('bob')[0]?.identity.queryId, '0')
})

test('P27: thousands of accounts do not displace the most expensive statements', () => {
  const node = new StatementStatistics()
  for (let id = 0; id < 100; id++) node.add(execution('app', id, 100))
  for (let user = 0; user < 3_000; user++) node.add(execution(`u${user}`, 1, 1))
  assert.equal(node.list('app').length, 100)
})

test('P27: a repeated statement is counted for each account and database, also after a reset', () => {
  const node = new StatementStatistics()
  for (let round = 0; round < 2; round++) {
    for (const other of [{}, { owner: 'bob' }, {}, { database: 'e' }, {}].flatMap((one) => [one, one])) {
      const { identity, counters } = execution('ann', 1, 1)
      node.add({ identity: { ...identity, ...other }, counters })
    }
    assert.deepEqual(
      node.list(null).map(({ counters }) => counters.calls),
      [6, 2, 2],
    )
    node.reset({})
  }
})
