/**
 * Score changes that a command's arguments describe, for prefetching (collections/prefetch.ts). They are only a hint:
 * conditions such as NX are ignored, and so is whatever the command will refuse.
 */
import { optionWord } from '../../../protocol/arguments.ts'
import { parseDouble } from '../../../protocol/doubles.ts'
import type { ScoreChange } from '../../keyspace/collections/prefetch.ts'
import { scoreOfPoint } from '../geo/geohash.ts'
import { parsePoint } from '../geo/units.ts'

/** A command with more members has enough reads of its own to batch (SortedSet.needLeaves()). */
const MEMBERS_MAX = 64
/** The most option words that come between the key and the first score of a valid ZADD. */
const OPTIONS_MAX = 4
const NONE: readonly ScoreChange[] = []

/** `name` is the command's name, and `args` begin with its key. */
export function scoreChangesOf(name: string, args: readonly Buffer[]): readonly ScoreChange[] {
  switch (name) {
    case 'zadd':
    case 'zincrby': {
      const isIncrement =
        name === 'zincrby' || args.slice(1, -2).slice(0, OPTIONS_MAX).some(isIncrementOption)
      return lastGroups(args, 2, isIncrement, (at) => parseDouble(args[at] as Buffer))
    }
    case 'geoadd':
      return lastGroups(args, 3, false, (at) => {
        const point = parsePoint(args[at] as Buffer, args[at + 1] as Buffer)
        return Buffer.isBuffer(point) ? null : scoreOfPoint(point)
      })
    case 'zrem':
      return args.slice(1, 1 + MEMBERS_MAX).map((member) => ({ member, score: null, isIncrement: false }))
    default:
      return NONE
  }
}

function isIncrementOption(word: Buffer): boolean {
  return optionWord(word) === 'INCR'
}

/** Reads groups of `size` arguments, each of which ends with a member, backwards until it reaches the options. */
function lastGroups(
  args: readonly Buffer[],
  size: number,
  isIncrement: boolean,
  scoreAt: (at: number) => number | null,
): ScoreChange[] {
  const changes: ScoreChange[] = []
  for (let at = args.length - size; at > 0 && changes.length < MEMBERS_MAX; at -= size) {
    const score = scoreAt(at)
    if (score === null) break
    changes.push({ member: args[at + size - 1] as Buffer, score, isIncrement })
  }
  return changes
}
