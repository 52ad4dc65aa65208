/** Tests of which rows the engine marks as hot (C4). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EngineClient } from '../../../testing/engine/engine-client.ts'

test('C4: the records of collections and the inner nodes of trees are hot, and no other row is', () => {
  const client = new EngineClient()
  client.run('ZADD', 'z', ...Array.from({ length: 2_000 }, (_, i) => [i, `member-${i}`]).flat())
  const { store } = client
  const putHot = store.putHot.bind(store)
  let hot = 0
  store.putHot = (key, value) => {
    hot++
    putHot(key, value)
  }
  const hotRowsOf = (...words: string[]): number => {
    hot = 0
    client.run(...words)
    return hot
  }
  assert.equal(hotRowsOf('SET', 'string', 'value', 'EX', '100'), 0)
  assert.equal(hotRowsOf('RPUSH', 'list', 'long'.repeat(100)), 1)
  assert.equal(hotRowsOf('EXPIRE', 'list', '100'), 1)
  // The record, the root and the node between the root and the leaf.
  assert.equal(hotRowsOf('ZREM', 'z', 'member-1000'), 3)
  assert.equal(client.run('LLEN', 'list'), ':1\r\n')
})
