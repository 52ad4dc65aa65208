/** Tests of how a reply is split into put-back commands. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { arrayReply, bulkReply } from '../../protocol/reply.ts'
import { putBackArguments } from './put-back.ts'

test('C16: more than a command can carry goes back in several, the innermost first', () => {
  const large = (letter: string): Buffer => Buffer.alloc(10 * 1024 * 1024, letter)
  const taken = ['a', 'b', 'c', 'd', 'e'].map(large)
  const reply = arrayReply([bulkReply(Buffer.from('k')), arrayReply(taken.map(bulkReply))])
  const commands = putBackArguments(3, 'LEFT', reply, () => 7)
  const shown = commands.map((words) => words.map((word) => String.fromCharCode(word[0] as number)).join(''))
  assert.deepEqual(shown, ['3L7kde', '3L7kbc', '3L7ka'])
})

test('C13: no command puts back more than one may change', () => {
  const elements = Array.from({ length: 10_000 }, (_, i) => bulkReply(Buffer.from(String(i))))
  const reply = arrayReply([bulkReply(Buffer.from('k')), arrayReply(elements)])
  const commands = putBackArguments(3, 'RIGHT', reply, () => 0)
  const counts = commands.map(({ length }) => length - 4)
  assert.ok(Math.max(...counts) <= 4_096)
  assert.equal(commands[0]?.at(-1)?.toString(), '9999')
  assert.equal(
    counts.reduce((sum, count) => sum + count, 0),
    elements.length,
  )
})
