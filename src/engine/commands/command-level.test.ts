/** Tests that a command requires the highest cluster version of the commands that it contains. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeOnce } from '../../protocol/once.ts'
import { encodeTransaction } from '../../protocol/transaction.ts'
import { FIRST_LEVEL, RANGES_LEVEL } from '../history/versions.ts'
import { ENGINE_LEVEL } from '../level.ts'
import { levelOf } from './command-level.ts'
import { commandTable, internalCommands } from './command-table.ts'

const { exec, once } = internalCommands
const rows = [...commandTable.values()]
const later = rows.filter((row) => row.level > FIRST_LEVEL)
const get = { spec: commandTable.get('get') ?? exec, database: 0, args: [Buffer.from('k')] }

test('no command is of a level that this program does not have', () => {
  for (const { name, level } of rows) assert.ok(level >= FIRST_LEVEL && level <= ENGINE_LEVEL, name)
})

test('what holds only commands of the first level is of the first', () => {
  assert.equal(levelOf(get), FIRST_LEVEL)
  assert.equal(levelOf({ spec: exec, database: 0, args: encodeTransaction([], [get, get]) }), FIRST_LEVEL)
})

test('a command keeps its level inside a transaction and behind an idempotency key', () => {
  for (const spec of later) {
    const command = { spec, database: 0, args: [Buffer.from('x'), Buffer.from('0')] }
    assert.equal(levelOf(command), spec.aloneLevel ?? spec.level)
    assert.equal(
      levelOf({ spec: exec, database: 0, args: encodeTransaction([], [get, command]) }),
      spec.level,
    )
    const idempotency = { key: Buffer.from('i'), fingerprint: Buffer.from('f') }
    assert.equal(levelOf({ spec: once, database: 0, args: encodeOnce(idempotency, command) }), spec.level)
  }
})

test('R7: KEYS needs a level within a transaction alone: by itself no other node sees it', () => {
  const keys = { spec: commandTable.get('keys') ?? exec, database: 0, args: [Buffer.from('*')] }
  assert.equal(levelOf(keys), FIRST_LEVEL)
  assert.equal(levelOf({ spec: exec, database: 0, args: encodeTransaction([], [get, keys]) }), RANGES_LEVEL)
})
