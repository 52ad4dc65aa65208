/** Tests of listing cursors: lease expiry, eviction order, and release of every snapshot. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Listing, PageOptions } from '../../../api/listing.ts'
import { limits } from '../../../protocol/limits.ts'
import { ManualClock } from '../../../testing/frontends/manual-clock.ts'
import { ListingCursors, type PagePosition } from './cursors.ts'

const page: PageOptions = {
  from: Buffer.from('a'),
  to: null,
  reverse: false,
  limit: 1,
  maxBytes: 1,
  keysOnly: false,
}

/** The first page of a listing whose snapshot records its release. */
function firstPage(released: string[], name: string): PagePosition {
  const snapshot: Listing = {
    revision: 1,
    timeMs: 0,
    page: () => {},
    release: () => released.push(name),
  }
  return {
    listing: { snapshot, database: 0, reverse: false, keysOnly: false, user: 'default' },
    number: 1,
    page,
  }
}

test('a lease lasts 60 s from its last use, then the snapshot is let go', () => {
  const clock = new ManualClock()
  const cursors = new ListingCursors(clock)
  const released: string[] = []
  const cursor = cursors.next('node1', firstPage(released, 'a'), page)
  clock.pass(59_000)
  assert.equal(cursors.find('node1', cursor).kind, 'found')
  clock.pass(59_000)
  assert.equal(cursors.find('node1', cursor).kind, 'found')
  clock.pass(60_000)
  assert.equal(cursors.find('node1', cursor).kind, 'gone')
  assert.deepEqual([released, cursors.size, clock.timers], [['a'], 0, 0])
})

test('a page can be asked for again, the one before it not', () => {
  const cursors = new ListingCursors(new ManualClock())
  const first = firstPage([], 'a')
  const second = cursors.next('node1', first, page)
  const found = cursors.find('node1', second)
  assert.ok(found.kind === 'found')
  const third = cursors.next('node1', found.position, page)
  assert.notEqual(third, second)
  assert.equal(cursors.find('node1', second).kind, 'found')
  const next = cursors.find('node1', third)
  assert.ok(next.kind === 'found')
  cursors.next('node1', next.position, page)
  assert.equal(cursors.find('node1', second).kind, 'gone')
  assert.equal(cursors.size, 1)
})

test('R20: beyond the limit the listing that was unused for longest goes', () => {
  const cursors = new ListingCursors(new ManualClock())
  const released: string[] = []
  const all = Array.from({ length: limits.listingCursors }, (_, i) =>
    cursors.next('node1', firstPage(released, String(i)), page),
  )
  assert.equal(cursors.find('node1', all[0] ?? '').kind, 'found')
  cursors.next('node1', firstPage(released, 'one more'), page)
  assert.deepEqual(released, ['1'])
  assert.equal(cursors.size, limits.listingCursors)
})

test('a cursor says which node has it; another is told so', () => {
  const cursors = new ListingCursors(new ManualClock())
  const cursor = cursors.next('node1', firstPage([], 'a'), page)
  assert.deepEqual(cursors.find('node2', cursor), { kind: 'elsewhere', node: 'node1' })
  for (const text of ['', 'x', cursor.slice(1), `${cursor}!`, cursor.replace('.', '')]) {
    assert.notEqual(cursors.find('node1', text).kind, 'found', text)
  }
})

test('a listing that ends, and the end of the node, let snapshots go', () => {
  const clock = new ManualClock()
  const cursors = new ListingCursors(clock)
  const released: string[] = []
  const first = firstPage(released, 'a')
  cursors.end(first.listing)
  const second = firstPage(released, 'b')
  cursors.next('node1', second, page)
  cursors.end(second.listing)
  cursors.next('node1', firstPage(released, 'c'), page)
  cursors.close()
  assert.deepEqual([released, cursors.size, clock.timers], [['a', 'b', 'c'], 0, 0])
})
