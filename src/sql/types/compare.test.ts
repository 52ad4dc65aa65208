/** Tests that strings sort by their UTF-8 bytes. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { compareTexts } from './compare.ts'

const LETTERS = ['a', 'é', '\uffee', '😀']

test('Q3: long texts that begin alike are in the order of their bytes', () => {
  const random = new SeededRandom(3)
  const letter = (): string => LETTERS[random.below(LETTERS.length)] as string
  for (let i = 0; i < 300; i++) {
    const common = letter().repeat(random.below(1_200))
    const [a, b] = [common + letter() + letter(), common + letter() + letter()]
    assert.equal(Math.sign(compareTexts(a, b)), Buffer.compare(Buffer.from(a), Buffer.from(b)), `${i}`)
    assert.equal(compareTexts(common, common), 0)
  }
})
