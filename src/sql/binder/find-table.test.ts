/** Tests of the error for an unknown table: it names the namespace searched, and suggests how to create the table. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Catalogue, NamespaceDefinition } from '../schema/definition.ts'
import { Schema } from '../schema/schema.ts'
import { findTable } from './find-table.ts'

/** Builds a catalogue from the table names of each namespace. */
function catalogueOf(tables: Readonly<Record<string, readonly string[]>>): Catalogue {
  const namespaces = Object.keys(tables).map((name) => ({ name }) as NamespaceDefinition)
  const any = must(Schema.of(0, [], []).table('system', 'stats'), 'table')
  const versions = Object.entries(tables).flatMap(([namespace, names]) =>
    names.map((name) => [{ ...any, namespace, name }]),
  )
  return Schema.of(0, namespaces, versions)
}

function failureOf(catalogue: Catalogue, name: string, columns: readonly string[]): SqlFailure {
  const names = columns.map((text) => ({ text, at: 0 }))
  try {
    findTable(catalogue, 'app', { namespace: 'test', name, at: 12 }, names)
  } catch (error) {
    if (error instanceof SqlFailure) return error
  }
  return assert.fail('it was found')
}

test('an unknown table names the nearest one, or that of its name in another namespace', () => {
  const catalogue = catalogueOf({ test: ['items', 'people'], shop: ['orders'] })
  assert.equal(failureOf(catalogue, 'itmes', []).hint, 'did you mean test.items?')
  assert.equal(failureOf(catalogue, 'orders', ['id']).hint, 'did you mean shop.orders?')
  assert.equal(failureOf(catalogue, 'quite_different', []).hint, '')
})

test('a missing table that is written to is named with a statement that would make it', () => {
  const nothing = catalogueOf({})
  const failure = (...columns: string[]): SqlFailure => failureOf(nothing, 'data', columns)
  assert.equal(failure().message, "Table 'data' not found in namespace 'test'")
  assert.equal(failure().hint, '')
  const key = 'id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID()'
  assert.equal(failure('value').hint, `create it with CREATE TABLE test.data (${key}, value TEXT)`)
  assert.equal(failure('ID', 'a "b"').hint, `create it with CREATE TABLE test.data (${key}, "a ""b""" TEXT)`)
})
