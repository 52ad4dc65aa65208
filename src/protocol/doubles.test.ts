/** Tests that doubles are parsed and formatted as by redis-server 7.4. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { doubleText, parseBound, parseDouble } from './doubles.ts'

const INFINITE = Number.POSITIVE_INFINITY

test('a text is a number as C reads it', () => {
  for (const [text, value] of [
    ['1.', 1],
    ['.5', 0.5],
    ['+1E+5', 1e5],
    ['-inf', -INFINITE],
    ['Infinity', INFINITE],
    ['0x.8p1', 1],
    ['0X1.8P-2', 0.375],
    ['0x1p-1074', 5e-324],
    ['0x1.0000000000000801p0', 1 + 2 ** -52],
    ['0x1.00000000000008p0', 1],
    ['0x1.00000000000018p0', 1 + 2 ** -51],
    ['0x0p9999999999', 0],
    ['0e400', 0],
    ['2.4703282292062328e-324', 5e-324],
    ['', null],
    ['.', null],
    ['1e', null],
    ['0x', null],
    ['nan', null],
    [' 1', null],
    ['1 ', null],
    ['1\0', null],
    ['1e400', null],
    ['0x1p1024', null],
    ['1e-400', null],
    ['0x1p-1075', null],
    ['0x1p-9999999999', null],
  ] as const) {
    assert.equal(parseDouble(Buffer.from(text, 'latin1')), value, JSON.stringify(text))
  }
})

test('the end of a range may be more', () => {
  for (const [text, value] of [
    ['', 0],
    [' \t1', 1],
    ['1\0x', 1],
    ['1e400', INFINITE],
    ['1e-400', 0],
    ['1 ', null],
    ['nan', null],
  ] as const) {
    assert.equal(parseBound(Buffer.from(text, 'latin1')), value, JSON.stringify(text))
  }
})

test('R20: a long text takes no longer than its length', () => {
  for (const text of ['1', '0x1', '.1', '1e1']) {
    assert.equal(parseDouble(Buffer.from(`${text}${'1'.repeat(60_000)}x`)), null)
    assert.equal(parseDouble(Buffer.from(`${text}${'1'.repeat(70_000)}`)), null)
  }
})

test('a number is shown as Redis shows it', () => {
  for (const [value, text] of [
    [0, '0'],
    [-0, '-0'],
    [-7, '-7'],
    [1e17, '100000000000000000'],
    [2 ** 62, '4611686018427387904'],
    [1e19, '1e+19'],
    [1e21, '1e+21'],
    [0.1, '0.1'],
    [-3.3, '-3.3'],
    [0.000001, '0.000001'],
    [0.0000012345, '1.2345e-6'],
    [1e-7, '1e-7'],
    [12345.678901234567, '1.2345678901234567e+4'],
    [1.5e300, '1.5e+300'],
    [INFINITE, 'inf'],
    [-INFINITE, '-inf'],
  ] as const) {
    assert.equal(doubleText(value), text)
  }
})
