/** Checks that each of KalamDB's numbered cases has exactly one test. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { readSources } from '../source-tree.ts'

test('every case of KalamDB has a test', () => {
  const numbers = readSources(join(fileURLToPath(import.meta.url), '../../../..'))
    .filter(({ isTest }) => isTest)
    .flatMap(({ text }) => [...text.matchAll(/^ *(?:kalamCase\(\s*|test\(['"]case )(\d+)/gm)])
    .map(([, number]) => Number(number))
  assert.deepEqual(
    numbers.sort((a, b) => a - b),
    Array.from({ length: 134 }, (_, at) => at + 1),
  )
})
