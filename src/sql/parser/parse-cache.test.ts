/** Tests of which statements the parse cache keeps. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { parse } from './parse.ts'

const treeOf = (text: string) => parse(text, 'postgres')[0]?.statement
const long = (name: string, length: number, fill = 'x') => `SELECT '${fill.repeat(length - 30)}' AS ${name}`

test('O11: a long statement is cached at its second use, whatever its literals', () => {
  const trees = (name: string, length: number) =>
    new Set([...'abcd'].map((fill) => treeOf(long(name, length, fill))))
  assert.equal(trees('short', limits.sqlShapeLength).size, 1)
  assert.equal(trees('long', limits.sqlPreparedLength).size, 2)
  assert.equal(trees('too_long', 2 * limits.sqlPreparedLength).size, 4)
})

test('O11: long statements evict others only if they are repeated, and then their literals count', () => {
  const keepsOthers = (uses: number): boolean => {
    const tree = treeOf('SELECT 1')
    for (let at = 0; at < 400 * uses; at++)
      treeOf(long(`a${uses}_${Math.floor(at / uses)}`, limits.sqlPreparedLength))
    return treeOf('SELECT 1') === tree
  }
  assert.deepEqual([keepsOthers(1), keepsOthers(2)], [true, false])
})

test('O11: texts share a tree only if the literals that are not inputs are equal', () => {
  const treeFor = (value: number, position: number, days: number) =>
    parse(`SELECT ${value}, a - INTERVAL '${days} days' FROM fixed ORDER BY ${position}`)[0]?.statement
  const round = (value: number) => [treeFor(value, 1, 1), treeFor(value, 2, 1), treeFor(value, 1, 2)]
  const [first, second, third] = [round(7), round(8), round(9)]
  assert.notEqual(first[1], second[1], 'a variant is admitted at its second use')
  assert.deepEqual(
    third.map((tree) => second.indexOf(tree)),
    [0, 1, 2],
  )
  assert.deepEqual(third, first)
})
