/** Tests of M22: every kind of saved state and of storage key declares where it goes. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { SqlEngine } from '../../testing/engine/sql-engine.ts'
import { filesBelow } from '../../testing/source-tree.ts'
import { internalCommands } from '../commands/command-table.ts'
import { CommandContext } from '../context.ts'
import { CollectionIds } from '../keyspace/collections/collection-ids.ts'
import { KeyDistribution } from './key-distribution.ts'
import { distributeState } from './state-distribution.ts'

test('M22: every saved part of the state has a rule, and a new one fails the restore', () => {
  const context = new CommandContext(
    new SqlEngine().store,
    internalCommands.noop,
    assert.fail as never,
    () => null,
    new CollectionIds(),
    () => {},
  )
  const counts = { keys: 0, expires: 0, tables: new Map() }
  const group = { group: 1, count: 2, counts, head: context.sharding.head, lastId: 0, lastJob: 0 }
  distributeState(context, group)
  Object.assign(context.tables, { quotas: { save() {} } })
  assert.throws(() => distributeState(context, group), /no rule assigns the state 'tables\.quotas'/)
})

test('M22: every kind of system row in the source has a rule, and any other kind fails the restore', () => {
  const distribution = new KeyDistribution(new SqlEngine().engine, 2)
  const hasRule = (key: string): boolean => {
    try {
      distribution.groupsOf({ key, value: Buffer.alloc(8) })
      return true
    } catch (error) {
      return !/no rule assigns/.test(`${error}`)
    }
  }
  // The patterns leave out the ends of ranges, and the prefix that file-records.ts extends.
  const prefix =
    /(?<!to: `\$\{)(?:bigEndian32\((?:0|SYSTEM_DATABASE)\)\}|SYSTEM\}|NumberedLog\(')\\x(?!30|ff)(\w\w)([a-z]*)/g
  const root = join(import.meta.dirname, '../../../src')
  const kinds = filesBelow(root, 'engine')
    .filter((path) => !path.endsWith('.test.ts'))
    .flatMap((path) => [...readFileSync(join(root, path), 'utf8').matchAll(prefix)])
    .map(([, hex = '', name]) => String.fromCharCode(Number.parseInt(hex, 16)) + name)
  assert.ok(kinds.length >= 20)
  assert.deepEqual(
    kinds.filter((kind) => !hasRule(`\0\0\0\0${kind}${'\0'.repeat(20)}`)),
    [],
  )
  for (const key of ['\0\0\0\0\x0anew', '\0\0\0\0\x30x', '\0\0\0\x01\x03key']) assert.ok(!hasRule(key))
})
