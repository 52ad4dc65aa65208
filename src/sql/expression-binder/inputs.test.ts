/** Tests of statement inputs: a parameter is either represented exactly or refused. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inputsOf } from './inputs.ts'

test('a parameter with half a character is refused: no text that is stored could say it', () => {
  assert.throws(() => inputsOf([], ['a\ud800']), /unpaired UTF-16 surrogate in a parameter/)
  assert.deepEqual(inputsOf([], ['a\ud83d\ude00']).values, ['a😀'])
})
