/** P5: generated regular expressions find the same matches and groups as in a real PostgreSQL server. */
import assert from 'node:assert/strict'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { startReferenceServer } from '../../testing/postgres/reference-server.ts'
import { answerLines } from '../../testing/postgres/scripts.ts'

const PATTERNS = Number(process.env.REGEX_PATTERNS ?? 3000)
const CHARACTERS = ['a', 'a', 'b', 'b', 'c', '.', '[ab]', '[^a]', '\\w', ' ', 'A', '😀', 'é', '[\\W]']
const CONSTRAINTS = ['^', '$', '\\y', '\\m', '\\M', '\\Y', '(?<=a)', '(?<!b)']
const QUANTIFIERS = ['*', '+', '?', '*', '+', '?', '{2}', '{1,2}', '{0,2}', '{2,}', '{1,1}', '{0}']

function pick<T>(random: Random, items: readonly T[]): T {
  return items[random.below(items.length)] as T
}

function several(count: number, make: () => string, separator = ''): string {
  return Array.from({ length: count }, make).join(separator)
}

function patternOf(random: Random, depth: number, mayBeLazy: boolean): string {
  const item = (): string => {
    if (random.below(14) === 0) return pick(random, CONSTRAINTS)
    const atom =
      depth > 0 && random.below(2) === 0
        ? `(${pick(random, ['', '', '?:'])}${patternOf(random, depth - 1, mayBeLazy)})`
        : pick(random, CHARACTERS)
    if (random.below(2) === 0) return atom
    return atom + pick(random, QUANTIFIERS) + (mayBeLazy && random.below(3) === 0 ? '?' : '')
  }
  return several(
    pick(random, [1, 1, 1, 2, 2, 3]),
    () => several(pick(random, [0, 1, 1, 2, 2, 2, 3, 3]), item),
    '|',
  )
}

function statementOf(random: Random): string {
  const pattern = patternOf(random, 1 + random.below(3), random.below(2) === 0)
  const text = (): string => several(random.below(9), () => pick(random, [...'aaaabbbc A\n😀é']))
  const flags = pick(random, ['', '', '', 'i', 'n'])
  const collation = pick(random, ['C', 'C', 'en-x-icu'])
  return `SELECT t, regexp_match(t, '${pattern}', '${flags}'),
    regexp_replace(t, '${pattern}', '<\\&:\\1:\\2>', 'g${flags}')
    FROM (VALUES ${several(8, () => `('${text()}')`, ', ')}) v (s),
      LATERAL (SELECT s COLLATE "${collation}") c (t)`
}

test('P5: generated patterns match and capture as in PostgreSQL', async (t) => {
  const server = await startReferenceServer()
  if (server === null) return t.skip('PostgreSQL is not installed')
  t.after(() => server.stop())
  const [random, session] = [new SeededRandom(1), new LocalSession()]
  const differences: string[] = []
  let compared = 0
  await server.withDatabase(async (client) => {
    // A few patterns take PostgreSQL minutes to compile.
    await client.query("SET statement_timeout = '1s'")
    for (let count = 0; count < PATTERNS; count++) {
      const text = statementOf(random)
      const expected = await client.query(text)
      if ('error' in expected) continue
      compared++
      const [wanted, found] = [answerLines(text, expected), answerLines(text, await session.query(text))]
      const at = wanted.findIndex((line, i) => line !== found[i])
      if (at !== -1) differences.push(`${text.split('\n')[0]}\n  ${wanted[at]}\n  ${found[at]}`)
    }
  })
  assert.ok(compared > 0.95 * PATTERNS, `only ${compared} were compared`)
  const shortest = differences.toSorted((a, b) => a.length - b.length).slice(0, 10)
  server.assertNoDifference(
    differences.length === 0 ? null : `${differences.length} differ:\n${shortest.join('\n')}`,
  )
})
