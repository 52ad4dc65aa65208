/**
 * GET and POST /kv/range: start inclusive, end exclusive, all keys of one moment. The answer is written page by page as
 * the client takes it, so that no range is too large for memory.
 */
import { Readable } from 'node:stream'
import type { ListingEntry, PinnedSnapshot } from '../../../api/listing.ts'
import type { Timer } from '../../../lib/clock.ts'
import { limits } from '../../../protocol/limits.ts'
import { elementPieces, jsonText } from '../../http/answers/json-pieces.ts'
import { roomOf, sizeOf } from '../../http/answers/page-room.ts'
import { sendPieces } from '../../http/answers/send-pieces.ts'
import { whenOver } from '../../http/answers/when-over.ts'
import { type Call, type ReservedPage, readPage } from '../../http/call.ts'
import { ProblemError } from '../../http/problem.ts'
import { readFreshest } from '../freshness.ts'
import { DATABASE } from '../http.ts'

const HEAD = '{"success":true,"items":['
const TAIL = ']}\n'
/** A page is in memory for a client that does not read; the answer has as many of them as it takes. */
const PAGE = { limit: 500, maxBytes: 256 * 1024 } as const

/** Long answers at a time: each pins a snapshot until it is taken, and others want to list, too. */
const STREAMS_MAX = limits.openSnapshots / 4

export interface Bounds {
  readonly start: Buffer
  /** Null: to the last key. */
  readonly end: Buffer | null
}

/** `streams`: the long answers that are under way at this node. */
export async function sendRange(call: Call, bounds: Bounds, streams: Set<Readable>): Promise<void> {
  const { door, reply } = call
  const room = await call.reservePage(PAGE)
  const range = { from: bounds.start, to: bounds.end }
  const { snapshot, error } = await readFreshest(call, (reading) => call.snapshot(DATABASE, range, reading))
  if (snapshot === null) throw new ProblemError(error, '')
  const pages = pagesOf(call, snapshot, bounds, room)
  // What fails before the first page can still be said.
  const { value: page } = await pages.next()
  if (page?.isLast !== false) {
    await pages.return(undefined)
    reply.code(200).header('content-type', 'application/json')
    return void sendPieces(door.httpReplies, reply, elementPieces(HEAD, itemsOf(page), TAIL))
  }
  if (streams.size >= STREAMS_MAX) {
    await pages.return(undefined)
    throw new ProblemError('OVERLOADED', '')
  }
  const stream = streamOf(call, page, pages)
  streams.add(stream)
  // A client that is gone before the first byte never starts the generator, whose end releases the snapshot.
  stream.once('close', () => {
    streams.delete(stream)
    void pages.return(undefined)
  })
  whenOver(reply.raw, () => stream.destroy())
  reply.code(200).header('content-type', 'application/json').send(stream)
}

type Pages = AsyncGenerator<Page, undefined>

/** A snapshot holds memory and files: who does not take a page in the time of a lease is cut off. */
function streamOf({ door, reply }: Call, first: Page, pages: Pages): Readable {
  const { clock, httpReplies } = door
  const begin = (): Timer => clock.setTimer(limits.cursorLeaseMs, () => stream.destroy())
  const stream: Readable = Readable.from(
    body(first, pages, { begin, sent: () => httpReplies.sent(reply.raw) }),
  )
  return stream
}

interface Lease {
  begin(): Timer
  /** The client has taken what was given so far. */
  sent(): void
}

/** An error here cuts the connection: the client sees that the answer is not whole. */
async function* body(first: Page, pages: Pages, lease: Lease): AsyncGenerator<Buffer> {
  let timer = lease.begin()
  const renewed = (piece: Buffer): Buffer => {
    lease.sent()
    timer.cancel()
    timer = lease.begin()
    return piece
  }
  try {
    for (const piece of elementPieces(HEAD, itemsOf(first), '')) yield renewed(piece)
    for await (const page of pages) {
      for (const piece of elementPieces(',', itemsOf(page), '')) yield renewed(piece)
    }
    yield renewed(Buffer.from(TAIL))
  } finally {
    timer.cancel()
  }
}

interface Page {
  readonly entries: readonly ListingEntry[]
  readonly isLast: boolean
}

/** Pages that are not empty; releases the snapshot in the end, whatever ends it. */
async function* pagesOf(
  call: Call,
  snapshot: PinnedSnapshot,
  { start, end }: Bounds,
  room: ReservedPage,
): Pages {
  const { size } = room
  try {
    for (let from: Buffer | null = start; from !== null; ) {
      const options = { from, to: end, reverse: false, ...size, keysOnly: false }
      const { entries, next } = await call.fit(room, async () => {
        const page = await readPage(snapshot, options)
        if (typeof page === 'string') throw new ProblemError('CORRUPT', '')
        // Room for the next one stays.
        return { ...page, bytes: Math.max(roomOf(size).bytes, sizeOf(page.entries)) }
      })
      from = next === null ? null : Buffer.from(next)
      if (entries.length > 0) yield { entries, isLast: from === null }
    }
  } finally {
    snapshot.release()
  }
  return undefined
}

function* itemsOf(page: Page | undefined): Generator<unknown> {
  for (const { key, item } of page?.entries ?? []) {
    yield { key: jsonText(key, 'base64'), value: item.value === null ? null : jsonText(item.value, 'base64') }
  }
}
