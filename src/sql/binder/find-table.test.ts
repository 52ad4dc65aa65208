/** Tests of the error for an unknown table: it names the namespace searched, and suggests how to create the table. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Definitions, NamespaceDefinition } from '../schema/definition.ts'
import { Schema } from '../schema/schema.ts'
import { findTable } from './find-table.ts'

/** Builds a schema from the table names of each namespace. */
function definitionsOf(tables: Readonly<Record<string, readonly string[]>>): Definitions {
  const namespaces = Object.keys(tables).map((name) => ({ name }) as NamespaceDefinition)
  const any = must(Schema.of(0, [], []).table('system', 'stats'), 'table')
  const versions = Object.entries(tables).flatMap(([namespace, names]) =>
    names.map((name) => [{ ...any, namespace, name }]),
  )
  return Schema.of(0, namespaces, versions)
}

function failureOf(definitions: Definitions, name: string, columns: readonly string[]): SqlFailure {
  const names = columns.map((text) => ({ text, at: 0 }))
  try {
    findTable(definitions, 'app', { namespace: 'test', name, at: 12 }, names)
  } catch (error) {
    if (error instanceof SqlFailure) return error
  }
  return assert.fail('it was found')
}

test('an unknown table names the nearest one, or that of its name in another namespace', () => {
  const definitions = definitionsOf({ test: ['items', 'people'], shop: ['orders'] })
  assert.equal(failureOf(definitions, 'itmes', []).hint, 'did you mean test.items?')
  assert.equal(failureOf(definitions, 'orders', ['id']).hint, 'did you mean shop.orders?')
  assert.equal(failureOf(definitions, 'quite_different', []).hint, '')
})

test('a missing table that is written to is named with a statement that would make it', () => {
  const nothing = definitionsOf({})
  const failure = (...columns: string[]): SqlFailure => failureOf(nothing, 'data', columns)
  assert.equal(failure().message, "Table 'data' not found in namespace 'test'")
  assert.equal(failure().hint, '')
  const key = 'id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID()'
  assert.equal(failure('value').hint, `create it with CREATE TABLE test.data (${key}, value TEXT)`)
  assert.equal(failure('ID', 'a "b"').hint, `create it with CREATE TABLE test.data (${key}, "a ""b""" TEXT)`)
})
