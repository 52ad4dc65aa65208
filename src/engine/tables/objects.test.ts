/** Tests of OIDs and schema objects in the replicated schema. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { decodeTable, encodeTable } from '../../sql/schema/definition-codec.ts'
import { decodeObject, encodeObject } from '../../sql/schema/object-codec.ts'
import type { EnumDefinition, ViewDefinition } from '../../sql/schema/objects.ts'
import {
  decodeSchemaChange,
  encodeSchemaChange,
  type SchemaChange,
  type TableReplacement,
} from '../../sql/schema/schema-change.ts'
import { tableOf } from '../../testing/sql/tables.ts'
import { Tables } from './tables.ts'

const INDEX = { id: 1, name: 'i', columns: [1], isUnique: true, state: 'ready', problem: '' } as const
const NAMED = { namespace: 'default', dialect: 'postgres' } as const

const table = (name: string): TableDefinition =>
  tableOf([{ name: 'id' }], { id: 0, namespace: 'default', name, indexes: [INDEX] })
const mood = (oid: number, name = 'mood'): EnumDefinition => ({
  kind: 'enum',
  oid,
  name,
  ...NAMED,
  labels: [{ label: 'ok', value: 7 }],
})

function replacing(
  old: TableDefinition | null,
  after: TableDefinition | null,
  isEmptied = false,
): TableReplacement {
  return { id: old?.id ?? 0, before: old?.version ?? 0, after, isEmptied, isEmpty: false }
}

/** Tables `b` and `a`, created in that order before cluster version 12. */
function upgraded(): {
  tables: Tables
  apply: (change: Partial<SchemaChange>) => string
  named: (name: string) => TableDefinition
} {
  const tables = new Tables()
  let ids = 100
  const apply = (change: Partial<SchemaChange>): string => {
    const sent = decodeSchemaChange(encodeSchemaChange({ namespaces: [], tables: [], ...change }))
    const outcome = tables.change(sent, 1, () => ids++)
    tables.commit()
    return typeof outcome === 'string' ? outcome : 'done'
  }
  for (const name of ['b', 'a']) apply({ tables: [replacing(null, table(name))] })
  assert.equal(encodeTable(must(tables.definitions.table('default', 'a'), 'table'))[0], 1)
  tables.assignOids()
  return { tables, apply, named: (name) => must(tables.definitions.table('default', name), name) }
}

test('P3: existing tables get OIDs in the order of their names, and keep them through RENAME and TRUNCATE', () => {
  const { tables, apply, named } = upgraded()
  const oids = ({ oid, indexes }: TableDefinition): unknown[] => [oid, indexes[0]?.oid]
  assert.deepEqual(
    [oids(named('a')), oids(named('b'))],
    [
      [16_384, 16_388],
      [16_390, 16_394],
    ],
  )
  // As a node sends it that planned the change before the activation.
  assert.equal(apply({ tables: [replacing(named('a'), { ...table('c'), version: 2 }, true)] }), 'done')
  assert.deepEqual(oids(named('c')), [16_384, 16_388])
  assert.equal(tables.definitions.tableByOid(16_389), named('c'))
  apply({ tables: [replacing(named('c'), null), replacing(null, table('a'))] })
  assert.equal(tables.definitions.tableByOid(16_384), null)
  assert.equal(named('a').oid, 16_396)
})

test('a change is refused if an object that it could not know of may matter to it', () => {
  const { tables, apply, named } = upgraded()
  const { epoch, nextOid: oid } = tables.definitions
  assert.equal(apply({ epoch, objects: [{ oid, after: mood(oid) }] }), 'done')
  assert.equal(apply({ epoch, objects: [{ oid, after: mood(oid, 'other') }] }), 'again')
  assert.equal(apply({ epoch, tables: [replacing(null, table('mood'))] }), 'again')
  assert.equal(apply({ epoch, tables: [replacing(null, table('c'))] }), 'done')
  assert.equal(named('c').oid, oid + 2)

  const planned = tables.definitions
  const view: ViewDefinition = {
    kind: 'view',
    oid: planned.nextOid,
    name: 'v',
    ...NAMED,
    text: 'SELECT FROM a',
    queryDialect: 'postgres',
    searchPath: [],
    columns: [],
    sources: [],
    dependsOn: [{ oid: 16_384, column: 0 }],
  }
  assert.equal(apply({ epoch: planned.epoch, objects: [{ oid: view.oid, after: view }] }), 'done')
  assert.equal(apply({ epoch: planned.epoch, tables: [replacing(named('a'), null)] }), 'again')

  const format = {
    hasSeqOrigin: true,
    hasObjects: true,
    hasRulesEpoch: true,
    hasTransactionIds: true,
    hasClockTick: true,
  }
  const writer = new ByteWriter()
  tables.save(writer, format)
  const loaded = new Tables()
  loaded.load(new ByteReader(writer.finish()), format)
  assert.deepEqual(loaded.definitions.objects, [mood(oid), view])
  assert.deepEqual(loaded.definitions.tables, tables.definitions.tables)
  assert.deepEqual(
    [loaded.definitions.nextOid, loaded.definitions.bytes],
    [view.oid + 1, tables.definitions.bytes],
  )
  const stale = { namespaces: [], tables: [replacing(named('a'), null)], epoch: planned.epoch }
  assert.equal(
    loaded.change(stale, 1, () => 0),
    'again',
  )
})

test('optional fields follow the old format as tags and values', () => {
  const plain = table('t')
  const extended = { ...plain, oid: 16_384, indexes: [{ ...INDEX, comment: 'c' }] }
  const fields = ['030040000000', '00', '02010000006300']
  assert.equal(
    encodeTable(extended).toString('hex'),
    `04${encodeTable(plain).toString('hex')}${fields.join('')}`,
  )
  assert.deepEqual(decodeTable(encodeTable(extended)), extended)
  const bytes =
    '030100400000020700000064656661756c7403040000006d6f6f640401100100000001020000006f6b02070000000000'
  assert.equal(encodeObject(mood(16_384)).toString('hex'), bytes)
  assert.deepEqual(decodeObject(Buffer.from(bytes, 'hex')), mood(16_384))
})
