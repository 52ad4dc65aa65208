/**
 * Character escaping with cost accounting. Matches are handled one at a time, because String.replace() finds all of
 * them before its first callback. Text made only of special characters would exhaust memory before anything was
 * charged.
 */
import type { LuaBudget } from './budget.ts'

/** In units of the cost meter: scanning and then copying one byte. */
const BYTE_COST = 3

/** Replaces each match of `special`, a global regular expression for one character, with the result of `mark`. */
export function escapeEach(
  budget: LuaBudget,
  text: string,
  special: RegExp,
  mark: (char: string) => string,
): string {
  budget.charge(text.length * BYTE_COST)
  const borrowed = budget.borrowedBytes
  const parts: string[] = []
  let from = 0
  special.lastIndex = 0
  while (special.test(text)) {
    const at = special.lastIndex - 1
    budget.addPart(parts, text.slice(from, at))
    budget.addPart(parts, mark(text[at] as string))
    from = at + 1
  }
  if (from === 0) return text
  parts.push(text.slice(from))
  budget.giveBack(borrowed)
  // The copy stays alive until the caller has built its result from it.
  budget.borrow(text.length + 3 * parts.length)
  return parts.join('')
}
