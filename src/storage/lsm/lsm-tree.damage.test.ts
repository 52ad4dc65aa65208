/**
 * Tests of SSTables that are truncated, extended, deleted, overwritten or unreadable, at run time and at startup.
 * Damage is reported by file and offset and never served; intact data is still served, compacted and transferred.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import {
  numberedKey,
  openedStore,
  STORE_DIRECTORY,
  StoreFixture,
} from '../../testing/storage/store-fixture.ts'
import type { Row } from './types.ts'

const KEYS = 2_000
const CHUNK_BYTES = 16 * 1024

/** One flushed run, whose first SSTable is `path`. */
function flushed(): { fixture: StoreFixture; name: string; path: string } {
  const fixture = openedStore()
  write(fixture, 1, 'value')
  const name = must(fixture.files()[0], 'table')
  return { fixture, name, path: `${STORE_DIRECTORY}/${name}` }
}

function write(fixture: StoreFixture, index: number, value: string): void {
  for (let i = 0; i < KEYS; i++) fixture.store.put(numberedKey(i), Buffer.from(`${value} ${i}`))
  fixture.commit(index)
}

const KINDS = ['shortened', 'lengthened', 'deleted', 'overwritten', 'unreadable'] as const
type Kind = (typeof KINDS)[number]

/** Damages the second half of the file. */
function damage(fixture: StoreFixture, path: string, kind: Kind): void {
  const { disk } = fixture
  const file = must(disk.folders.find(path), path)
  const half = Math.floor(file.size / 2)
  if (kind === 'shortened') file.truncate(half)
  else if (kind === 'lengthened') disk.damage(path, file.size, Buffer.alloc(5_000, 'x'))
  else if (kind === 'overwritten') disk.damage(path, half, Buffer.alloc(5_000, 'x'))
  else if (kind === 'unreadable') disk.failNext({ operation: 'read', path, count: Number.POSITIVE_INFINITY })
  else disk.folders.remove(path)
  file.sync()
}

/** Reads each key separately and counts those answered and those refused as damaged. Other outcomes fail. */
function readAll(fixture: StoreFixture, value: string): { whole: number; refused: number } {
  let whole = 0
  let refused = 0
  for (let i = 0; i < KEYS; i += 20) {
    try {
      assert.equal(fixture.read(numberedKey(i)), `${value} ${i}`)
      whole++
    } catch (error) {
      if (errorCode(error) !== 'CORRUPT') throw error
      refused++
    }
  }
  return { whole, refused }
}

/** Reads the file as a snapshot receiver does. Returns its bytes, or the error that stopped the read. */
function pull(fixture: StoreFixture, name: string): Buffer | string {
  const snapshot = fixture.store.snapshot()
  const size = must(
    snapshot.files.find((file) => file.name === name),
    name,
  ).size
  const chunks: Buffer[] = []
  let at = 0
  try {
    while (at < size) {
      const chunk = fixture.wait<Buffer>((done) => fixture.store.readFile(name, at, CHUNK_BYTES, done))
      assert.ok(chunk.length > 0, 'an empty chunk would be asked for again and again')
      chunks.push(chunk)
      at += chunk.length
    }
  } catch (error) {
    return errorCode(error)
  } finally {
    snapshot.release()
  }
  assert.equal(at, size)
  return Buffer.concat(chunks)
}

for (const kind of KINDS) {
  const isLost = kind === 'shortened' || kind === 'overwritten' || kind === 'unreadable'

  test(`while running, a table that is ${kind}: reads and transfers`, () => {
    const { fixture, name, path } = flushed()
    const before = fixture.disk.peek(path)
    damage(fixture, path, kind)
    const { whole, refused } = readAll(fixture, 'value')
    assert.ok(whole > 20, 'what is whole is served')
    assert.equal(refused > 0, isLost)
    const pulled = pull(fixture, name)
    if (isLost) assert.equal(pulled, 'CORRUPT')
    else assert.deepEqual(pulled, before, 'a receiver gets the file as it was written')
    assert.equal(fixture.damage.length > 0, isLost)
    for (const location of fixture.damage) assert.match(location, new RegExp(`^${name} \\d+$`))
    assert.deepEqual(fixture.fatals, [])
  })

  test(`a merge that meets a table that is ${kind} loses nothing, ends, and leaves the others to be merged`, () => {
    const { fixture, name, path } = flushed()
    damage(fixture, path, kind)
    write(fixture, 2, 'newer')
    fixture.settle()
    const isWhole = kind === 'lengthened'
    assert.equal(fixture.damage.length > 0, !isWhole)
    assert.equal(fixture.files().includes(name), !isWhole && kind !== 'deleted')
    assert.deepEqual(readAll(fixture, 'newer'), { whole: KEYS / 20, refused: 0 })
    const { jobFailures } = fixture.store.status()
    for (let index = 3; index < 12; index++) write(fixture, index, 'newest')
    fixture.world.runFor(120_000)
    const status = fixture.store.status()
    assert.equal(status.jobFailures, jobFailures, 'it is not tried again and again')
    assert.ok(status.sortedRuns <= 5, `${status.sortedRuns} runs`)
    assert.deepEqual(readAll(fixture, 'newest'), { whole: KEYS / 20, refused: 0 })
  })

  test(`a start with a table that is ${kind}`, () => {
    const { fixture, name, path } = flushed()
    fixture.kill()
    damage(fixture, path, kind)
    const files = fixture.files()
    const isServed = kind === 'lengthened' || kind === 'overwritten'
    try {
      fixture.open()
      assert.ok(isServed, 'a table without its index cannot be served')
    } catch (error) {
      assert.equal(errorCode(error), 'CORRUPT')
      assert.match(String(error), new RegExp(name))
      assert.ok(!isServed)
      assert.equal(fixture.damage.length, 1)
      assert.deepEqual(fixture.files(), files, 'nothing is removed')
      return
    }
    fixture.world.runFor(20_000)
    assert.ok(fixture.damage.length > 0, 'without being asked for')
    const { whole, refused } = readAll(fixture, 'value')
    assert.ok(whole > 20)
    assert.equal(refused > 0, kind === 'overwritten')
  })

  test(`a table that is ${kind} while nobody reads it`, () => {
    const { fixture, name, path } = flushed()
    fixture.world.runFor(60_000)
    assert.equal(fixture.damage.length, 0)
    damage(fixture, path, kind)
    fixture.world.runFor(60_000)
    assert.ok(fixture.damage.length > 0)
    for (const location of fixture.damage) assert.ok(location.startsWith(`${name} `), location)
  })
}

test('a range does not end at a neighbour that was read with a block: that block is read alone', () => {
  const fixture = new StoreFixture({ memtableBytes: 16 * 2 ** 20, tableBytes: 2 ** 20 })
  const store = fixture.open()
  for (let i = 0; i < 2 * KEYS; i++) store.put(numberedKey(i), Buffer.alloc(500, 'v'))
  fixture.commit(1)
  // By then blocks are read in bulk; the first 47 were read one by one.
  fixture.disk.failNext({ operation: 'read', path: '.tbl', skip: 50 })
  assert.equal(fixture.rows().length, 2 * KEYS)
  assert.deepEqual(fixture.damage, [])
})

test('a range and a pinned listing end at damage with CORRUPT, and pass by what they do not need', () => {
  const { fixture, path } = flushed()
  damage(fixture, path, 'overwritten')
  const limit = 20
  assert.equal(fixture.rows(numberedKey(0), null, limit).length, limit)
  assert.throws(
    () => fixture.rows(),
    (error) => errorCode(error) === 'CORRUPT',
  )
  const pin = fixture.store.pin()
  const rows: Row[] = []
  const scan = (): void =>
    fixture.wait<void>((done) =>
      pin.scan({ from: '', to: null, reverse: false }, (row) => rows.push(row) > 0, done),
    )
  assert.throws(scan, (error) => errorCode(error) === 'CORRUPT')
  assert.ok(rows.length > limit)
  for (const [i, row] of rows.entries())
    assert.equal(`${row.key} ${row.value}`, `${numberedKey(i)} value ${i}`)
  pin.release()
})
