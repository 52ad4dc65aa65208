/** Tests of the startup progress lines, with and without a terminal. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { StartLines } from './start-lines.ts'

class FakeScreen {
  readonly isTTY: boolean
  readonly columns: number
  written = ''

  constructor(isTTY: boolean, columns: number) {
    this.isTTY = isTTY
    this.columns = columns
  }

  write(text: string): void {
    this.written += text
  }

  /** The visible rows after cursor movements have been applied. */
  rows(): string[] {
    const rows: string[] = ['']
    let row = 0
    for (const part of this.written.replaceAll('\x1b', '\n\x1b').split(/(?=[\r\n])/)) {
      const move = /^\n.\[(\d+)([AB])/.exec(part)
      const text = part.replace(/^[\r\n]/, '')
      if (move !== null) row += Number(move[1]) * (move[2] === 'A' ? -1 : 1)
      else {
        if (part.startsWith('\n')) row++
        if (text !== '') rows[row] = text
        rows[row] ??= ''
      }
    }
    return rows
  }
}

function shown(screen: FakeScreen, ...ready: string[]): string[] {
  const lines = new StartLines(screen)
  for (const name of ['n1', 'n2', 'n3']) lines.add(name, `Starting ${name}...`)
  for (const name of ready) lines.tick(name)
  return screen.rows()
}

describe('lines of nodes that start', () => {
  test('a terminal shows a tick at the end of the line of each node that is ready', () => {
    const rows = shown(new FakeScreen(true, 80), 'n2', 'n3', 'n2')
    assert.deepEqual(rows, ['Starting n1...', 'Starting n2... ✓', 'Starting n3... ✓', ''])
  })

  test('a file or a narrow terminal gets the lines alone', () => {
    const plain = 'Starting n1...\nStarting n2...\nStarting n3...\n'
    for (const screen of [new FakeScreen(false, 80), new FakeScreen(true, 15)]) {
      shown(screen, 'n1', 'n2')
      assert.equal(screen.written, plain)
    }
  })
})
