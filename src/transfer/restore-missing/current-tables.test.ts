/** Tests of distinguishing renamed, dropped and new tables. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { currentTables, type KnownTable } from './current-tables.ts'

const table = (name: string, createdAt: string): KnownTable => ({ namespace: 'shop', name, createdAt })
const names = (backup: readonly KnownTable[], running: readonly KnownTable[]): unknown => {
  const present = currentTables(backup, running)
  return Object.fromEntries(
    Array.from(present, ([name, found]) => [name.slice(5), typeof found === 'object' ? found?.name : found]),
  )
}

test('a table is found by when it was made, then by its name', () => {
  const backup = [table('Kept', '1'), table('renamed', '2'), table('anew', '3'), table('gone', '4')]
  const running = [table('kept', '1'), table('other', '2'), table('ANEW', '8'), table('new', '9')]
  assert.deepEqual(names(backup, running), {
    kept: 'kept',
    renamed: 'other',
    anew: 'ANEW',
    gone: undefined,
  })
})

test('two that changed their names; an old one has the name of one that is gone', () => {
  const backup = [table('a', '1'), table('b', '2'), table('c', '3'), table('d', '4')]
  assert.deepEqual(names(backup, [table('b', '1'), table('a', '2'), table('d', '3')]), {
    a: 'b',
    b: 'a',
    c: 'd',
    d: 'taken',
  })
})

test('of two that were made at once and renamed, none is taken for the other', () => {
  const backup = [table('a', '1'), table('b', '1'), table('c', '1')]
  assert.deepEqual(names(backup, [table('a', '1'), table('x', '1')]), { a: 'a', b: undefined, c: undefined })
})
