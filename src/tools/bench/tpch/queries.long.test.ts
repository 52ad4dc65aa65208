/** The 22 queries derived from TPC-H, at the smallest scale: each finds rows, and the same ones as PostgreSQL. */
import assert from 'node:assert/strict'
import { after, before, describe } from 'node:test'
import { extendedTest as test } from '../../../testing/extended.ts'
import { type OracleResult, PostgresOracle } from '../../../testing/sql/oracle.ts'
import { answerDifference, type TextRows } from './answers.ts'
import { loadStatements, MIN_SCALE } from './data.ts'
import { tpchQueries } from './queries.ts'

const rowsOf = (result: OracleResult): TextRows =>
  result.kind === 'rows' ? result.rows : assert.fail(result.message)

describe('TPC-H', () => {
  let oracle: PostgresOracle
  const onBoth = async (text: string): Promise<[TextRows, TextRows]> => [
    rowsOf(await oracle.theirs(text)),
    rowsOf(await oracle.ours(text)),
  ]
  before(async () => {
    oracle = await PostgresOracle.open()
    await oracle.reset()
    for (const text of loadStatements(MIN_SCALE)) await onBoth(text)
    await oracle.theirs('ANALYZE')
  })
  after(() => oracle.close())

  for (const [at, text] of tpchQueries(MIN_SCALE).entries())
    test(`query ${at + 1}`, async () => assert.equal(answerDifference(...(await onBoth(text))), ''))
})
