/** Tests of prompted input that ends early or arrives before the prompt. */
import assert from 'node:assert/strict'
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { promptedLines } from './prompted-lines.ts'

test('input that ends while a line is being answered loses none of its lines, and gets no prompt more', async () => {
  const input = new PassThrough()
  const output = new PassThrough()
  const lines = createInterface({ input, output })
  const ended = new Promise((resolve) => lines.once('close', resolve))
  // A real stream delivers the lines in a later event-loop iteration, so the test does too.
  setImmediate(() => input.end('one\ntwo\nthree'))
  const seen: string[] = []
  for await (const line of promptedLines(lines, () => turn('> '))) {
    seen.push(line)
    await ended
  }
  assert.deepEqual(seen, ['one', 'two', 'three'])
  assert.ok(String(output.read() ?? '').length <= '> '.length)
})
