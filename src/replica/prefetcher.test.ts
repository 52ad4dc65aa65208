/** Tests of which records the store is asked to prefetch for new entries. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandTable, internalCommands } from '../engine/commands/command-table.ts'
import { KvEngine } from '../engine/engine.ts'
import { must } from '../lib/assert.ts'
import { SeededRandom } from '../lib/random.ts'
import { encodeCommand } from '../protocol/commands.ts'
import { type Entry, EntryKind, encodeEntry } from '../protocol/entry.ts'
import { encodeRun, encodeStamp } from '../protocol/runs.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import { RecordPrefetcher } from './prefetcher.ts'

function command(name: string, ...args: string[]): Buffer {
  const { code } = must(commandTable.get(name), name)
  return encodeCommand(
    code,
    0,
    args.map((arg) => Buffer.from(arg)),
  )
}

function entry(index: number, ...runs: (readonly Buffer[])[]): Entry {
  const encoded = runs.map((commands, i) =>
    encodeRun({ session: 1 + i, firstSequence: 1, floor: 1 }, commands),
  )
  return encodeEntry(0, 1, index, EntryKind.commands, [encodeStamp(1_000), ...encoded])
}

function fixture() {
  const engine = new KvEngine(new MapStore({ random: new SeededRandom(1), missShare: 0 }))
  const expected: string[] = []
  const expect = (key: string): boolean => {
    expected.push(key)
    return !key.endsWith('cached')
  }
  const store = { isCold: true, expect }
  /** The key names, without the database prefix. */
  const names = (): string[] => expected.splice(0).map((key) => must(/[a-z]+$/.exec(key)?.[0], key))
  return { ahead: new RecordPrefetcher(engine, store), engine, store, names }
}

test('G6: the store hears of every key in every run of every entry, in their order', () => {
  const { ahead, names } = fixture()
  const first = entry(
    1,
    [command('set', 'a', '1'), command('mset', 'b', '2', 'c', '3')],
    [command('incr', 'd')],
  )
  ahead.onEntries([first, entry(2, [command('del', 'e', 'f')])])
  assert.deepEqual(names(), ['a', 'b', 'c', 'd', 'e', 'f'])
})

test('G6: nobody looks at entries while records come from memory', () => {
  const { ahead, engine, store, names } = fixture()
  store.isCold = false
  engine.declaredKeys = () => assert.fail('was asked')
  ahead.onEntries([entry(1, [command('set', 'a', '1')])])
  assert.deepEqual(names(), [])
})

test('G6: the keys of a read are asked for as well', () => {
  const { ahead, names } = fixture()
  ahead.onRead({
    spec: must(commandTable.get('mget'), 'MGET'),
    database: 0,
    args: [Buffer.from('a'), Buffer.from('b')],
  })
  assert.deepEqual(names(), ['a', 'b'])
})

test('G6: while no key needs the disk only a few entries are looked at, and all again when one does', () => {
  const { ahead, names } = fixture()
  const lookedAt = (key: string, entries: number): number => {
    for (let i = 0; i < entries; i++) ahead.onEntries([entry(1, [command('set', key, '1')])])
    return names().length
  }
  assert.equal(lookedAt('cached', 1_024), 1_024)
  assert.equal(lookedAt('cached', 160), 10)
  assert.equal(lookedAt('cold', 16), 1)
  assert.equal(lookedAt('cold', 100), 100)
})

test('G6: entries whose commands declare no keys are sampled too', (t) => {
  const { ahead, engine } = fixture()
  const { mock } = t.mock.method(engine, 'declaredKeys')
  for (let i = 0; i < 1_024 + 160; i++) ahead.onEntries([entry(1, [command('flushdb')])])
  assert.equal(mock.callCount(), 1_024 + 10)
})

test('G6: reads of what is in the cache do not keep writes from being looked at', () => {
  const { ahead, names } = fixture()
  const read = { spec: must(commandTable.get('get'), 'GET'), database: 0, args: [Buffer.from('cached')] }
  for (let i = 0; i < 1_024 + 160; i++) ahead.onRead(read)
  assert.equal(names().length, 1_024 + 10)
  ahead.onEntries([entry(1, [command('set', 'a', '1')])])
  assert.deepEqual(names(), ['a'])
})

test('G7: a command that this version cannot read stops nothing: the applier will judge it', () => {
  const { ahead, names } = fixture()
  const unknown = encodeCommand(65_535, 0, [Buffer.from('x')])
  const kv = encodeCommand(internalCommands.kv.code, 0, [Buffer.from([255, 255])])
  ahead.onEntries([entry(1, [unknown, kv, command('set', 'a', '1')])])
  assert.deepEqual(names(), ['a'])
})
