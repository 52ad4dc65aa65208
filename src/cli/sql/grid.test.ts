/** Tests of the table renderer: widths, wide characters, and escaping of control characters. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { textWidth, truncateText, visibleLines, visibleText } from '../../remote/text-width.ts'
import { formatGrid } from './grid.ts'
import { formatPlan } from './plan-lines.ts'

const ID = { name: 'id', isNumeric: true }
const NAME = { name: 'name', isNumeric: false }

test('numbers stand at the right, wide letters take two columns', () => {
  const rows = [
    ['1', '日本'],
    ['22', null],
  ]
  assert.equal(
    formatGrid([ID, NAME], rows, Number.POSITIVE_INFINITY),
    [
      '┌────┬──────┐',
      '│ id │ name │',
      '├────┼──────┤',
      '│  1 │ 日本 │',
      '│ 22 │ NULL │',
      '└────┴──────┘',
    ].join('\n'),
  )
})

test('a table is never wider than its terminal', () => {
  const long = 'é👩‍👩‍👧‍👦字'.repeat(100)
  for (let width = 24; width < 200; width++) {
    const text = formatGrid([ID, NAME, NAME], [['1', long, 'short']], width)
    for (const line of text.split('\n')) assert.ok(textWidth(line) <= width, `${width}: ${line}`)
    assert.match(text, /short/)
  }
})

test('where columns cannot be cut any more, each row is a list', () => {
  const columns = Array.from({ length: 20 }, (_, at) => ({ name: `column${at}`, isNumeric: false }))
  const rows = [columns.map(({ name }) => `value of ${name}`)]
  assert.match(formatGrid(columns, rows, 80), /^─\[ row 1 \]─\ncolumn0 {2}│ value of column0\ncolumn1 /)
  assert.match(formatGrid([ID], [['1']], 80, true), /^─\[ row 1 \]─\nid │ 1$/)
})

test('a plan that is wider than the terminal is wrapped below the start of each operator', () => {
  const plan = ['Hash join', '  -> Scan shop.orders where total > 10, about 4 rows', '  -> Scan shop.items']
  assert.deepEqual(formatPlan(plan, 36).split('\n').slice(3, -1), [
    '│ Hash join                       │',
    '│   -> Scan shop.orders where     │',
    '│        total > 10, about 4 rows │',
    '│   -> Scan shop.items            │',
  ])
})

test('what a terminal would obey is shown as text', () => {
  assert.equal(
    visibleText('a\nb\t\u001b[2J\u009b\u202e\u{e0041}'),
    'a\\nb\\t\\x1b[2J\\x9b\\u{202e}\\u{e0041}',
  )
  assert.equal(visibleText('né 字 👩‍👧'), 'né 字 👩‍👧')
  assert.equal(visibleLines('a\n\u001b[2J'), 'a\n\\x1b[2J')
  const text = formatGrid([{ name: 'a\u001b[1mb', isNumeric: false }], [['x\r\ny']], 80)
  assert.ok(!/[^\P{Cc}\n]/u.test(text), JSON.stringify(text))
})

test('a cut text ends with a mark, and no letter is cut through', () => {
  assert.equal(truncateText('abcdef', 4), 'abc…')
  assert.equal(truncateText('字字字', 4), '字…')
  assert.equal(truncateText('abcd', 4), 'abcd')
  assert.equal(truncateText('字 é', 3), '字…')
})

test('long text is measured without delay, whatever its letters', () => {
  assert.equal(textWidth('ä'.repeat(200_000)), 200_000)
  assert.equal(textWidth('字 '.repeat(100_000)), 300_000)
  assert.equal(truncateText('字'.repeat(200_000), 5), '字字…')
})
