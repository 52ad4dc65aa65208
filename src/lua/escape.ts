/**
 * Marks characters in a text. One after the other, because String.replace() with a function finds all of them before
 * it calls it for the first: a text of nothing else would fill the memory before anything could be counted.
 */
import type { Budget } from './budget.ts'

/** In units of the cost meter: a byte that the expression passes and that is then copied. */
const BYTE_COST = 3

/** `text` with what `mark` gives for each character that `special`, a global expression of one character, finds. */
export function escapeEach(
  budget: Budget,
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
  // The copy stays until the caller has made its result of it.
  budget.borrow(text.length + 3 * parts.length)
  return parts.join('')
}
