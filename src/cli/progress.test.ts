/** Tests of the progress bar's text, and that it prints nothing to a pipe. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytesText } from '../lib/bytes-text.ts'
import { ProgressBar, progressLine } from './progress.ts'

function terminal(isTTY: boolean, columns = 80) {
  const written: string[] = []
  return { written, isTTY, columns, write: (text: string | Uint8Array) => written.push(String(text)) > 0 }
}

test('sizes are short, and a line says how much, how fast and how long still', () => {
  assert.deepEqual([0, 999, 1_000, 1_234_567, 5e12, 5e15].map(bytesText), [
    '0 bytes',
    '999 bytes',
    '1.0 kB',
    '1.2 MB',
    '5.0 TB',
    '5000.0 TB',
  ])
  const at = (done: number, total: number, ms: number): string => progressLine('Copying', { done, total, ms })
  assert.equal(at(5_000, 0, 9_000), 'Copying 5.0 kB')
  assert.equal(at(1_000, 4_000, 500), 'Copying [######..................] 25% of 4.0 kB')
  assert.match(at(1e6, 4e6, 4_000), /25% of 4\.0 MB, 250\.0 kB\/s, 12 s left$/)
  assert.match(at(1e6, 100e6, 10_000), /, 16 min 30 s left$/)
  assert.match(at(1e6, 1000e6, 10_000), /, 2 h 46 min left$/)
  assert.match(at(0, 4_000, 9_000), /0% of 4\.0 kB$/)
  assert.match(at(5_000, 4_000, 9_000), /\[#{24}\] 100%/)
  const keys = progressLine('Reading', { done: 10, total: 40, ms: 5_000 }, (count) => `${count} keys`)
  assert.match(keys, /25% of 40 keys, 2 keys\/s, 15 s left$/)
})

test('a bar is one line of a terminal and gone when it is cleared; a pipe gets nothing', () => {
  const narrow = terminal(true, 20)
  const bar = new ProgressBar('Copying', narrow)
  bar.show(1, 2)
  bar.show(2, 2)
  assert.deepEqual(narrow.written, ['\r\x1b[KCopying [##########'], 'at most ten times a second')
  bar.clear()
  bar.clear()
  assert.deepEqual(narrow.written.slice(1), ['\r\x1b[K'])
  const pipe = terminal(false)
  const silent = new ProgressBar('Copying', pipe)
  silent.show(1, 2)
  silent.clear()
  assert.deepEqual(pipe.written, [])
})
