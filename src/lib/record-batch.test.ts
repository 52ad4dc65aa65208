/** Tests of record batches, their sort and their merge, against arrays of strings. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { compareRanges, copyBytes, dataViewOf } from './byte-ranges.ts'
import { type ByteString, toByteString } from './bytes.ts'
import { atOnce } from './long-work.ts'
import { type Random, SeededRandom } from './random.ts'
import { RecordBatch, writtenBytes } from './record-batch.ts'
import { RecordBlockCursor } from './record-block.ts'
import { RecordMerge } from './record-merge.ts'
import { sortKeys } from './record-sort.ts'

type Entry = readonly [key: ByteString, value: string | null]

/** Few letters make ties, keys that are prefixes of others, and zeros that look like the end of a key. */
function randomEntries(random: Random, count: number): Entry[] {
  const letters = ['\0', '\xff', '\x01', '\x80', 'a'].slice(0, 1 + random.below(5))
  const prefixes = ['', 'p'.repeat(random.below(9)), '\0'.repeat(random.below(1_500))].slice(random.below(3))
  const longest = 1 + random.below(14)
  const pick = (items: readonly string[]): string => items[random.below(items.length)] as string
  return Array.from({ length: count }, (_, at) => [
    pick(prefixes) + Array.from({ length: random.below(longest) }, () => pick(letters)).join(''),
    random.below(8) === 0 ? null : `${at}`,
  ])
}

function batchOf(entries: readonly Entry[]): RecordBatch {
  const batch = new RecordBatch(1)
  for (const [key, value] of entries) batch.add(key, value === null ? null : Buffer.from(value))
  return batch
}

function entriesOf(batch: RecordBatch): Entry[] {
  return Array.from({ length: batch.count }, (_, at) => [batch.key(at), batch.value(at)?.toString() ?? null])
}

function sorted(entries: readonly Entry[]): Entry[] {
  return entries.toSorted(([a], [b]) => (a < b ? -1 : Number(a > b)))
}

describe('record batches', () => {
  test('have the layout of a record block, and leave no trace of a canceled record', () => {
    const entries = randomEntries(new SeededRandom(1), 200)
    const source = batchOf(entries)
    const batch = batchOf(entries)
    batch.clear()
    batch.cancel()
    for (let at = 0; at < source.count; at++) {
      batch.addFrom(source, at)
      batch.begin()
      batch.text('canceled')
      batch.cancel()
    }
    const read: Entry[] = []
    for (const cursor = new RecordBlockCursor(batch.bytes.subarray(0, batch.size)); cursor.next();)
      read.push([cursor.key, cursor.value?.toString() ?? null])
    assert.deepEqual(read, entries)
    assert.deepEqual(entriesOf(batch), entries)
  })

  test('write text as UTF-8, also from within another writer and after one has thrown', () => {
    const write = (out: RecordBatch, text: string): void => out.text(text)
    for (const text of ['', 'plain', 'é', 'Ā', '😀', '\ud800', 'x'.repeat(5_000), '€'.repeat(40_000)])
      assert.equal(writtenBytes(write, text, null), toByteString(Buffer.from(text)))
    assert.throws(() => writtenBytes(() => assert.fail('refused'), null, null), /refused/)
    const nested = (out: RecordBatch): void => {
      out.text('outer ')
      out.byteString(writtenBytes(write, 'inner', null))
    }
    assert.equal(writtenBytes(nested, null, null), 'outer inner')
  })

  test('sort by key, and keep the order of equal keys', () => {
    for (let seed = 0; seed < 150; seed++) {
      const random = new SeededRandom(seed)
      const entries = randomEntries(random, random.below(seed % 3 === 0 ? 40 : 600))
      const batch = batchOf(seed % 10 === 0 ? sorted(entries) : entries)
      atOnce(batch.sort())
      assert.deepEqual(entriesOf(batch), sorted(entries), `seed ${seed}`)
    }
  })

  test('yield during a long sort', () => {
    const random = new SeededRandom(2)
    const batch = new RecordBatch()
    for (let i = 0; i < 40_000; i++) batch.add(`shared ${random.u32()}`, null)
    assert.ok([...batch.sort()].length >= 2)
    for (let at = 1; at < batch.count; at++) assert.ok(batch.compare(at - 1, at) <= 0)
  })

  test('the sort reads nothing after a key that ends with its buffer', () => {
    const bytes = Buffer.concat(Array.from({ length: 100 }, (_, at) => Buffer.of(1, 0, 0, 0, 100 - at)))
    const offsets = Int32Array.from({ length: 100 }, (_, at) => 5 * at)
    const expected = offsets.toReversed()
    sortKeys(dataViewOf(bytes), offsets)
    assert.deepEqual(offsets, expected)
  })

  test('a merge of sorted runs equals one sort', () => {
    for (let seed = 0; seed < 30; seed++) {
      const random = new SeededRandom(seed)
      const runs = Array.from({ length: random.below(12) }, () => randomEntries(random, 1 + random.below(40)))
      const cursors = runs.map((run, rank) => {
        const batch = batchOf(sorted(run))
        return { batch, view: batch.view, at: 0, keyStart: batch.keyStart(0), keyEnd: batch.keyEnd(0), rank }
      })
      const merge = new RecordMerge(cursors)
      const merged = new RecordBatch()
      for (let top = merge.top; top !== undefined; top = merge.top) {
        const { batch } = top
        const { second } = merge
        merged.addFrom(batch, top.at++)
        const hasRecord = top.at < batch.count
        if (hasRecord) Object.assign(top, { keyStart: batch.keyStart(top.at), keyEnd: batch.keyEnd(top.at) })
        merge.moved(hasRecord)
        assert.ok(merge.top === top || merge.top === second)
      }
      assert.deepEqual(entriesOf(merged), sorted(runs.flat()), `seed ${seed}`)
    }
  })

  test('ranges are copied exactly, and compared as unsigned bytes', () => {
    const random = new SeededRandom(3)
    for (const length of [0, 1, 2, 3, 4, 5, 7, 8, 9, 383, 384, 385, 388, 389, 2_000]) {
      const from = random.bytes(3 + length)
      const to = Buffer.alloc(length + 2)
      const [source, target] = [dataViewOf(from), dataViewOf(to)]
      copyBytes(target, 1, source, 3, 3 + length)
      assert.deepEqual(to, Buffer.concat([Buffer.of(0), from.subarray(3), Buffer.of(0)]))
      const order = (): number => Math.sign(compareRanges(source, 3, 3 + length, target, 1, 1 + length))
      assert.equal(order(), 0)
      to[length] = (to[length] as number) ^ 0x80
      assert.equal(order(), from.subarray(3).compare(to.subarray(1, -1)))
    }
  })
})
