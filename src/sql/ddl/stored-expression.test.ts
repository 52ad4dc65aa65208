/** Tests of the cost limit for evaluating defaults and checks while a DDL statement is planned. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'

test('Q8: what is computed for all defaults and checks of a table is counted together', async () => {
  const node = new SqlNode()
  // This is charged for the worst case, but runs quickly on this input.
  const costly = "LEFT(RTRIM(REPEAT('a', 1000000)), 1)"
  const create = (name: string, count: number, part: (at: number) => string): Promise<unknown> => {
    const parts = Array.from({ length: count }, (_none, at) => part(at))
    return node.rows(`CREATE TABLE ${name} (id INT PRIMARY KEY, ${parts.join(', ')})`)
  }
  const column = (at: number): string => `c${at} TEXT DEFAULT ${costly}`
  const check = (at: number): string => `c${at} TEXT CHECK (c${at} <> ${costly})`
  await create('few', 1, column)
  await assert.rejects(create('many', 150, column), { code: 'CPU_LIMIT' })
  await assert.rejects(create('many', 150, check), { code: 'CPU_LIMIT' })
})
