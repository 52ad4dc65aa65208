/**
 * GET /v1/kv: lists keys by prefix or range, in pages of one snapshot. The first page pins the snapshot on this node,
 * and the cursor of the next page refers to it.
 */
import type { ListingEntry, PageOptions } from '../../../api/listing.ts'
import { limits } from '../../../protocol/limits.ts'
import { mayReadRange } from '../../gate/judge.ts'
import { JsonList } from '../answers/json-pieces.ts'
import { sizeOf } from '../answers/page-room.ts'
import { type Call, type ReservedPage, readPage } from '../call.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { sendJson } from './answer.ts'
import { databaseOf, readingOf } from './ask.ts'
import type { Place } from './cursors.ts'
import type { Native } from './native.ts'
import { rangeOf } from './range.ts'
import { itemJson } from './values.ts'

const DEFAULT_LIMIT = 100
/** The cursor fixes these parameters, so repeating them could only contradict it. */
const FIXED = ['prefix', 'start', 'end', 'reverse', 'keys_only', 'db', 'consistency'] as const

export async function listKeys(call: Call, native: Native): Promise<void> {
  const { query } = call
  const cursor = query.text('cursor')
  const limit = query.integer('limit', 1, limits.pageKeys, DEFAULT_LIMIT)
  if (cursor !== null) {
    const place = placeOf(call, native, cursor, limit)
    return sendPage(call, native, place, await call.reservePage(place.page))
  }
  const reverse = query.flag('reverse')
  const keysOnly = query.flag('keys_only')
  const page = { ...rangeOf(query), reverse, keysOnly, limit, maxBytes: limits.pageBytes }
  const database = databaseOf(call)
  const reading = readingOf(call)
  const room = await call.reservePage(page)
  const { snapshot, error } = await call.snapshot(database, page, reading)
  if (snapshot === null) throw new ProblemError(error, '')
  const listing = { snapshot, database, reverse, keysOnly, user: call.principal.name }
  try {
    await sendPage(call, native, { listing, number: 1, page }, room)
  } catch (failure) {
    // No cursor was issued, so release the snapshot now.
    native.cursors.end(listing)
    throw failure
  }
}

/** Resolves the cursor from an earlier page. */
function placeOf(call: Call, { cursors }: Native, cursor: string, limit: number): Place {
  const extra = FIXED.find((name) => call.query.has(name))
  if (extra !== undefined) throw new ProblemError('BAD_REQUEST', `?${extra} cannot stand beside ?cursor`)
  const found = cursors.find(nodeOf(call), cursor)
  switch (found.kind) {
    case 'malformed':
      throw badRequest('?cursor', cursor, 'the next_cursor of an earlier page')
    case 'gone':
      throw new ProblemError('CURSOR_EXPIRED', '')
    case 'elsewhere': {
      const { node } = found
      const detail = `the cursor belongs to node ${JSON.stringify(node)}: ask that one`
      throw new ProblemError('CURSOR_EXPIRED', detail, { node })
    }
    case 'found':
      if (found.place.listing.user !== call.principal.name) throw new ProblemError('CURSOR_EXPIRED', '')
      if (!mayReadRange(call.principal, found.place.page)) throw new ProblemError('FORBIDDEN', '')
      return { ...found.place, page: { ...found.place.page, limit } }
  }
}

/** Items are encoded as the client reads them, so only the raw entries are held in memory. */
async function sendPage(call: Call, native: Native, place: Place, room: ReservedPage): Promise<void> {
  const { listing, page } = place
  const { cursors } = native
  const { entries, next } = await call.fit(room, async () => {
    const read = await readPage(listing.snapshot, { ...page, ...room.size })
    if (typeof read !== 'string') return { ...read, bytes: sizeOf(read.entries) }
    cursors.end(listing)
    throw new ProblemError(read === 'gone' ? 'CURSOR_EXPIRED' : 'CORRUPT', '')
  })
  const { revision, timeMs } = listing.snapshot
  // A disconnected client needs no next page.
  const isLast = next === null || call.isGone
  if (isLast) cursors.end(listing)
  const cursor = isLast ? null : cursors.next(nodeOf(call), place, behind(page, next))
  if (cursor !== null) call.reply.header('link', `</v1/kv?cursor=${cursor}&limit=${page.limit}>; rel="next"`)
  call.reply.header('x-kvorum-revision', revision)
  sendJson(call, { items: new JsonList(itemsOf(entries, timeMs)), revision, next_cursor: cursor })
}

function* itemsOf(entries: readonly ListingEntry[], timeMs: number): Generator<unknown> {
  for (const { key, item } of entries) yield itemJson(key, item, timeMs)
}

function nodeOf(call: Call): string {
  return call.door.executor.position().node
}

function behind(page: PageOptions, next: Buffer): PageOptions {
  // Copied: the bound may be a view of a whole page.
  const bound = Buffer.from(next)
  return page.reverse ? { ...page, to: bound } : { ...page, from: bound }
}
