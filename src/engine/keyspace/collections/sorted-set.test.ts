/** Tests of SortedSet against a plain map (C8), while the set outgrows its record and empties again. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { ContextFixture } from '../../../testing/engine/context-fixture.ts'
import type { CommandContext } from '../../context.ts'
import { newSortedSet, openSortedSet, type SortedSet } from './sorted-set.ts'

const KEY = Buffer.from('key')

function open(context: CommandContext): SortedSet {
  const found = openSortedSet(context, KEY) ?? newSortedSet(context, KEY)
  assert.ok(!Buffer.isBuffer(found))
  return found
}

test('C8: a sorted set holds what a map holds, in the order of scores and members', () => {
  const random = new SeededRandom(5)
  const fixture = new ContextFixture({ smallBytes: 100 })
  const plain = new Map<string, number>()
  for (let step = 0; step < 1_000; step++) {
    const member = `m${random.below(60)}`
    const score = random.below(20) - 10
    const isAdded = random.below(10) < (step % 400 < 200 ? 7 : 2)
    const before = fixture.run((context) => {
      const set = open(context)
      const old = isAdded ? set.set(Buffer.from(member), score) : set.delete(Buffer.from(member))
      if (isAdded || old !== null) set.save()
      return old
    })
    assert.equal(before, plain.get(member) ?? null)
    if (isAdded) plain.set(member, score)
    else plain.delete(member)
    const sorted = [...plain].sort((a, b) => a[1] - b[1] || (a[0] < b[0] ? -1 : 1))
    const found: [string, number][] = []
    fixture.run((context) => {
      const set = open(context)
      set.each(0, set.length, (name, its) => found.push([String(name), its]))
      assert.equal(set.countBelow(score, true), sorted.filter(([, its]) => its <= score).length)
      assert.equal(
        set.rankOf(Buffer.from(member)),
        sorted.findIndex(([name]) => name === member),
      )
    })
    assert.deepEqual(found, sorted)
  }
})
