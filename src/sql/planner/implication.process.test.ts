/** Generated conditions: ON CONFLICT finds each partial index that PostgreSQL finds, and no scan of one loses a row. */
import assert from 'node:assert/strict'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { startReferenceServer } from '../../testing/postgres/reference-server.ts'
import { answerLines } from '../../testing/postgres/scripts.ts'

const OPERATORS = ['=', '=', '<>', '<', '<=', '>', '>=']
const NUMBERS = ['1', '2', '3']
const TEXTS = ["'a'", "'b'", "'c'"]
/** The operands that a predicate is about, with constants of their type. */
const SUBJECTS: readonly (readonly [operands: readonly string[], constants: readonly string[]])[] = [
  [['a'], NUMBERS],
  [['a', 'b'], NUMBERS],
  [['d'], ['1', '1.5', '2.00']],
  [['s'], TEXTS],
  [['v'], TEXTS],
  [['s', 'lower(s)'], TEXTS],
  [['f'], ['true', 'false']],
]
const TABLE = `CREATE TABLE t (k serial, a int, b bigint, d numeric(5, 2), s text, v varchar(5), f boolean);
  INSERT INTO t (a, b, d, s, v, f) SELECT a, b, a / 2.0, chr(96 + a), chr(96 + b), a > 2
  FROM unnest('{0,1,2,3,4,NULL}'::int[]) a, unnest('{0,1,2,3,4,NULL}'::int[]) b`

function conditionOf(random: Random, subject: (typeof SUBJECTS)[number], depth: number): string {
  const pick = (items: readonly string[]): string => items[random.below(items.length)] as string
  const [operands, constants] = subject
  const inner = (): string => `(${conditionOf(random, subject, depth - 1)})`
  if (depth > 0 && random.below(2) === 0)
    return pick([`${inner()} AND ${inner()}`, `${inner()} OR ${inner()}`, `NOT ${inner()}`])
  const [x, list] = [pick(operands), `${pick(constants)}, ${pick(constants)}`]
  if (x === 'f')
    return pick([
      'f',
      'NOT f',
      'f IS NOT NULL',
      'f IS NOT TRUE',
      `f ${pick(['=', '<>'])} ${pick(constants)}`,
      `${pick(constants)} = f`,
    ])
  const array = `'{${list.replaceAll("'", '')}}'`
  return pick([
    `${x} ${pick(OPERATORS)} ${pick(constants)}`,
    `${pick(constants)} ${pick(OPERATORS)} ${x}`,
    `${x} ${pick(OPERATORS)} ${pick(operands.length > 1 ? operands : constants)}`,
    `${x} ${pick(['IN', 'NOT IN'])} (${list})`,
    `${x} ${pick(['= ANY', '<> ALL'])} (${array})`,
    `${x} ${pick(['IS NULL', 'IS NOT NULL', `BETWEEN ${list.replace(',', ' AND')}`])}`,
  ])
}

test('conditions imply the predicates that they imply in PostgreSQL, and no others than they must', async (t) => {
  const server = await startReferenceServer()
  if (server === null) return t.skip('PostgreSQL is not installed')
  t.after(() => server.stop())
  const [random, session] = [new SeededRandom(1), new LocalSession()]
  const differences: string[] = []
  let proofs = 0
  await server.withDatabase(async (client) => {
    const both = (text: string): Promise<string[]> =>
      Promise.all([client, session].map(async (each) => answerLines(text, await each.query(text)).join()))
    await both(TABLE)
    for (let index = 0; index < 200; index++) {
      const subject = SUBJECTS[index % SUBJECTS.length] as (typeof SUBJECTS)[number]
      const predicate = conditionOf(random, subject, 1)
      assert.deepEqual(await both(`CREATE UNIQUE INDEX part ON t (k) WHERE ${predicate}`), ['', ''])
      for (let count = 0; count < 20; count++) {
        const condition = conditionOf(random, subject, 2)
        const answers = await both(
          `INSERT INTO t SELECT * FROM t WHERE false ON CONFLICT (k) WHERE ${condition} DO NOTHING`,
        )
        const [isProven, isFound] = answers.map((answer) => !answer.includes('error'))
        // A plan serves every array, so its elements cannot prove different branches.
        const needsElements = /ANY|ALL/.test(condition) && /OR|NOT \(.*AND/.test(predicate)
        if (isProven && !isFound && !needsElements)
          differences.push(`${condition}  =>  ${predicate}: ${answers[1]}`)
        if (!isFound) continue
        proofs++
        const counts = await both(
          `SELECT count(*), count(*) FILTER (WHERE ${predicate}) FROM t WHERE k > 0 AND (${condition})`,
        )
        assert.match(counts[0] as string, / (\d+) \| \1$/, `${condition} does not imply ${predicate}`)
        assert.equal(counts[1], counts[0], `${condition} with an index of ${predicate}`)
      }
      await both('DROP INDEX part')
    }
  })
  const shortest = differences.toSorted((a, b) => a.length - b.length).slice(0, 30)
  server.assertNoDifference(
    differences.length === 0 ? null : `${differences.length} differ:\n${shortest.join('\n')}`,
  )
  assert.ok(proofs > 500, `only ${proofs} proofs`)
})
