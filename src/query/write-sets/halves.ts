/**
 * Retry in halves (P23): the size of a batch does not predict its cascades, triggers or index tokens, so one that turns
 * out to be too large is split. Only a StatementFailure is retried, and the attempt that throws it must have no effect.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'

type IsTooLarge = (error: StatementError) => boolean

/** Tries `size`, then half of it, and so on. Returns the first result. The failure of a single item is final. */
export function* halveUntilFit<Result>(
  size: number,
  isTooLarge: IsTooLarge,
  attempt: (size: number) => Pauses<Result>,
): Pauses<Result> {
  for (let tried = size; ; tried >>= 1) {
    try {
      return yield* attempt(tried)
    } catch (thrown) {
      if (tried < 2 || !(thrown instanceof StatementFailure && isTooLarge(thrown.error))) throw thrown
    }
  }
}

/**
 * Runs `attempt` on all items, or else on each half in the same way, and returns the results in order. `from` is the
 * position of a part's first item. `after` follows each part that has succeeded, and its failures are final.
 */
export function* inHalves<Item, Result>(
  items: readonly Item[],
  isTooLarge: IsTooLarge,
  attempt: (part: readonly Item[], from: number) => Pauses<Result>,
  after?: (result: Result, part: readonly Item[]) => Pauses,
): Pauses<Result[]> {
  const results: Result[] = []
  // The ends of the parts that remain. That of the next part is the last.
  const ends = [items.length]
  for (let from = 0; ends.length > 0; from = ends.pop() as number) {
    let part = items
    const result = yield* halveUntilFit((ends.at(-1) as number) - from, isTooLarge, (size) => {
      if (from + size !== ends.at(-1)) ends.push(from + size)
      if (size < items.length) part = items.slice(from, from + size)
      return attempt(part, from)
    })
    results.push(result)
    if (after !== undefined) yield* after(result, part)
  }
  return results
}
