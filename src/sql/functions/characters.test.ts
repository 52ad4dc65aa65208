/** Tests that substring search agrees with the runtime's indexOf(). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { finderOf, SHORT_NEEDLE } from './characters.ts'

test('parts of any length are found first where they stand first', () => {
  const random = new SeededRandom(7)
  let found = 0
  for (let run = 0; run < 500; run++) {
    // Repeated runs of few letters put prefixes of the needle everywhere.
    const unit = Array.from({ length: 1 + random.below(5) }, () => 'ab'.charAt(random.below(2))).join('')
    const other = random.below(2) === 0 ? '' : 'b'
    const text = (unit.repeat(30) + other).repeat(10)
    const from = random.below(text.length)
    const part =
      text.slice(from, from + SHORT_NEEDLE - 5 + random.below(100)) + (random.below(4) === 0 ? 'a' : '')
    const find = finderOf(part)
    for (const start of [0, random.below(text.length), text.length]) {
      const wanted = text.indexOf(part, start)
      assert.equal(find(text, start), wanted, `${part} in ${text} from ${start}`)
      if (wanted > 0 && part.length > SHORT_NEEDLE) found++
    }
  }
  assert.ok(found > 50, `${found}`)
})
