/** Tests of indexing a sharded table through PostgreSQL's extended protocol. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open } from '../../embedded/index.ts'
import { answerOf, answerText, int32, WireClient, wireMessage } from '../postgres/wire-client.ts'

const FLUSH = wireMessage('H')
const CLOSE = wireMessage('C', 'P')

function execute(text: string): Buffer {
  return Buffer.concat([
    wireMessage('P', '', text, Buffer.alloc(2)),
    wireMessage('B', '', '', Buffer.alloc(6)),
    wireMessage('E', '', int32(0)),
  ])
}

test('M11: a lone CREATE INDEX succeeds if Flush or Close precedes its Sync', async (t) => {
  const node = await open({ shards: 2 })
  t.after(() => node.close())
  const client = await WireClient.open(
    { host: '127.0.0.1', port: Number(new URL(node.urls.postgres).port) },
    { user: 'root', database: 'kvorum' },
  )
  t.after(() => client.close())
  const send = async (...messages: Buffer[]): Promise<string> => {
    client.socket.write(Buffer.concat([...messages, wireMessage('S')]))
    return answerText(answerOf(await client.untilReady()))
  }
  const index = execute('CREATE INDEX ON notes (tag)')
  await client.query('CREATE USER TABLE notes (id int PRIMARY KEY, tag int)')
  // A Flush directly before Sync is ignored.
  assert.equal(await send(index, FLUSH, FLUSH), 'CREATE INDEX')
  assert.equal(await send(index, CLOSE), 'CREATE INDEX')
  assert.equal(await send(index, execute('SELECT 1')), 'ERROR 0A000')
  for (const before of ['CREATE TABLE other (id int)', 'BEGIN'])
    assert.equal(await send(execute(before), index, CLOSE), 'ERROR 0A000', before)
  assert.equal(
    answerText(await client.query("ROLLBACK; SELECT count(*) FROM pg_indexes WHERE tablename = 'notes'")),
    '3',
  )
})
