/** Tests of R20: the memory of one SQL request's results is counted and bounded. */

import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { test } from 'node:test'
import type { SqlRunResult } from '../../../api/sql.ts'
import { limits } from '../../../protocol/limits.ts'
import type { ResponseBudget } from '../responses/response-budget.ts'
import { JsonRows } from './json-rows.ts'
import { ResultBudget } from './result-budget.ts'

const COLUMN = {
  name: 's',
  type: { kind: 'text' },
  isKey: false,
  isRequired: false,
  isUnique: false,
} as const

test('R20: many small results count together', () => {
  let bytes = 0
  let rows = new JsonRows([COLUMN], (more) => {
    bytes += more
    return bytes < 100_000
  })
  const first = rows
  let count = 0
  for (; !rows.isOver && count < 1_000; count++) {
    rows.add(['x'.repeat(1_000)])
    rows = rows.next([COLUMN])
  }
  assert.ok(count > 90 && count <= 100, `${count} results`)
  assert.equal([...first.chunks()].join(''), `["${'x'.repeat(1_000)}"]`)
})

test('R20: the results of one request have a limit even on an idle node, and a retry is not advised', () => {
  const room = new ResultBudget(
    { admit: () => true } as unknown as ResponseBudget,
    {} as ServerResponse,
    'SELECT 1',
  )
  assert.equal(room.grow(limits.queriesBytes), true)
  assert.equal(room.grow(1), false)
  const failure = room.failure({ effect: 'none', failed: 0 } as SqlRunResult)
  assert.equal(failure?.isRetryable, false)
  assert.match(failure.error.message, /limit queriesBytes/)
})
