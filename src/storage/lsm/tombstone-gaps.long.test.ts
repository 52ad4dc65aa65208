/** Tests of tombstone gaps: a gap never hides a row, and scans skip ranges that are known to be deleted. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ByteString } from '../../lib/bytes.ts'
import { SeededRandom } from '../../lib/random.ts'
import { CountedSlice } from '../../testing/counted-slice.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import { numberedKey, StoreFixture } from '../../testing/storage/store-fixture.ts'
import { receiveSnapshot } from '../../testing/storage/store-transfer.ts'
import { GapDiscovery, TombstoneGaps } from './tombstone-gaps.ts'
import type { Row } from './types.ts'

const MANY = 1_000_000
/** More than a synchronous range examines before it gives up. */
const KEYS = 30_000

test('a gap ends where a key is put, and both sides of it stay known', () => {
  const gaps = new TombstoneGaps()
  gaps.add('b', 'f', MANY)
  assert.deepEqual(
    ['a', 'b', 'c', 'f'].map((key) => gaps.behind(key)),
    ['a', 'f', 'f', 'f'],
  )
  gaps.onPut('d')
  assert.deepEqual(
    ['c', 'd', 'd\0', 'e'].map((key) => gaps.behind(key)),
    ['d', 'd', 'f', 'f'],
  )
  gaps.add('d', 'd\0', 1)
  assert.equal(gaps.behind('b'), 'f', 'one deleted key joins what lies around it')
  assert.deepEqual(
    ['g', 'f', 'd', 'b', 'a'].map((key) => gaps.ahead(key)),
    ['g', 'b', 'b', 'b', 'a'],
  )
  gaps.add('x', 'y', 1)
  assert.equal(gaps.behind('x'), 'x', 'a single deleted key is not worth a place')
})

test('whatever is walked through and put, no key with a row lies in a gap', () => {
  const random = new SeededRandom(7)
  const key = (i: number): ByteString => String.fromCharCode(i)
  for (let run = 0; run < 200; run++) {
    const gaps = new TombstoneGaps()
    const rows = new Set<number>()
    for (let step = 0; step < 60; step++) {
      const at = random.below(200)
      if (random.below(2) === 0) {
        rows.add(at)
        gaps.onPut(key(at))
      } else {
        const to = at + 1 + random.below(40)
        for (let i = at; i < to; i++) rows.delete(i)
        gaps.add(key(at), key(to), random.below(2) === 0 ? 1 : MANY)
      }
      for (let i = 0; i < 240; i++) {
        const behind = gaps.behind(key(i))
        assert.ok(behind >= key(i))
        for (const row of rows) assert.ok(row < i || key(row) >= behind, `run ${run}: ${row} lies in a gap`)
      }
    }
  }
})

/** A store whose first KEYS keys are deleted and whose last key exists. */
function emptied(isFlushed: boolean): StoreFixture {
  const fixture = new StoreFixture({ memtableBytes: 64 * 1024 * 1024, blockCacheBytes: 64 * 1024 * 1024 })
  const store = fixture.open()
  for (let i = 0; i <= KEYS; i++) store.put(numberedKey(i), Buffer.from('value'))
  store.endEntry(1, 1)
  if (isFlushed) fixture.flush(1)
  for (let i = 0; i < KEYS; i++) store.put(numberedKey(i), null)
  store.endEntry(2, 1)
  return fixture
}

for (const isFlushed of [false, true]) {
  test(`what one scan found deleted costs the next ones nothing (${isFlushed ? 'tables' : 'memory'})`, () => {
    const fixture = emptied(isFlushed)
    const { store } = fixture
    assert.throws(() => store.range('', null, 1), 'Too much is deleted for one turn')
    const first = (): ByteString[] => fixture.rows('', null, 1).map((row) => row.key)
    assert.deepEqual(first(), [numberedKey(KEYS)])
    // A synchronous range succeeds, because it does not scan the tombstones again.
    assert.deepEqual(
      store.range('', null, 1).map((row) => row.key),
      [numberedKey(KEYS)],
    )
    assert.deepEqual(
      store.range(numberedKey(KEYS / 2), null, 1).map((row) => row.key),
      [numberedKey(KEYS)],
    )
    fixture.entry(3, { [numberedKey(5)]: 'late', [numberedKey(7)]: 'later' })
    assert.deepEqual(
      store.range('', null, 3).map((row) => row.key),
      [numberedKey(5), numberedKey(7), numberedKey(KEYS)],
    )
    fixture.entry(4, { [numberedKey(5)]: null, [numberedKey(7)]: null })
    assert.deepEqual(
      store.range('', null, 1).map((row) => row.key),
      [numberedKey(KEYS)],
    )
    if (isFlushed) fixture.flush(4)
    assert.deepEqual(
      store.range('', null, 1).map((row) => row.key),
      [numberedKey(KEYS)],
    )
  })
}

for (const reverse of [false, true]) {
  test(`listings too begin behind what one of them found deleted${reverse ? ', from the end' : ''}`, () => {
    const fixture = emptied(false)
    const { store } = fixture
    store.put('a', Buffer.from('first'))
    store.endEntry(3, 1)
    const list = (): { keys: ByteString[]; slices: number } => {
      const pin = store.pin()
      const keys: ByteString[] = []
      let slices = 0
      fixture.wait<void>((done) => {
        const step = (): void => {
          slices++
          const outcome = walk.step(new CountedSlice(2_000))
          if (outcome === 'again') step()
          else if (outcome !== 'waiting') done(outcome === 'done' ? null : outcome, undefined)
        }
        const walk = pin.walk({ from: '', to: null, reverse }, ({ key }) => keys.push(key) > 0, step)
        step()
      })
      pin.release()
      return { keys, slices }
    }
    const expected = reverse ? [numberedKey(KEYS), 'a'] : ['a', numberedKey(KEYS)]
    const first = list()
    assert.deepEqual(first.keys, expected)
    assert.ok(first.slices >= 15, `${first.slices} slices`)
    fixture.settle()
    const later = list()
    assert.deepEqual(later.keys, expected)
    assert.ok(later.slices < 5, `${later.slices} slices`)
    const kept = store.pin()
    fixture.entry(4, { [numberedKey(9)]: 'late' })
    assert.equal(list().keys.length, 3)
    const seen: ByteString[] = []
    fixture.wait<void>((done) =>
      kept.scan(
        { from: '', to: null, reverse },
        ({ key }) => seen.push(key) > 0,
        (error) => done(error, undefined),
      ),
    )
    assert.deepEqual(seen, expected, 'a pin stays as it was')
    kept.release()
  })
}

/** Reads two rows and abandons the scan, as a LIMIT does. The scan asks its slice at least once for each record. */
function poll({ store, world }: StoreFixture, reverse: boolean): { keys: ByteString[]; records: number } {
  const pin = store.pin()
  const keys: ByteString[] = []
  let [records, loads] = [0, 0]
  const walk = pin.walk(
    { from: '', to: null, reverse },
    ({ key }) => keys.push(key) > 0,
    () => loads++,
  )
  while (keys.length < 2) {
    const before = loads
    const outcome = walk.step({ shouldContinue: () => ++records > 0 && keys.length < 2 })
    if (outcome === 'waiting') world.runUntil(() => loads > before, 'blocks')
    else assert.equal(outcome, 'again')
  }
  pin.release()
  return { keys, records }
}

for (const reverse of [false, true]) {
  for (const isFlushed of [false, true]) {
    test(`O10: polls skip the deleted jobs after one that is stuck (${JSON.stringify({ reverse, isFlushed })})`, () => {
      const [finished, all] = isFlushed ? [10_000, 15_000] : [100_000, 105_000]
      const job = (n: number): ByteString => numberedKey(reverse ? all - n : n)
      const fixture = new StoreFixture({ memtableBytes: 64 * 1024 * 1024, blockCacheBytes: 64 * 1024 * 1024 })
      const store = fixture.open()
      for (let n = 0; n <= all; n++) store.put(job(n), Buffer.from('value'))
      store.endEntry(1, 1)
      if (isFlushed) fixture.flush(1)
      for (let index = 2, next = 1, end = finished; end < all; index++, end += 100) {
        while (next < end) store.put(job(next++), null)
        store.endEntry(index, 1)
        const { keys, records } = poll(fixture, reverse)
        assert.deepEqual(keys, [job(0), job(next)])
        assert.ok(
          end === finished ? records > 0.9 * finished : records < 500,
          `${records} records at job ${end}`,
        )
        fixture.settle()
      }
    })
  }
}

test('O10: one discovery runs at a time, and overlapping requests are combined', () => {
  const scans: string[] = []
  const running: (() => void)[] = []
  const { request } = new GapDiscovery((from, to, done) => {
    scans.push(from + to)
    running.push(done)
  })
  for (const [from = '', to = ''] of ['bc', 'bd', 'xy', 'be', 'ac']) request(from, to)
  assert.deepEqual(scans, ['bc'])
  for (const done of running) done()
  assert.deepEqual(scans, ['bc', 'ae', 'xy'])
})

test('an installed snapshot has its own rows where the state before had a gap', () => {
  const world = new SimWorld(1)
  const leader = new StoreFixture({ world, name: 'leader' })
  const follower = new StoreFixture({ world, name: 'follower' })
  leader.open()
  follower.open()
  for (const { store } of [leader, follower]) {
    for (let i = 0; i < 1_000; i++) store.put(numberedKey(i), Buffer.from('value'))
    store.endEntry(1, 1)
  }
  leader.flush(1)
  for (let i = 0; i < 1_000; i++) follower.store.put(numberedKey(i), null)
  follower.store.endEntry(2, 1)
  assert.deepEqual(follower.rows(), [])
  const snapshot = leader.store.snapshot()
  receiveSnapshot(leader, follower, snapshot)
  follower.wait<void>((done) => follower.store.install(snapshot.manifest, done))
  assert.equal(follower.rows().length, 1_000)
})

test('a queue that is taken from the front stays fast: each deletion is walked over once', () => {
  const fixture = emptied(false)
  const { store } = fixture
  fixture.rows('', null, 1)
  for (let i = 0; i < KEYS; i++) store.put(`queue-${numberedKey(i)}`, Buffer.from('value'))
  store.endEntry(3, 1)
  for (let i = 0; i < KEYS; i++) {
    const [row] = store.range('queue-', null, 1)
    assert.equal(row?.key, `queue-${numberedKey(i)}`)
    store.put(row?.key as ByteString, null)
  }
  store.endEntry(4, 1)
  assert.deepEqual(store.range('queue-', null, 1), [])
})

test('ranges and listings say what a map says, whatever is written, dropped and flushed while they are read', () => {
  for (let seed = 1; seed <= 12; seed++) {
    const random = new SeededRandom(seed)
    const fixture = new StoreFixture({ seed, blockCacheBytes: 8 * 1024, tableBytes: 16 * 1024 })
    const store = fixture.open()
    const model = new Map<ByteString, string>()
    const within = (from: ByteString, to: ByteString | null): string[][] => {
      const found = [...model].filter(([key]) => key >= from && (to === null || key < to))
      return found.sort(([a], [b]) => (a < b ? -1 : 1))
    }
    let open = 0
    const read = (): void => {
      open++
      const from = numberedKey(random.below(1_200))
      const to = random.below(3) === 0 ? null : numberedKey(random.below(1_500))
      if (to !== null && to <= from) return void open--
      const limit = 1 + random.below(400)
      store.fetchRange(from, to, limit, (error, rows) => {
        assert.equal(error, null)
        const found = rows.map(({ key, value }) => [key, String(value)])
        assert.deepEqual(found, within(from, to).slice(0, limit), `seed ${seed}`)
        open--
      })
    }
    const list = (): void => {
      open++
      const from = numberedKey(random.below(1_200))
      const reverse = random.below(2) === 0
      const expected = within(from, null)
      const pin = store.pin()
      const seen: string[][] = []
      const visit = ({ key, value }: Row): boolean => seen.push([key, String(value)]) > 0
      pin.scan({ from, to: null, reverse }, visit, (error) => {
        assert.equal(error, null)
        assert.deepEqual(reverse ? seen.toReversed() : seen, expected, `seed ${seed}, pinned`)
        pin.release()
        open--
      })
    }
    for (let index = 1; index <= 150; index++) {
      const from = random.below(1_200)
      const kind = random.below(10)
      const end = from + 1 + random.below(kind < 3 ? 3 : 400)
      for (let i = from; i < end && kind > 0; i++) {
        const value = kind < 7 ? null : `${index}-`.padEnd(40, 'x')
        if (value === null) model.delete(numberedKey(i))
        else model.set(numberedKey(i), value)
        store.put(numberedKey(i), value === null ? null : Buffer.from(value))
      }
      if (kind === 0) {
        for (let i = from; i < end; i++) model.delete(numberedKey(i))
        store.dropRange(numberedKey(from), numberedKey(end))
      }
      store.endEntry(index, 1)
      if (random.below(5) === 0 && !store.stalled) store.seal(Buffer.alloc(0))
      if (open < 6) random.below(3) === 0 ? list() : read()
      for (let steps = random.below(12); steps > 0; steps--) fixture.world.step()
    }
    fixture.world.runUntil(() => open === 0, 'answers')
  }
})
