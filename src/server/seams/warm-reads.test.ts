/** Tests, with a fake clock, of when synchronous reads are allowed and how they are classified. */
import assert from 'node:assert/strict'
import { closeSync, openSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { ReadNow } from '../../storage/disk.ts'
import { WarmReads } from './warm-reads.ts'

class Loop {
  readonly reads = new WarmReads(() => this.#tick())
  readonly #fd = openSync(fileURLToPath(import.meta.url), 'r')
  nowMs = 0
  /** How long each read takes. */
  readMs = 0

  constructor(t: TestContext) {
    t.after(() => {
      this.reads.close()
      closeSync(this.#fd)
    })
  }

  read(offset = 0, mayBlock = false): ReadNow {
    return this.reads.read(this.#fd, offset, Buffer.alloc(8), mayBlock)
  }

  /** Outcomes of the next `count` reads. */
  several(count: number): ReadNow[] {
    return Array.from({ length: count }, () => this.read())
  }

  #tick(): number {
    this.nowMs += this.readMs
    return this.nowMs
  }
}

test('R4: nothing is read at once while a log write has waited for 50 ms', (t) => {
  const loop = new Loop(t)
  const { reads } = loop
  const after = (ms: number): ReadNow => {
    loop.nowMs += ms
    return loop.read()
  }
  assert.equal(after(1_000), 'warm')
  reads.logWriteBegan()
  reads.logWriteBegan()
  assert.deepEqual([after(50), after(1), after(1_000)], ['warm', 'none', 'none'])
  reads.logWriteEnded()
  assert.deepEqual([after(50), after(1)], ['warm', 'none'], 'the second one began when the first was done')
  reads.logWriteEnded()
  assert.equal(after(1_000), 'warm')
})

test('G5: what a turn reads at once takes some 4 ms, or one read', async (t) => {
  const loop = new Loop(t)
  for (const [readMs, reads] of [
    [0.125, 32],
    [1, 4],
    [7_000, 1],
  ] as const) {
    loop.readMs = readMs
    for (let turn = 0; turn < 3; turn++) {
      assert.equal(loop.several(100).indexOf('none'), reads)
      assert.notEqual(loop.read(0, true), 'none')
      await setImmediate()
    }
  }
})

test('G4: reads are cold when they take over 150 us on average, and a single slow one is not', (t) => {
  const loop = new Loop(t)
  loop.readMs = 0.25
  assert.deepEqual(loop.several(9), [...Array(6).fill('warm'), 'cold', 'cold', 'cold'])
  loop.readMs = 0
  assert.deepEqual(loop.several(9), Array(9).fill('warm'))
  loop.readMs = 1
  assert.equal(loop.read(), 'warm')
})

test('G4: a read that fails is told from one that fails after a long time', (t) => {
  const loop = new Loop(t)
  assert.equal(loop.read(2 ** 30), 'none')
  loop.readMs = 1
  assert.equal(loop.read(2 ** 30), 'stuck')
})
