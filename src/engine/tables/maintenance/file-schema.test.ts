/** Tests of which schema changes leave exported files valid. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ColumnDefinition } from '../../../sql/schema/definition.ts'
import { tableOf } from '../../../testing/sql/tables.ts'
import { filesStayValid } from './file-schema.ts'

test('files hold when a column comes whose older rows have NULL, and when what they do not tell of changes', () => {
  const holds = (...columns: Partial<ColumnDefinition>[]): boolean =>
    filesStayValid(tableOf([{}, { name: 'x' }]), tableOf(columns))
  assert.equal(holds({}, { name: 'x', isNullable: false }), true)
  assert.equal(holds({}, { name: 'x' }, { name: 'y' }), true)
  assert.equal(holds({}, { name: 'x' }, { name: 'y', initial: 'd' }), false)
  assert.equal(holds({}, { name: 'y' }), false)
  assert.equal(holds({}, { name: 'x', type: { kind: 'json' } }), false)
  assert.equal(holds({}, { name: 'x', droppedIn: 2 }), false)
  assert.equal(holds({}, { name: 'x', droppedIn: 2 }, { name: 'x' }), false)
})
