/**
 * `npm run sim:seeds [-- BUG... --seeds N]`: checks the stored seed of each injected bug, searches for a new one where
 * it is stale, and rewrites injected-bug-seeds.json. It runs one worker thread for each core.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { must } from '../lib/assert.ts'
import {
  INJECTED_BUG_CASES,
  type InjectedBugCase,
  SEEDS_FILE,
  simulateWithBug,
  storedSeeds,
} from './node-sim/injected-bug-cases.ts'

interface Trial {
  readonly name: string
  readonly seed: number
  readonly withBug: boolean
}

if (isMainThread) process.exitCode = await main()
else parentPort?.on('message', (trial: Trial) => parentPort?.postMessage(runTrial(trial)))

async function main(): Promise<number> {
  const { values, positionals: names } = parseArgs({
    options: { seeds: { type: 'string', default: '500' } },
    allowPositionals: true,
  })
  const unknown = names.find((name) => !INJECTED_BUG_CASES.some((bugCase) => bugCase.name === name))
  if (unknown !== undefined || !/^\d+$/.test(values.seeds)) {
    console.error(unknown === undefined ? '--seeds takes a number' : `There is no injected bug ${unknown}`)
    return 2
  }
  const workers = Array.from({ length: availableParallelism() }, () => new Worker(new URL(import.meta.url)))
  const seeds = storedSeeds()
  let status = 0
  const cases = INJECTED_BUG_CASES.filter(({ name }) => names.length === 0 || names.includes(name))
  const stale: InjectedBugCase[] = []
  await share(workers, cases, async (worker, bugCase) => {
    const seed = seeds[bugCase.name]
    if (seed === undefined || !(await findsBug(worker, bugCase, seed))) stale.push(bugCase)
  })
  console.log(
    `${stale.length} of ${cases.length} seeds are stale: ${stale.map(({ name }) => name).join(', ')}`,
  )
  for (const bugCase of stale) {
    const seed = await search(workers, bugCase, Number(values.seeds))
    console.log(`${bugCase.name}: ${seed === null ? `NOT FOUND in ${values.seeds} seeds` : `seed ${seed}`}`)
    if (seed === null) status = 1
    else seeds[bugCase.name] = seed
    const entries = INJECTED_BUG_CASES.map(({ name }) => [name, seeds[name]])
    writeFileSync(SEEDS_FILE, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`)
  }
  await Promise.all(workers.map((worker) => worker.terminate()))
  return status
}

/** The lowest seed up to `last` that finds the bug and has no violation without it. */
async function search(
  workers: readonly Worker[],
  bugCase: InjectedBugCase,
  last: number,
): Promise<number | null> {
  const found: number[] = []
  function* seeds(): Generator<number> {
    for (let seed = 1; seed <= last && found.length === 0; seed++) yield seed
  }
  await share(workers, seeds(), async (worker, seed) => {
    if (!(await findsBug(worker, bugCase, seed))) return
    const violation = await ask(worker, { name: bugCase.name, seed, withBug: false })
    if (violation === null) found.push(seed)
    else console.log(`${bugCase.name}: seed ${seed} FAILS WITHOUT THE BUG: ${violation}`)
  })
  return found.length === 0 ? null : Math.min(...found)
}

async function findsBug(worker: Worker, { name, finding }: InjectedBugCase, seed: number): Promise<boolean> {
  const violation = await ask(worker, { name, seed, withBug: true })
  if (violation === null) return false
  if (finding.test(violation)) return true
  console.log(`${name}: seed ${seed} reports something else: ${violation.split('\n')[0]}`)
  return false
}

/** Each worker takes the next item as soon as it is free. */
async function share<Item>(
  workers: readonly Worker[],
  items: Iterable<Item>,
  handle: (worker: Worker, item: Item) => Promise<void>,
): Promise<void> {
  const queue = items[Symbol.iterator]()
  await Promise.all(
    workers.map(async (worker) => {
      for (let next = queue.next(); next.done !== true; next = queue.next()) await handle(worker, next.value)
    }),
  )
}

async function ask(worker: Worker, trial: Trial): Promise<string | null> {
  worker.postMessage(trial)
  const [violation] = await once(worker, 'message')
  return violation
}

function runTrial({ name, seed, withBug }: Trial): string | null {
  const bugCase = must(
    INJECTED_BUG_CASES.find((one) => one.name === name),
    'case',
  )
  return withBug ? simulateWithBug(bugCase, seed) : bugCase.simulate(seed)
}
