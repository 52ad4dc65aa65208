/** The encoding that OBJECT ENCODING reports for a list. It follows Redis' rules, which count listpack bytes (C5). */
import type { CommandContext } from '../../context.ts'
import { type CollectionHead, Encoding } from '../../keyspace/collections/head.ts'
import { PACKED_FRAME_SIZE, packedSizeOf } from '../../keyspace/collections/listpack-size.ts'

const KiB = 1024
/** What -1 to -5 stand for in `list-max-listpack-size`. */
const SIZES = [4 * KiB, 8 * KiB, 16 * KiB, 32 * KiB, 64 * KiB] as const
/** The byte limit that still applies when the setting limits the number of elements. */
const SAFE_SIZE = 8 * KiB
/** Redis' estimate of the overhead of one more element. */
const ELEMENT_FRAME_SIZE = 8

/** The limits of one listpack. */
interface Limit {
  readonly bytes: number
  readonly elements: number
}

function limitOf({ settings }: CommandContext): Limit {
  const size = settings.limit('list-max-listpack-size')
  if (size >= 0) return { bytes: SAFE_SIZE, elements: Math.max(1, size) }
  return { bytes: SIZES[Math.min(-size, SIZES.length) - 1] as number, elements: Number.POSITIVE_INFINITY }
}

function exceeds(limit: Limit, bytes: number, elements: number): boolean {
  return bytes > limit.bytes || elements > limit.elements
}

/** Updates the encoding before `elements` are added. */
export function growEncoding(
  context: CommandContext,
  head: CollectionHead,
  elements: readonly Buffer[],
): void {
  if (head.encoding === Encoding.quicklist) return
  let bytes = PACKED_FRAME_SIZE + head.bytes
  for (const { length } of elements) bytes += length
  if (exceeds(limitOf(context), bytes, head.members + elements.length)) head.encoding = Encoding.quicklist
}

/** Updates the encoding after a removal. As in Redis, it reverts only below half the limit, to avoid flapping. */
export function shrinkEncoding(context: CommandContext, head: CollectionHead): void {
  if (head.encoding !== Encoding.quicklist) return
  const { bytes, elements } = limitOf(context)
  const half = {
    bytes: elements === Number.POSITIVE_INFINITY ? bytes / 2 : bytes,
    elements: Math.floor(elements / 2),
  }
  if (!exceeds(half, PACKED_FRAME_SIZE + head.bytes, head.members)) head.encoding = Encoding.listpack
}

/** The encoding of a bulk-loaded list: a listpack if the elements would fit in one when pushed one by one. */
export function encodingOfNew(context: CommandContext, elements: readonly Buffer[]): Encoding {
  const limit = limitOf(context)
  let bytes = PACKED_FRAME_SIZE
  for (const [i, element] of elements.entries()) {
    const { length } = element
    const isFull = i > 0 && exceeds(limit, bytes + length + ELEMENT_FRAME_SIZE, i + 1)
    if (isFull || length > limit.bytes) return Encoding.quicklist
    bytes += packedSizeOf(element, 0, length)
  }
  return exceeds(limit, bytes, elements.length) ? Encoding.quicklist : Encoding.listpack
}
