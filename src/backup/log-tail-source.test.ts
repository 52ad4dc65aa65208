/** Tests of reading a group's log as a file (M21). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32 } from '../lib/crc32.ts'
import { LogFixture, textEntry } from '../testing/storage/log-fixture.ts'
import { LogTailSource } from './log-tail-source.ts'

test('M21: a log tail can be read in pieces of any size, until its entries are discarded', () => {
  const fixture = new LogFixture({ entryCacheBytes: 0 })
  const { world } = fixture
  const log = fixture.open()
  const entries = [10, 9_000, 0, 20_000, 77, 5].map((size, at) =>
    textEntry(1, at + 1, world.random.bytes(size)),
  )
  for (const entry of entries) fixture.append([entry])
  let releases = 0
  const retained = { currentIndex: () => null, read: log.read.bind(log), release: () => releases++ }
  const tail = new LogTailSource('tail.log', retained, 5)
  world.wait<void>((done) => tail.measure(2, done), 'the size')
  const whole = Buffer.concat(entries.slice(1, 5).map(({ frame }) => frame))
  assert.deepEqual([tail.size, tail.crc], [whole.length, crc32(whole)])
  const read = (offset: number, length: number) =>
    world.wait<Buffer>((done) => tail.read(offset, length, done), 'bytes')
  for (const length of [999, 9_032, 100_000]) {
    releases = 0
    for (let at = 0; at < whole.length; at += length) {
      assert.equal(releases, 0)
      assert.deepEqual(read(at, length), whole.subarray(at, at + length))
    }
    assert.equal(releases, 1)
  }
  assert.equal(read(whole.length + 10, 10).length, 0)
  log.compact(2)
  assert.throws(() => read(0, 10), { code: 'GONE' })
})
