/** Small writers of a table whose layer is being merged (L7). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../../extended.ts'
import { writeDuringMerge } from './merge-writers.ts'
import { ONE_NODE } from './scenarios.ts'

test('L7: writers of other rows pass a merge, and so do those of merged rows', () => {
  assert.ok(writeDuringMerge(1, ONE_NODE) > 0)
})

test('L7, L11: writers pass a merge whose leader loses power', () => {
  writeDuringMerge(2, { failsOver: true })
})

extendedTest('L7: writers pass the merges of shared tables and of owners, with any seed', () => {
  for (let seed = 3; seed <= 14; seed++)
    writeDuringMerge(seed, { shards: [undefined, 0, 1][seed % 3], failsOver: seed % 2 === 0 })
})
