/**
 * `npm run tool -- postgres-search [count] [seed]` (F22): compares text search and trigrams with PostgreSQL on that
 * many paragraphs of installed documentation, words of each language, and generated texts.
 */

import { must } from '../lib/assert.ts'
import { SeededRandom } from '../lib/random.ts'
import { textSearchConfigs } from '../sql/functions/postgres/text-search/configurations.ts'
import {
  isParagraph,
  manualParagraphs,
  sampleOf,
  translatedMessages,
} from '../testing/postgres/installed-texts.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'
import type { WireAnswer, WireClient } from '../testing/postgres/wire-client.ts'
import { pick } from '../testing/random-choice.ts'

const [count = 10_000, seed = 1] = process.argv.slice(2).map(Number)
const BATCH = 500
const EXAMPLES = 2

const QUERY = 'websearch_to_tsquery(config, search)'
const WEIGHTED = "setweight(to_tsvector(config, left(body, 60)), 'A') || to_tsvector(config, body)"
const OF_TEXTS = {
  tokens: "ARRAY(SELECT tokid || ' ' || token FROM ts_parse('default', body))",
  to_tsvector: 'to_tsvector(config, body)',
  websearch_to_tsquery: QUERY,
  '@@': `to_tsvector(config, body) @@ ${QUERY}`,
  ts_rank: `ts_rank(${WEIGHTED}, ${QUERY}, flags)`,
  ts_rank_cd: `ts_rank_cd(${WEIGHTED}, ${QUERY}, flags)`,
  ts_headline: `ts_headline(config, body, ${QUERY}, options)`,
  similarity: 'similarity(search, body)',
  word_similarity: 'word_similarity(search, body)',
}
/** Generated texts consist of these, which reach every rule of the parser. */
const PIECES = [
  ...'..--//__@@:~+&#;<>"\'=?!eEx17é語𐐷\u0301\u2003\n   ',
  ...'ab cats the .org .de 42 :80 :// .. <b </ /> <!-- --> <style> </style> &#x \\"a'.split(' '),
]

const random = new SeededRandom(seed)
const session = new LocalSession()
const results = new Map<string, { compared: number; differences: string[] }>()

/** Adds a search for some words and phrases of the text. */
function withSearch(config: string, body: string): object {
  const words = body.trim().split(/\s+/)
  const terms = Array.from({ length: 1 + random.below(4) }, () => {
    const at = random.below(words.length)
    const term = random.below(4) === 0 ? `"${words.slice(at, at + 3).join(' ')}"` : words[at]
    return pick(random, ['', '', '', 'or ', 'or ', '-']) + term?.replace(/-{9,}/g, '-')
  })
  const least = 1 + random.below(8)
  const options = [
    pick(random, ['', `MinWords=${least}, MaxWords=${least + 1 + random.below(8)}`]),
    pick(random, ['', `ShortWord=${random.below(7)}`]),
    pick(random, ['', `MaxFragments=${1 + random.below(3)}`]),
    pick(random, ['', '', '', '', 'HighlightAll=true']),
  ]
  return { config, body, search: terms.join(' '), options: options.join(' '), flags: random.below(64) }
}

function rowsOf(answer: WireAnswer): readonly (readonly (string | null)[])[] {
  if ('error' in answer) throw new Error(JSON.stringify(answer.error))
  return answer.rows
}

async function compare(
  client: WireClient,
  subject: string,
  expressions: Readonly<Record<string, string>>,
  inputs: readonly object[],
): Promise<void> {
  for (let from = 0; from < inputs.length; from += BATCH) {
    const batch = inputs.slice(from, from + BATCH)
    const text = `SELECT ${Object.values(expressions).join()} FROM (
      SELECT config::regconfig, body, search, options, flags
      FROM json_to_recordset('${JSON.stringify(batch).replaceAll("'", "''")}')
        AS t (config text, body text, search text, options text, flags int)) inputs`
    const answers = (await Promise.all([client.query(text), session.query(text)])).map(rowsOf)
    for (const [column, name] of Object.keys(expressions).entries()) {
      const result = results.get(`${subject}, ${name}`) ?? { compared: 0, differences: [] }
      results.set(`${subject}, ${name}`, result)
      result.compared += batch.length
      for (const [row, input] of batch.entries()) {
        const [expected, actual] = answers.map((rows) => must(rows[row], 'row')[column])
        if (expected !== actual) result.differences.push(JSON.stringify({ input, expected, actual }, null, 2))
      }
    }
  }
}

async function compareAll(client: WireClient): Promise<void> {
  for (const each of [client, session]) await each.query('CREATE EXTENSION pg_trgm')
  const paragraphs: object[] = []
  for (const { name: config } of textSearchConfigs) {
    const messages = new Set(translatedMessages(config))
    const chosen = sampleOf(
      random,
      [...messages].filter(isParagraph),
      count / (config === 'simple' ? 20 : 100),
    )
    paragraphs.push(...chosen.map((body) => withSearch(config, body)))
    const words = new Set([...messages].join(' ').match(/[\p{L}\p{M}-]+/gu))
    const inputs = sampleOf(random, words, count).map((body) => ({ config, body }))
    await compare(client, 'words', { [config]: OF_TEXTS.to_tsvector }, inputs)
  }
  for (const body of manualParagraphs(random, count - paragraphs.length))
    paragraphs.push(withSearch('english', body))
  await compare(client, 'paragraphs', OF_TEXTS, paragraphs)
  const generated = (): string =>
    Array.from({ length: 1 + random.below(60) }, () => pick(random, PIECES)).join('')
  await compare(
    client,
    'generated',
    OF_TEXTS,
    Array.from({ length: count }, () => withSearch('english', generated())),
  )
}

const server = must(await startReferenceServer(), 'installation of PostgreSQL')
try {
  await server.withDatabase(compareAll, "LC_CTYPE 'C.UTF-8'")
} finally {
  server.stop()
}
for (const [name, { compared, differences }] of results) {
  const shortest = differences.sort((a, b) => a.length - b.length).slice(0, EXAMPLES)
  process.stdout.write([`${name}: ${differences.length} of ${compared} differ`, ...shortest, ''].join('\n'))
}
process.exit([...results.values()].some(({ differences }) => differences.length > 0) ? 1 : 0)
