/** Differential tests against PostgreSQL: Kvorum must return the same results for any table, rows and statement. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import * as fc from 'fast-check'
import { SeededRandom } from '../../lib/random.ts'
import { REWRITES } from '../../sql/binder/rewrites.ts'
import { extendedTest } from '../extended.ts'
import { SmallCluster } from '../node-sim/small-cluster.ts'
import { runSqlAtOnce } from '../node-sim/sql-client.ts'
import { CREATE_TABLE, OBSERVATIONS, randomAlter, randomInsert } from './arbitrary-alters.ts'
import { cases, type GeneratedCase } from './arbitrary-statements.ts'
import { disagreement, type OracleResult, PostgresOracle } from './oracle.ts'
import { RUN_EVENTS } from './random-queries/direct-runs.ts'
import { QueryComparison } from './random-queries/query-comparison.ts'

const RUNS = 40
const SEED = 20
const ALTERED_TABLES = 25
const ALTERS_PER_TABLE = 10
const QUERY_SEEDS = [1, 2, 3, 4]
/** Each must occur in the plan of some generated query. */
const OPERATORS = [
  ...['join', 'left join', 'semi join', 'anti join'].map((join) => new RegExp(`Lookup ${join}`)),
  ...['join', 'left join', 'full join', 'semi join', 'anti join'].flatMap((join) =>
    ['first', 'second'].map((side) => new RegExp(`Hash ${join}.* holding the ${side}`)),
  ),
  /input for all runs/,
  /Nested loop/,
  /Lateral left join/,
  /using index/,
  /run for each outer row/,
  /Read WITH/,
  /Recursive union/,
  /Intersect all/,
  /Except all/,
  /Window/,
]

/** Cases in which Kvorum differs on purpose. */
const INTENDED_DIFFERENCES: readonly {
  readonly why: string
  is(theirs: OracleResult, ours: OracleResult): boolean
}[] = [
  {
    why: 'an expression part whose value does not matter (NULL * (1 / 0)) may fail in one and not in the other',
    is: (theirs, ours) =>
      [theirs, ours].filter((one) => one.kind === 'error' && one.state.startsWith('22')).length === 1,
  },
  {
    why: 'UNIQUE holds at the end of a statement, there already between its rows',
    is: (theirs, ours) => theirs.kind === 'error' && theirs.state === '23505' && ours.kind === 'rows',
  },
]
/** As a fraction of all statements. More would suggest a bug that hides behind a listed reason. */
const INTENDED_SHARE = 0.02

describe('PostgreSQL as judge', () => {
  let oracle: PostgresOracle
  before(async () => {
    oracle = await PostgresOracle.open()
  })
  after(() => oracle.close())

  test('generated statements have the same answers, or the same kind of error', async () => {
    let statements = 0
    let intended = 0
    const agree = async ({ schema, rows, statements: texts }: GeneratedCase): Promise<void> => {
      await oracle.reset()
      for (const text of [...schema, ...rows, ...texts]) {
        statements++
        const theirs = await oracle.theirs(text)
        const ours = await oracle.ours(text)
        const difference = disagreement(theirs, ours, / ORDER BY [^)]*$/.test(text))
        if (difference === '') continue
        if (!INTENDED_DIFFERENCES.some(({ is }) => is(theirs, ours))) assert.fail(`${text}\n${difference}`)
        intended++
        // From here on the tables differ.
        if (!text.startsWith('SELECT')) return
      }
    }
    await fc.assert(fc.property(cases, agree), { numRuns: RUNS, seed: SEED })
    assert.ok(intended <= statements * INTENDED_SHARE, `${intended} of ${statements} differ on purpose`)
  })

  extendedTest(
    'P9: generated queries return the same rows, with and without rewrites, wherever they pause',
    async () => {
      const missing = new Set(OPERATORS)
      const observe = (plan: string): void => {
        for (const operator of missing) if (operator.test(plan)) missing.delete(operator)
      }
      const comparison = new QueryComparison(oracle, { variants: 1, observe })
      for (const seed of QUERY_SEEDS) await comparison.compare(seed)
      const { reports, compared, withRows, refused, turnedOff, events } = comparison.totals
      assert.equal(reports.join('\n\n'), '')
      assert.deepEqual([...missing], [])
      // Vector indexes give approximate results, which their own tests compare with exact ones.
      assert.deepEqual(
        REWRITES.filter((name) => !turnedOff.has(name)),
        ['vector indexes'],
      )
      assert.deepEqual(
        Object.keys(RUN_EVENTS).filter((name) => !events.has(name)),
        [],
      )
      assert.ok(
        withRows > 0.55 * compared && refused < 0.01 * compared,
        `${withRows} with rows, ${refused} refused`,
      )
    },
  )

  extendedTest(
    'Q18: ALTER TABLE with several actions succeeds or fails alike, and leaves the same table',
    async () => {
      // Rows are validated by the leader, so this needs a whole node.
      const cluster = new SmallCluster({ names: ['n1'] })
      const random = new SeededRandom(SEED)
      let history: string[] = []
      /**
       * Returns the rows that both return, or null if both refuse. If several errors apply, they may report different
       * ones.
       */
      const agree = async (text: string) => {
        history.push(text)
        const theirs = await oracle.theirs(text)
        const [ours] = runSqlAtOnce(cluster, [[cluster.leader, text]])
        const report = `${history.join(';\n')}\nPostgreSQL: ${JSON.stringify(theirs)}\nhere: ${ours}`
        assert.equal(ours instanceof Error, theirs.kind === 'error', report)
        if (theirs.kind === 'error') return null
        if (Array.isArray(ours))
          assert.deepEqual(ours.map(String).sort(), theirs.rows.map(String).sort(), report)
        return theirs.rows
      }
      let succeeded = 0
      for (let round = 0; round < ALTERED_TABLES; round++) {
        history = []
        for (const text of ['DROP SCHEMA IF EXISTS o CASCADE', 'CREATE SCHEMA o', CREATE_TABLE])
          await agree(text)
        let columns = ['a', 'b', 'c']
        for (let id = 0; id < ALTERS_PER_TABLE; id++) {
          if ((await agree(randomAlter(random, columns))) !== null) succeeded++
          for (const text of OBSERVATIONS) {
            const rows = (await agree(text)) ?? assert.fail(text)
            history.pop()
            if (text.includes('column_name'))
              columns = rows.map(([name]) => `${name}`).filter((it) => it !== 'id')
          }
          await agree(randomInsert(random, id, columns))
        }
      }
      const share = succeeded / (ALTERED_TABLES * ALTERS_PER_TABLE)
      assert.ok(share > 0.2 && share < 0.8, `${succeeded} statements succeeded`)
    },
  )
})
