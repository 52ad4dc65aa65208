/** Tests of formula escaping. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { escapeFormula } from './spreadsheet-formula.ts'

test('a cell that a spreadsheet would run gets an apostrophe', () => {
  for (const cell of ['=1+1', '@SUM(A1)', '+1+1', '-2+3', '-A1', '\t=1', '\r=1', ' =1', '＝1', '-1\n+A1'])
    assert.equal(escapeFormula(cell), `'${cell}`)
})

test('numbers and ordinary text are unchanged', () => {
  for (const cell of ['', '-', '-5', '+49', '-1.5e-3', '-.5', 'a=b', 'ada@example.com', "'=1"])
    assert.equal(escapeFormula(cell), cell)
})
