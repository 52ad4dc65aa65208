/** Tests of the memtable's hash index under chosen hashes: every key is found, in a bounded number of steps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { patch } from '../../testing/patch.ts'
import { Arena } from './arena.ts'
import { KeyIndex } from './key-index.ts'

/** An arena that counts comparisons of keys. */
class CountingArena extends Arena {
  compared = 0

  override isKey(address: number, key: string): boolean {
    this.compared++
    return super.isKey(address, key)
  }
}

/** An index that is compared with a Map. */
class Checked {
  readonly arena = new CountingArena()
  readonly #index = new KeyIndex(this.arena)
  readonly #model = new Map<string, { hash: number; address: number }>()

  set(key: string, hash: number): void {
    const address = this.arena.append(1, key, null)
    const before = this.#model.get(key)?.address ?? -1
    assert.equal(this.#index.set(hash, address), before, key)
    this.#model.set(key, { hash, address })
  }

  /** Checks that each key has its own address, and that another key with the same hash has none. */
  check(): void {
    for (const [key, { hash, address }] of this.#model) {
      assert.equal(this.#index.find(key, hash), address, key)
      assert.equal(this.#index.find(`no ${key}`, hash), -1, key)
    }
  }
}

test('two keys of one hash are two', () => {
  const checked = new Checked()
  for (const key of ['a', 'b', 'a', 'b']) checked.set(key, 5)
  checked.check()
})

test('every key is found, over growth, however their hashes crowd at the end of the slots', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = new SeededRandom(seed)
    const checked = new Checked()
    const crowd = 1 + random.below(150)
    // The lowest six bits choose the shard, and the higher bits the slot.
    for (let i = 0; i < 3_000; i++) {
      const slot = random.below(2) === 0 ? -1 - random.below(crowd) : random.u32()
      checked.set(`${random.below(2_500)} ${slot}`, slot << 6)
      if (i % 500 === 0) checked.check()
    }
    checked.check()
  }
})

const KEYS = 5_000
for (const [what, hashOf] of [
  ['one hash', () => 7],
  ['hashes alike in their lowest 18 bits', (i: number) => (i << 18) | 7],
] as const) {
  test(`${KEYS} keys of ${what}: the steps of a call are bounded`, () => {
    let steps = 0
    const counted = (slots: Int32Array): Int32Array =>
      new Proxy(slots, {
        get(target, name) {
          steps++
          return Reflect.get(target, name)
        },
        set: (target, name, value) => Reflect.set(target, name, value),
      })
    const undo = patch(
      globalThis,
      'Int32Array',
      (original) => new Proxy(original, { construct: (_, [length]) => counted(new original(length)) }),
    )
    try {
      const checked = new Checked()
      let most = 0
      for (let i = 0; i < KEYS; i++) {
        steps = 0
        checked.set(`key ${i}`, hashOf(i))
        most = Math.max(most, steps)
      }
      // Growth moves at most what one chain holds.
      assert.ok(most > 0 && most < 20_000, `${most} steps for one key`)
      steps = 0
      checked.arena.compared = 0
      checked.check()
      assert.ok(steps < 2 * KEYS * 300, `${steps} steps`)
      assert.ok(checked.arena.compared <= 2 * KEYS * 4, `${checked.arena.compared} comparisons`)
    } finally {
      undo()
    }
  })
}
