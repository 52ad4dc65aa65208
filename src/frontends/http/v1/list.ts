/**
 * GET /v1/kv: lists keys by prefix or range, in pages of one snapshot. The first page pins the snapshot on this node,
 * and the cursor of the next page refers to it.
 */
import type { ListingEntry, PageOptions } from '../../../api/listing.ts'
import { limits } from '../../../protocol/limits.ts'
import { mayReadRange } from '../../gate/authorization.ts'
import { type ApiCall, type ReservedPage, readPage } from '../call.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { JsonList } from '../responses/json-chunks.ts'
import { sizeOf } from '../responses/page-memory.ts'
import type { PagePosition } from './cursors.ts'
import type { NativeApiState } from './native.ts'
import { rangeOf } from './query.ts'
import { databaseOf, readConsistencyOf } from './request.ts'
import { sendJson } from './response.ts'
import { itemJson } from './values.ts'

const DEFAULT_LIMIT = 100
/** The cursor fixes these parameters, so repeating them could only contradict it. */
const FIXED = ['prefix', 'start', 'end', 'reverse', 'keys_only', 'lease_ttl', 'db', 'consistency'] as const

export async function listKeys(call: ApiCall, native: NativeApiState): Promise<void> {
  const { query } = call
  const cursor = query.text('cursor')
  const limit = query.integer('limit', 1, limits.pageKeys, DEFAULT_LIMIT)
  if (cursor !== null) {
    const position = resolveCursor(call, native, cursor, limit)
    return sendPage(call, native, position, await call.reservePage(position.page))
  }
  const reverse = query.flag('reverse')
  const keysOnly = query.flag('keys_only')
  const withLeaseEnds = query.flag('lease_ttl')
  const page = { ...rangeOf(query), reverse, keysOnly, withLeaseEnds, limit, maxBytes: limits.pageBytes }
  const database = databaseOf(call)
  const reading = readConsistencyOf(call)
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
function resolveCursor(
  call: ApiCall,
  { cursors }: NativeApiState,
  cursor: string,
  limit: number,
): PagePosition {
  const extra = FIXED.find((name) => call.query.has(name))
  if (extra !== undefined) throw new ProblemError('BAD_REQUEST', `?${extra} cannot be combined with ?cursor`)
  const found = cursors.find(nodeOf(call), cursor)
  switch (found.kind) {
    case 'malformed':
      throw badRequest('?cursor', cursor, 'the next_cursor of an earlier page')
    case 'gone':
      throw new ProblemError('CURSOR_EXPIRED', '')
    case 'elsewhere': {
      const { node } = found
      const detail = `the cursor belongs to node ${JSON.stringify(node)}; send the request to that node`
      throw new ProblemError('CURSOR_EXPIRED', detail, { node })
    }
    case 'found':
      if (found.position.listing.user !== call.principal.name) throw new ProblemError('CURSOR_EXPIRED', '')
      if (!mayReadRange(call.principal, found.position.page)) throw new ProblemError('FORBIDDEN', '')
      return { ...found.position, page: { ...found.position.page, limit } }
  }
}

/** Items are encoded as the client reads them, so only the raw entries are held in memory. */
async function sendPage(
  call: ApiCall,
  native: NativeApiState,
  position: PagePosition,
  room: ReservedPage,
): Promise<void> {
  const { listing, page } = position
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
  const cursor = isLast ? null : cursors.next(nodeOf(call), position, nextPageOptions(page, next))
  if (cursor !== null) call.reply.header('link', `</v1/kv?cursor=${cursor}&limit=${page.limit}>; rel="next"`)
  call.reply.header('x-kvorum-revision', revision)
  sendJson(call, { items: new JsonList(itemsOf(entries, timeMs)), revision, next_cursor: cursor })
}

function* itemsOf(entries: readonly ListingEntry[], timeMs: number): Generator<unknown> {
  for (const { key, item } of entries) yield itemJson(key, item, timeMs)
}

function nodeOf(call: ApiCall): string {
  return call.frontend.executor.position().node
}

function nextPageOptions(page: PageOptions, next: Buffer): PageOptions {
  // Copied: the bound may be a view of a whole page.
  const bound = Buffer.from(next)
  return page.reverse ? { ...page, to: bound } : { ...page, from: bound }
}
