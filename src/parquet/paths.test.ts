/** Tests that no name or template leads to a path outside its storage. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SHARED_TEMPLATE, USER_TEMPLATE } from '../engine/tables/maintenance/maintenance-state.ts'
import { SeededRandom } from '../lib/random.ts'
import {
  directoryProblem,
  encodePart,
  fileName,
  fileNumber,
  relativeTo,
  tableDirectory,
  templateProblem,
} from './paths.ts'

const storage = {
  name: 's',
  title: '',
  description: '',
  folder: 'cold',
  sharedTemplate: SHARED_TEMPLATE,
  userTemplate: USER_TEMPLATE,
  createdMs: 0,
  updatedMs: 0,
}

describe('paths of table files', () => {
  test('hold names as one part each, which no two names share', () => {
    const random = new SeededRandom(4)
    const letters = [...'ab/.%\\\0~ ÄZ2F\n-_:']
    const parts = new Map<string, string>()
    for (let i = 0; i < 5_000; i++) {
      const name = Array.from(
        { length: 1 + random.below(4) },
        () => letters[random.below(letters.length)],
      ).join('')
      const part = encodePart(name)
      assert.match(part, /^[a-z0-9_%A-F-]+$/)
      assert.equal(parts.get(part) ?? name, name)
      parts.set(part, name)
      const folder = tableDirectory(storage, { namespace: name, name, kind: 'shared' })
      assert.equal(folder.split('/').length, 3)
      assert.ok(folder.startsWith('cold/') && !folder.includes('..'))
    }
    assert.equal(
      tableDirectory(storage, { namespace: 'App', name: 'Items', kind: 'shared' }),
      'cold/app/items',
    )
    // The rows of a shared table have no owner.
    const others = { ...storage, sharedTemplate: '{userId}/{tableName}' }
    assert.equal(tableDirectory(others, { namespace: 'App', name: 'Items', kind: 'shared' }), 'cold/_/items')
  })

  test('of storages are refused when they lead elsewhere', () => {
    for (const folder of [
      '..',
      'a/..',
      '../a',
      'a//b',
      '.',
      '.hidden',
      'a b',
      'a\0',
      'ä',
      'a\\b',
      '/a',
      'x'.repeat(501),
    ])
      assert.notEqual(directoryProblem(folder), null, folder)
    for (const folder of ['', 'a', 'a.b/c-d_E']) assert.equal(directoryProblem(folder), null, folder)
    assert.equal(relativeTo('/data/storage', '/data/storage/a/'), 'a')
    assert.equal(relativeTo('/data/storage', '/data/storage'), '')
    assert.equal(relativeTo('/data/storage', '/data/storages/a'), null)
    assert.equal(templateProblem(SHARED_TEMPLATE, '{tableName}'), null)
    for (const template of ['{namespace}', '{tableName}/../x', '{tableName}/{other}', '/{tableName}'])
      assert.notEqual(templateProblem(template, '{tableName}'), null, template)
  })

  test('tell the files of tables from others', () => {
    assert.equal(fileNumber(fileName(12)), 12)
    assert.equal(fileNumber('batch-3.parquet.tmp'), 3)
    for (const name of ['manifest.json', 'batch-.parquet', 'batch-1.parquet.bak', 'my-batch-1.parquet'])
      assert.equal(fileNumber(name), -1, name)
  })
})
