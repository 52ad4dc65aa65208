/** Test that record memory is reused, so that engine and frontend tests catch code that keeps a record uncopied. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EngineClient } from '../../testing/engine/engine-client.ts'

test('a record that a listener kept has other bytes after the next command; the store has its own', () => {
  const client = new EngineClient()
  const kept: Buffer[] = []
  client.engine.onEffects(({ changes }) => {
    for (const change of changes) if (!('other' in change) && change.record !== null) kept.push(change.record)
  })
  client.run('MSET', 'a', 'one', 'b', 'two', 'c', 'x'.repeat(5_000))
  assert.deepEqual(
    kept.map((record) => record.length > 40 && !record.every((byte) => byte === 0xee)),
    [true, true, true],
  )
  assert.equal(client.run('GET', 'a'), '$3\r\none\r\n')
  assert.ok(kept.every((record) => record.every((byte) => byte === 0xee)))
  assert.equal(client.run('GET', 'b'), '$3\r\ntwo\r\n')
})
