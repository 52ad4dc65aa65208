/** Tests of the CSV writer for spreadsheets. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { spreadsheetHeader, spreadsheetLine } from './spreadsheet-csv.ts'

function isMarked(cell: string, isValue: boolean): boolean {
  return spreadsheetLine([cell], [isValue], ',').replace(/^"/, '').startsWith(`'${cell}`)
}

test('a cell that a spreadsheet would run gets an apostrophe, whatever its type', () => {
  for (const cell of ['=1+1', '@SUM(A1)', '+1+1', '-2+3', '-A1', '\t=1', '\r=1', ' =1', '＝1', '-1\n+A1'])
    assert.ok(isMarked(cell, false) && isMarked(cell, true), cell)
})

test('text that a spreadsheet would convert gets one, and values do not', () => {
  const cells = `00501|+4930123|(030) 12-34|1/2|1e5|1E-5|-5|.5| 12|1.234,5|5%|$5|5 zł|EUR 5|１２|12:30|1 PM|2024-01-31
    |2024-01-31T10:00:00Z|Mar 1|SEPT2|1. März|3 de mayo|Monday, May 6, 2024|2024年1月2日|true|WAHR|#N/A|#DIV/0!`
  for (const cell of cells.split(/\s*\n\s*\||\|/))
    assert.ok(isMarked(cell, false) && !isMarked(cell, true), cell)
  assert.ok(isMarked('1234567890123456', true))
  for (const cell of ['123456789012345', '0.30000000000000004']) assert.ok(!isMarked(cell, true), cell)
})

test('other text is unchanged', () => {
  for (const cell of ['-', 'a=b', 'ada2@example.com', "'a", 'May', 'A1', 'user:5', '12 Main Street', '#tag'])
    assert.equal(spreadsheetLine([cell], [], ','), `${cell}\n`)
})

test('a file begins with a byte order mark, its names are text, and every likely delimiter is quoted', () => {
  assert.equal(spreadsheetHeader(['2024', 'a;=b', 'c|d'], '|'), `\ufeff'2024|"a;=b"|"c|d"\n`)
  assert.equal(spreadsheetLine([null, null], [], ','), ',\n')
})
