/**
 * `npm run tool -- sim-seeds [NAME... --seeds N]`: checks the stored seeds of the regression corpus and of injected
 * bugs, searches for a new one where a seed is stale, and rewrites their files. The name `corpus` selects the whole
 * corpus.
 */
import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { CORPUS, CORPUS_SEEDS_FILE, corpusSeeds, findCorpusSeed } from '../testing/node-sim/corpus.ts'
import { INJECTED_BUG_CASES } from '../testing/node-sim/injected-bug-cases.ts'
import { findSeed, SEARCHED_SEEDS, SEEDS_FILE, storedSeeds } from '../testing/node-sim/injected-bug-seeds.ts'

const { values, positionals } = parseArgs({
  options: { seeds: { type: 'string', default: String(SEARCHED_SEEDS) } },
  allowPositionals: true,
})
const names = positionals.flatMap((word) => (word === 'corpus' ? CORPUS.map(({ name }) => name) : [word]))
const unknown = names.find((word) => ![...CORPUS, ...INJECTED_BUG_CASES].some(({ name }) => name === word))
if (unknown !== undefined || !/^\d+$/.test(values.seeds)) {
  console.error(unknown === undefined ? '--seeds takes a number' : `There is no stored seed ${unknown}`)
  process.exit(2)
}
refresh(CORPUS_SEEDS_FILE, corpusSeeds(), CORPUS, findCorpusSeed)
refresh(SEEDS_FILE, storedSeeds(), INJECTED_BUG_CASES, findSeed)

/** Writes the file after each case, so that an interrupted search keeps its results. */
function refresh<Case extends { readonly name: string }>(
  file: URL,
  seeds: Record<string, number>,
  cases: readonly Case[],
  find: (each: Case, stored: number | undefined, last: number) => number | null,
): void {
  for (const each of cases.filter(({ name }) => names.length === 0 || names.includes(name))) {
    const seed = find(each, seeds[each.name], Number(values.seeds))
    console.log(`${each.name}: ${seed === null ? `NOT FOUND in ${values.seeds} seeds` : `seed ${seed}`}`)
    if (seed === null) process.exitCode = 1
    else seeds[each.name] = seed
    const entries = cases.map(({ name }) => [name, seeds[name]])
    writeFileSync(file, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`)
  }
}
