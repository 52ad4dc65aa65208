/** The order in which SORT puts elements: by numbers or by bytes, their own or those that stand for them. */
import { parseDouble } from '../../commands/doubles.ts'
import { PRICE, type Work } from '../../state/work.ts'

/** An element, and what it is compared by. */
interface Item {
  readonly element: Buffer
  readonly number: number
  /** Null: the pattern led to nothing. */
  readonly text: Buffer | null
}

/** Null: what should be a number is none. `weights` stand for the elements; null: they stand for themselves. */
export function sorted(
  work: Work,
  elements: readonly Buffer[],
  weights: readonly (Buffer | null)[] | null,
  isByText: boolean,
  isDescending: boolean,
): Buffer[] | null {
  const lengthOf = (texts: readonly (Buffer | null)[]): number =>
    texts.reduce((sum, text) => sum + (text?.length ?? 0), 0)
  const bytes = lengthOf(elements) + lengthOf(weights ?? [])
  work.sort(elements.length, bytes)
  if (!isByText) work.charge(elements.length * 3 * PRICE.object + bytes * PRICE.scannedByte)
  const items: Item[] = []
  for (const [i, element] of elements.entries()) {
    const text = weights === null ? element : (weights[i] ?? null)
    const number = isByText || text === null ? 0 : numberOf(text)
    if (number === null) return null
    items.push({ element, number, text })
  }
  const compare = isByText ? compareTexts : compareNumbers
  items.sort(isDescending ? (a, b) => -compare(a, b) : compare)
  return items.map(({ element }) => element)
}

/** Elements without a number count as 0; of equal numbers their bytes decide. */
function compareNumbers(a: Item, b: Item): number {
  if (a.number !== b.number) return a.number < b.number ? -1 : 1
  return a.element.compare(b.element)
}

/** Elements without a text come first; those with equal ones stay as they stood. */
function compareTexts({ text: a }: Item, { text: b }: Item): number {
  if (a !== null && b !== null) return a.compare(b)
  return (a === null ? 0 : 1) - (b === null ? 0 : 1)
}

/** As C reads it: up to a zero byte, behind spaces; nothing is 0. */
function numberOf(text: Buffer): number | null {
  const zero = text.indexOf(0)
  const end = zero < 0 ? text.length : zero
  let start = 0
  while (start < end && isSpace(text[start] as number)) start++
  return end === 0 ? 0 : parseDouble(text.subarray(start, end))
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d)
}
