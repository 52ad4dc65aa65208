/** Tests of the replicated schema: changes are compare-and-set, leave no trace when rolled back, and are saved. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import type { ColumnDefinition, NamespaceDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import {
  encodeSchemaChange,
  type SchemaChange,
  type TableReplacement,
} from '../../sql/schema/schema-change.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { tableOf } from '../../testing/sql/tables.ts'
import { KvEngine } from '../engine.ts'
import { SQL_LEVEL } from '../history/versions.ts'
import { Tables } from './tables.ts'

const APP: NamespaceDefinition = {
  name: 'app',
  revision: 1,
  createdMs: 0,
  options: { owner: 'me' },
  isPlain: true,
}

function table(name: string, changes: Partial<TableDefinition> = {}): TableDefinition {
  const id: Partial<ColumnDefinition> = {
    name: 'Id',
    type: { kind: 'decimal', precision: 10, scale: 2 },
    earlier: [{ type: { kind: 'int' }, before: 1 }],
    isNullable: false,
  }
  return tableOf([id], {
    id: 0,
    name,
    indexes: [{ id: 1, name: 'i', columns: [1], isUnique: true, state: 'filling', problem: '' }],
    options: {
      storage: 'local',
      flushRows: 1,
      flushSeconds: 2,
      deletedRetentionHours: 3,
      accessLevel: 'restricted',
      compression: 'zstd',
      ttlSeconds: 0,
    },
    ...changes,
  })
}

const created = (after: TableDefinition): TableReplacement => ({
  id: 0,
  before: 0,
  after,
  isEmptied: false,
  isEmpty: false,
})

function apply(client: EngineClient, change: Partial<SchemaChange>): string {
  return client.internal('changeSchema', encodeSchemaChange({ namespaces: [], tables: [], ...change }))
}

function withApp(): EngineClient {
  const client = new EngineClient()
  assert.equal(apply(client, { namespaces: [{ name: 'app', before: 0, after: APP }] }), ':1\r\n')
  return client
}

describe('changes of the schema', () => {
  test('Q5: of two that create one table, one wins; the other changes nothing', () => {
    const client = withApp()
    assert.equal(apply(client, { tables: [created(table('T'))] }), ':1\r\n')
    const { definitions } = client.engine.tables
    assert.equal(apply(client, { tables: [created(table('t'))] }), ':0\r\n')
    assert.equal(client.engine.tables.definitions, definitions)
    assert.equal(definitions.table('APP', 't')?.name, 'T')
    assert.equal(client.engine.revision, 2)
  })

  test('Q5: a change made from an older definition changes nothing', () => {
    const client = withApp()
    apply(client, { tables: [created(table('t'))] })
    const { id } = client.engine.tables.definitions.table('app', 't') as TableDefinition
    const next = (name: string): TableReplacement => ({
      id,
      before: 1,
      after: table(name, { version: 2 }),
      isEmptied: false,
      isEmpty: false,
    })
    assert.equal(apply(client, { tables: [next('renamed')] }), ':1\r\n')
    assert.equal(apply(client, { tables: [next('late')] }), ':0\r\n')
    const { definitions } = client.engine.tables
    assert.deepEqual(
      definitions.tablesOf('app').map(({ name }) => name),
      ['renamed'],
    )
    assert.deepEqual(
      definitions.versionsOf(id).map(({ version }) => version),
      [1, 2],
    )
  })

  test('a table that is emptied gets another id, and nothing of the old one stays in the store', () => {
    const client = withApp()
    apply(client, { tables: [created(table('t'))] })
    const old = client.engine.tables.definitions.table('app', 't') as TableDefinition
    client.engine.tables.takeSeq(client.nowMs)
    client.engine.tables.count(old.id, 1)
    const again = {
      id: old.id,
      before: 1,
      after: { ...old, version: 2 },
      isEmptied: true,
      isEmpty: false,
    }
    assert.equal(
      apply(client, { tables: [{ ...again, isEmptied: false, isEmpty: true }] }),
      ':0\r\n',
      'has rows',
    )
    assert.equal(apply(client, { tables: [again] }), ':1\r\n')
    const { definitions, rowsOf } = client.engine.tables
    const next = definitions.table('app', 't') as TableDefinition
    assert.ok(next.id > old.id)
    assert.equal(next.floorSeq, 2, 'Q14: emptying takes a _seq of its own')
    assert.equal(definitions.tableById(old.id), null)
    assert.equal(rowsOf.call(client.engine.tables, next.id), 0)
  })

  test('Q5: a table whose storage is gone by then is planned again', () => {
    const client = withApp()
    const { options } = table('t')
    const elsewhere = table('t', { options: { ...options, storage: 'gone' } })
    assert.equal(apply(client, { tables: [created(elsewhere)] }), ':0\r\n')
  })

  test('a namespace that has tables stays', () => {
    const client = withApp()
    apply(client, { tables: [created(table('t'))] })
    const gone = { name: 'app', before: 1, after: null }
    assert.equal(apply(client, { namespaces: [gone] }), ':0\r\n')
    const { id } = client.engine.tables.definitions.table('app', 't') as TableDefinition
    const without = { id, before: 1, after: null, isEmptied: false, isEmpty: false }
    assert.equal(apply(client, { namespaces: [gone], tables: [without] }), ':1\r\n')
    assert.equal(client.engine.tables.definitions.namespace('app'), null)
    assert.equal(client.engine.tables.definitions.tableCount, 0)
  })

  test('R7: the state holds them from the level of SQL on, and loads as it was', () => {
    const client = withApp()
    apply(client, { tables: [created(table('t')), created(table('u'))] })
    const { tables } = client.engine
    const [{ id }] = tables.definitions.tablesOf('app') as [TableDefinition]
    tables.count(id, 1)
    tables.takeIds(client.nowMs, 5)
    tables.commit()
    const state = client.engine.save()
    const loaded = new KvEngine(client.store)
    loaded.load(state)
    assert.deepEqual(loaded.save(), state)
    assert.deepEqual(loaded.tables.definitions.tablesOf('app'), tables.definitions.tablesOf('app'))
    assert.deepEqual(loaded.tables.definitions.namespaces, tables.definitions.namespaces)
    assert.equal(loaded.tables.rowsOf(id), 1)

    const older = new EngineClient(undefined, undefined, SQL_LEVEL - 1)
    assert.match(apply(older, { namespaces: [{ name: 'app', before: 0, after: APP }] }), /^-TRYAGAIN/)
    loaded.load(older.engine.save())
    assert.deepEqual(
      loaded.tables.definitions.namespaces.map(({ name }) => name),
      ['default'],
    )
  })
})

test('R20: there are as many tables as the limit says, and the answer names it', () => {
  const client = withApp()
  const many = Array.from({ length: limits.sqlTables }, (_, i) => created({ ...table(`t${i}`), indexes: [] }))
  assert.equal(apply(client, { tables: many }), ':1\r\n')
  assert.equal(apply(client, { tables: [created(table('more'))] }), ':3\r\n')
  const { definitions } = client.engine.tables
  const gone = (name: string): TableReplacement => {
    const { id } = definitions.table('app', name) as TableDefinition
    return { id, before: 1, after: null, isEmptied: false, isEmpty: false }
  }
  assert.equal(apply(client, { tables: [gone('t7'), created(table('more'))] }), ':1\r\n')
  assert.equal(client.engine.tables.definitions.tableCount, limits.sqlTables)
})

test('R2: what a command counted is gone when it is rolled back', () => {
  const tables = new Tables()
  let lastId = 16
  const takeId = (): number => ++lastId
  tables.change(
    { namespaces: [{ name: 'app', before: 0, after: APP }], tables: [created(table('t'))] },
    5,
    takeId,
  )
  tables.commit()
  const stampMs = Date.UTC(2026, 0, 1)
  const seq = tables.takeSeq(stampMs)
  tables.count(17, 1)
  tables.commit()
  for (let i = 0; i < 3; i++) tables.count(17, i === 1 ? -1 : 1)
  assert.equal(tables.takeSeq(stampMs), seq + 1)
  assert.equal(tables.takeIds(stampMs, 10) + 10, tables.takeIds(stampMs, 1))
  assert.equal(tables.rowsOf(17), 2)
  tables.rollBack()
  assert.deepEqual([tables.rowsOf(17), tables.changesOf(17), tables.lastSeq], [1, 1, seq])
  assert.equal(tables.takeSeq(stampMs - 1), seq + 1, 'never goes back with the clock')
})
