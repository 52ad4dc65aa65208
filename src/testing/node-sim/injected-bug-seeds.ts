/**
 * Seed cache of the injected bugs. What a seed does changes with the product's timing, so a stored seed only saves a
 * search.
 */
import { readFileSync } from 'node:fs'
import { check } from './violation.ts'

export interface InjectedBugCase {
  /** The key in injected-bug-seeds.json. */
  readonly name: string
  /** Injects the bug, and returns a function that removes it. */
  readonly inject: () => () => void
  /** Runs one seed and returns its violation, if any. */
  readonly simulate: (seed: number) => string | null
  /** What the violation must say. */
  readonly finding: RegExp
}

export const SEEDS_FILE = new URL('./injected-bug-seeds.json', import.meta.url)
/** A search misses a bug that one seed in twenty finds about once in 2,000 times. */
export const SEARCHED_SEEDS = 150

export function storedSeeds(): Record<string, number> {
  return JSON.parse(readFileSync(SEEDS_FILE, 'utf8'))
}

/**
 * Returns the stored seed if it finds the bug, or else the lowest one up to `last` that does, or null. Throws if the
 * new seed also fails without the bug, because it has then found a real one.
 */
export function findSeed(
  bugCase: InjectedBugCase,
  stored: number | undefined,
  last = SEARCHED_SEEDS,
): number | null {
  if (stored !== undefined && findsBug(bugCase, stored)) return stored
  for (let seed = 1; seed <= last; seed++) {
    if (seed === stored || !findsBug(bugCase, seed)) continue
    const violation = bugCase.simulate(seed)
    check(violation === null, () => `Seed ${seed} fails without the bug ${bugCase.name}: ${violation}`)
    return seed
  }
  return null
}

function findsBug({ inject, simulate, finding }: InjectedBugCase, seed: number): boolean {
  const undo = inject()
  try {
    const violation = simulate(seed)
    return violation !== null && finding.test(violation)
  } finally {
    undo()
  }
}
