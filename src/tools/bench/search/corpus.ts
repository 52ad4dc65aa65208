/** The documents and queries of the search benchmark. As in real text, the frequencies of words follow Zipf's law. */

import type { Random } from '../../../lib/random.ts'

export interface SearchTable {
  readonly name: string
  /** The searched column is `value`, and the inserted one is the first. */
  readonly columns: string
  readonly operatorClass: string
  readonly document: (random: Random) => string
  /** By name, what follows WHERE. `document` is one of the table's. */
  readonly searches: Readonly<Record<string, (random: Random, document: string) => string>>
}

const VOCABULARY = 50_000
const [CONSONANTS, VOWELS] = ['bcdfghklmnprstvw', 'aeiou']

/** A pronounceable word. Rarer ones are longer. */
function wordOf(rank: number): string {
  let word = ''
  for (let bits = Math.imul(rank + 1, 0x9e37_79b1) >>> 0; word.length < 4 + Math.log10(rank);) {
    const letters = word.length % 3 === 1 ? VOWELS : CONSONANTS
    word += letters[bits % letters.length]
    bits = Math.floor(bits / letters.length)
  }
  return word
}

function words(random: Random, count: number): string[] {
  return Array.from({ length: count }, () => wordOf(Math.floor(VOCABULARY ** random.float())))
}

/** A word whose rank is between `rank` and twice that. */
function near(random: Random, rank: number): string {
  return wordOf(rank + random.below(rank))
}

const matches = (query: string): string => `value @@ to_tsquery('english', '${query}')`

export const SEARCH_TABLES: readonly SearchTable[] = [
  {
    name: 'articles',
    columns: "body text, value tsvector GENERATED ALWAYS AS (to_tsvector('english', body)) STORED",
    operatorClass: 'tsvector_ops',
    document: (random) => words(random, 30).join(' '),
    searches: {
      'A rare word': (random) => matches(near(random, 10_000)),
      'A rare and a common word': (random) => matches(`${near(random, 5)} & ${near(random, 10_000)}`),
      'Two words, each in 1%': (random) => matches(`${near(random, 140)} & ${near(random, 280)}`),
      'A phrase': (random) => matches(`${near(random, 1_000)} <-> ${near(random, 20)}`),
      'A prefix': (random) => matches(`${near(random, 10_000).slice(0, 6)}:*`),
      'The ten best by rank': (random) => {
        const query = `${near(random, 10_000)} | ${near(random, 10_000)}`
        return `${matches(query)} ORDER BY ts_rank(value, to_tsquery('english', '${query}')) DESC, id LIMIT 10`
      },
    },
  },
  {
    name: 'names',
    columns: 'value text',
    operatorClass: 'gin_trgm_ops',
    document: (random) => `${near(random, 1_000)} ${near(random, 10_000)}`,
    searches: {
      'ILIKE with a substring': (_random, name) => `value ILIKE '%${name.slice(-7)}%'`,
      'Similarity with a typo': (_random, name) => `value % '${name.slice(0, 3)}${name.slice(4)}'`,
    },
  },
  {
    name: 'events',
    columns: 'value jsonb',
    operatorClass: 'jsonb_ops',
    document: (random) =>
      JSON.stringify({
        type: near(random, 5),
        user: { id: random.below(5_000), plan: near(random, 3) },
        [near(random, 5_000)]: true,
      }),
    searches: {
      'jsonb @>': (random) => `value @> '{"user": {"id": ${random.below(5_000)}}}'`,
      'jsonb @> with a common value': (random) =>
        `value @> '{"type": "${near(random, 5)}", "user": {"id": ${random.below(5_000)}}}'`,
      'jsonb ?': (random) => `value ? '${near(random, 5_000)}'`,
    },
  },
  {
    name: 'tags',
    columns: 'value text[]',
    operatorClass: 'array_ops',
    document: (random) => `{${words(random, 4)}}`,
    searches: {
      'Array @>': (random) => `value @> '{${near(random, 500)},${near(random, 2)}}'`,
      'Array &&': (random) => `value && '{${near(random, 2_000)},${near(random, 2_000)}}'`,
    },
  },
]
