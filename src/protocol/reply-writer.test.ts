/** Tests that ReplyWriter produces the same bytes as the functions in reply.ts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { arrayReply, bulkReply, integerReply, mapReply } from './reply.ts'
import { ReplyWriter } from './reply-writer.ts'

test('a written reply has the bytes of one built of pieces', () => {
  const texts = [0, 1, 9, 10, 24, 25, 99, 100, 1_000, 70_000].map((size) => Buffer.alloc(size, 'ab'))
  for (const bytes of [0, 100, 1_000_000]) {
    const writer = new ReplyWriter(bytes)
    writer.header('*', texts.length + 2)
    for (const text of texts) writer.bulk(text)
    writer.header('%', 1)
    writer.bulk(Buffer.from('xabcx'), 1, 4)
    writer.bulk(Buffer.alloc(0))
    writer.reply(integerReply(5_000))
    const map = mapReply([bulkReply(Buffer.from('abc')), bulkReply(Buffer.alloc(0))])
    assert.deepEqual(writer.finish(), arrayReply([...texts.map(bulkReply), map, integerReply(5_000)]))
  }
})
