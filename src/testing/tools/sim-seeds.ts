/**
 * `npm run sim:seeds [-- BUG... --seeds N]`: checks the stored seed of each injected bug, searches for a new one where
 * it is stale, and rewrites injected-bug-seeds.json.
 */
import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { INJECTED_BUG_CASES } from '../node-sim/injected-bug-cases.ts'
import { findSeed, SEARCHED_SEEDS, SEEDS_FILE, storedSeeds } from '../node-sim/injected-bug-seeds.ts'

process.exitCode = main()

function main(): number {
  const { values, positionals: names } = parseArgs({
    options: { seeds: { type: 'string', default: String(SEARCHED_SEEDS) } },
    allowPositionals: true,
  })
  const unknown = names.find((name) => !INJECTED_BUG_CASES.some((bugCase) => bugCase.name === name))
  if (unknown !== undefined || !/^\d+$/.test(values.seeds)) {
    console.error(unknown === undefined ? '--seeds takes a number' : `There is no injected bug ${unknown}`)
    return 2
  }
  const seeds = storedSeeds()
  let status = 0
  for (const bugCase of INJECTED_BUG_CASES.filter(({ name }) => names.length === 0 || names.includes(name))) {
    const seed = findSeed(bugCase, seeds[bugCase.name], Number(values.seeds))
    console.log(`${bugCase.name}: ${seed === null ? `NOT FOUND in ${values.seeds} seeds` : `seed ${seed}`}`)
    if (seed === null) status = 1
    else seeds[bugCase.name] = seed
    const entries = INJECTED_BUG_CASES.map(({ name }) => [name, seeds[name]])
    writeFileSync(SEEDS_FILE, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`)
  }
  return status
}
