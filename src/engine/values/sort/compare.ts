/** The comparison rules of SORT: numeric or bytewise, by the elements themselves or by their weights. */
import { parseDouble } from '../../../protocol/doubles.ts'
import { PRICE, type Work } from '../../state/work.ts'

/** An element and its sort key. */
interface Item {
  readonly element: Buffer
  readonly number: number
  /** Null if the BY pattern found no value. */
  readonly text: Buffer | null
}

/** Sorts by `weights`, or by the elements themselves if it is null. Returns null if a number cannot be parsed. */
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

/** A missing weight counts as 0. Ties are broken by the bytes of the elements. */
function compareNumbers(a: Item, b: Item): number {
  if (a.number !== b.number) return a.number < b.number ? -1 : 1
  return a.element.compare(b.element)
}

/** Elements without a weight come first. Ties keep their original order. */
function compareTexts({ text: a }: Item, { text: b }: Item): number {
  if (a !== null && b !== null) return a.compare(b)
  return (a === null ? 0 : 1) - (b === null ? 0 : 1)
}

/** Parses as C does: up to a zero byte, skipping leading whitespace. The empty string is 0. */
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
