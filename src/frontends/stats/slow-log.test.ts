/** Tests that the slow log keeps the newest commands, and does not retain their request buffers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandTable } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { SlowLog } from './slow-log.ts'

const facts = { atSeconds: 1, micros: 2, peer: 'peer', clientName: '', user: 'default' }
const row = (name: string) => must(commandTable.get(name), name)

function ids(log: SlowLog): number[] {
  return log.entries.map(({ id }) => id)
}

function words(log: SlowLog, at: number): string | undefined {
  return log.entries[at]?.words.join(' ')
}

test('of more slow commands than are kept the newest stay, newest first, with ids that count all', () => {
  const log = new SlowLog()
  log.lengthMax = 3
  for (let i = 0; i < 5; i++) log.add(row('get'), [Buffer.from(`${i}`)], facts)
  assert.deepEqual(ids(log), [4, 3, 2])
  assert.equal(words(log, 0), 'get 4')
  log.add(row('get'), [Buffer.from('5')], facts)
  assert.deepEqual(ids(log), [5, 4, 3])
  log.lengthMax = 4
  log.add(row('get'), [Buffer.from('6')], facts)
  assert.deepEqual(ids(log), [6, 5, 4, 3])
  log.lengthMax = 2
  assert.deepEqual(ids(log), [6, 5])
  log.clear()
  assert.deepEqual(ids(log), [])
  log.add(row('get'), [], facts)
  assert.deepEqual(ids(log), [7])
  log.lengthMax = 0
  log.add(row('get'), [], facts)
  assert.deepEqual(ids(log), [])
})

test('what is kept does not change with the bytes that the client sent, and is bounded', () => {
  const log = new SlowLog()
  const long = Buffer.alloc(1024 * 1024, 'v')
  const many = Array.from({ length: 40 }, () => Buffer.from('w'))
  log.add(row('set'), [Buffer.from('key'), long], facts)
  log.add(row('mset'), many, facts)
  long.fill('x')
  for (const word of many) word.fill('x')
  assert.match(words(log, 0) ?? '', /^mset( w){30} \.\.\. \(10 more arguments\)$/)
  assert.match(words(log, 1) ?? '', /^set key v{128}\.\.\. \(1048448 more bytes\)$/)
})

test('SQL is kept in pieces that end between words, or else between characters', () => {
  const log = new SlowLog()
  const piecesOf = (sql: string): string[] => {
    log.addSql(sql, facts)
    return must(log.entries[0], 'entry').words.slice(1).map(String)
  }
  assert.deepEqual(piecesOf(`${'größe, '.repeat(20)}a`), ['größe, '.repeat(14), `${'größe, '.repeat(6)}a`])
  assert.deepEqual(piecesOf('名'.repeat(50)), ['名'.repeat(42), '名'.repeat(8)])
})
