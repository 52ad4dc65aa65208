/** Tests that the generated sections of the docs match the tables in the code. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { projectRoot } from '../../testing/project-root.ts'
import { commentsByProperty, GENERATED_DOCUMENTS, regenerate } from './reference.ts'

for (const path of GENERATED_DOCUMENTS) {
  test(`${path} is up to date (npm run docs)`, () => {
    const text = readFileSync(join(projectRoot(), path), 'utf8')
    assert.match(text, /<!-- begin generated: /)
    assert.equal(text, regenerate(text))
  })
}

test('R20: every limit says what it limits', () => {
  const read = (name: string): string => readFileSync(join(projectRoot(), 'src', 'protocol', name), 'utf8')
  const meanings = commentsByProperty(read('limits.ts') + read('internal-limits.ts'))
  for (const name of Object.keys(limits)) assert.ok((meanings.get(name) ?? '') !== '', name)
})
