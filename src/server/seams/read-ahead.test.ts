/** Tests of when read-ahead is active. The file that they read is in the page cache. */
import assert from 'node:assert/strict'
import { closeSync, openSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { patch } from '../../testing/patch.ts'
import { until } from '../../testing/processes/wait.ts'
import { ReadAhead } from './read-ahead.ts'
import { QUEUED, RING_SLOTS } from './read-ahead-slab.ts'

/** The number of 512-byte units in a block that is not page-aligned. */
const BLOCK_UNITS = 16

function fixture(t: TestContext) {
  let units = 0
  const ahead = new ReadAhead(() => units)
  const fd = openSync(fileURLToPath(import.meta.url), 'r')
  t.after(() => {
    ahead.close()
    closeSync(fd)
  })
  /** The main thread reads `count` blocks, and every `every`-th of them misses the page cache. */
  const blocks = (count: number, every: number): boolean => {
    for (let i = 1; i <= count; i++) {
      if (i % every === 0) units += BLOCK_UNITS
      ahead.onRead()
    }
    return ahead.isOn
  }
  /** Only the workers' reads turn it off. */
  const off = (): Promise<boolean> =>
    until('reads from memory to be noticed', () => {
      for (let i = 0; i < 50; i++) ahead.read(fd, 0, 500)
      return !ahead.isOn
    })
  return { ahead, fd, blocks, off }
}

test('G6: files are read ahead while blocks come from the medium, and not for one now and then', async (t) => {
  const { blocks, off } = fixture(t)
  for (let round = 0; round < 2; round++) {
    assert.equal(blocks(320, 16), false)
    assert.equal(blocks(64, 2), true)
    await off()
  }
})

test('G6: whoever waits is called when what was asked for before is taken, and nobody waits for nothing', async (t) => {
  const { ahead, fd, blocks, off } = fixture(t)
  assert.equal(
    ahead.whenTaken(() => assert.fail('was called')),
    false,
  )
  blocks(64, 1)
  await off()
  await until('all places to be taken', () => !ahead.whenTaken(() => {}))
  const called: number[] = []
  let waiting = 0
  while (waiting < 10) {
    for (let i = 0; i < 100; i++) ahead.read(fd, 0, 500)
    const number = waiting
    if (ahead.whenTaken(() => called.push(number))) waiting++
  }
  await until('everybody to be called', () => called.length === waiting)
  assert.deepEqual(called, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
})

test('G7: files that are closed by then and more places than may wait harm nothing', async (t) => {
  const { ahead, blocks, off } = fixture(t)
  blocks(64, 1)
  const closed = openSync(fileURLToPath(import.meta.url), 'r')
  closeSync(closed)
  for (let i = 0; i < 3 * RING_SLOTS; i++) ahead.read(closed, 2 ** 33 + i, 500)
  await off()
})

test('G6: a thread that falls asleep while it is given another place is woken', async (t) => {
  const { ahead, fd } = fixture(t)
  const isOver = (): boolean => !ahead.whenTaken(() => {})
  await until('the thread to be there', () => {
    ahead.read(fd, 0, 500)
    return !isOver()
  })
  await until('all places to be taken', isOver)
  const pause = new Int32Array(new SharedArrayBuffer(4))
  const slowly = (store: typeof Atomics.store) =>
    ((words: Int32Array, index: number, value: number) => {
      if (index === QUEUED) Atomics.wait(pause, 0, 0, 50)
      return store(words, index, value)
    }) as typeof store
  const undo = patch(Atomics, 'store', slowly)
  for (let i = 0; i < 2; i++) ahead.read(fd, 0, 500)
  undo()
  await until('both to be taken', isOver)
})
