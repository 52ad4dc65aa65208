/** Tests of the audit log: what is recorded, and that no user can evict the records of others. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import { encodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { limits } from '../../protocol/limits.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { extendedTest } from '../../testing/extended.ts'
import { commandTable } from '../commands/command-table.ts'
import { type AccountRole, newAccount } from './account.ts'
import { AUDIT_RANGE, type AuditNote, type AuditRecord, decodeRecord, encodeNote } from './audit.ts'
import { accountChange } from './commands.ts'

const HOUR_MS = 60 * 60 * 1000

const note: AuditNote = {
  action: 'ALTER_USER',
  actor: 'root',
  subject: 'ann',
  target: 'ann',
  details: '',
  address: '127.0.0.1',
}

class AuditedEngine extends EngineClient {
  add(name: string, role: AccountRole): void {
    this.internal('changeAccount', ...accountChange(0, { ...newAccount(name, null), role }))
  }

  note(changes: Partial<AuditNote>): void {
    this.internal('writeRecord', encodeNote({ ...note, ...changes }))
  }

  get records(): readonly AuditRecord[] {
    const rows = this.store.range(AUDIT_RANGE.from, AUDIT_RANGE.to, Number.POSITIVE_INFINITY)
    return rows.map(({ key, value }) => decodeRecord(key, value))
  }

  /** The details of the actor's records. */
  of(actor: string): readonly string[] {
    return this.records.filter((record) => record.actor === actor).map(({ details }) => details)
  }

  /** The number of counter and index rows. */
  get tallies(): number {
    return this.store.range(AUDIT_RANGE.to, '\0\0\0\0\x0b', Number.POSITIVE_INFINITY).length
  }
}

test('a record is written in the same step as what it tells of, and only then', () => {
  const client = new AuditedEngine()
  const { code } = must(commandTable.get('set'), 'SET')
  const setBy = (account: string, revision: number): string => {
    const authStamp = encodeAuthStamp({ account, revision, note: encodeNote(note) })
    const args = [Buffer.from('k'), Buffer.from('v')]
    return toByteString(client.write({ code, database: 0, args, authStamp }))
  }
  assert.equal(setBy('', 0), '+OK\r\n')
  const [record, ...others] = client.records
  const { nowMs } = client
  assert.deepEqual(record, { ...note, number: record?.number, firstMs: nowMs, lastMs: nowMs, times: 1 })
  assert.equal(others.length, 0)
  assert.match(setBy('nobody', 1), /^-TRYAGAIN /)
  assert.equal(client.records.length, 1)
})

test('a user who does much pushes out nothing that others did', () => {
  const client = new AuditedEngine()
  client.add('ann', 'user')
  client.add('eve', 'user')
  client.add('dan', 'dba')
  for (const actor of ['root', 'dan', 'ann']) client.note({ actor, details: 'first' })
  const most = limits.auditUserRecords
  for (let i = 0; i < most + 500; i++) client.note({ actor: 'eve', subject: 'eve', details: `email ${i}` })
  for (const actor of ['root', 'dan', 'ann']) assert.deepEqual(client.of(actor), ['first'])
  assert.deepEqual(
    client.of('eve'),
    Array.from({ length: most }, (_none, i) => `email ${i + 500}`),
  )
  // Admins have no per-user limit.
  for (let i = 0; i < most + 1; i++) client.note({ actor: 'dan', details: `${i}` })
  assert.equal(client.of('dan').length, most + 2)
})

test('what a user does again within an hour is counted in one record', () => {
  const client = new AuditedEngine()
  client.add('sam', 'service')
  const firstMs = client.nowMs
  const act = (subject: string): void => client.note({ actor: 'sam', action: 'EXECUTE_AS_USER', subject })
  for (let i = 0; i < 60; i++) {
    act('ann')
    act('bob')
    client.nowMs += HOUR_MS / 60
  }
  act('ann')
  const lastMs = firstMs + (59 * HOUR_MS) / 60
  assert.deepEqual(
    client.records.map((record) => [record.subject, record.times, record.firstMs, record.lastMs]),
    [
      ['ann', 60, firstMs, lastMs],
      ['bob', 60, firstMs, lastMs],
      ['ann', 1, client.nowMs, client.nowMs],
    ],
  )
  client.note({})
  client.note({})
  assert.equal(client.of('root').length, 2)
})

extendedTest('many users together have a bound, and leave nothing behind', () => {
  const client = new AuditedEngine()
  client.note({ details: 'root was here' })
  const details = 'x'.repeat(limits.auditUserBytes / 5)
  const users = Math.ceil((limits.auditBytes / limits.auditUserBytes) * 1.3)
  for (let user = 0; user < users; user++) {
    for (let i = 0; i < 6; i++) client.note({ actor: `user${user}`, details: `${i}${details}` })
  }
  assert.deepEqual(client.of('root'), ['root was here'])
  assert.deepEqual(client.of('user0'), [])
  const last = client.of(`user${users - 1}`).map((text) => text[0])
  assert.deepEqual(last, ['2', '3', '4', '5'])
  const kept = client.records.filter(({ actor }) => actor !== 'root')
  const bytes = kept.reduce((sum, record) => sum + record.details.length, 0)
  assert.ok(bytes <= limits.auditBytes && bytes > limits.auditBytes * 0.9, `${bytes}`)
  // Two per record and one per user, plus the counters of both shares.
  assert.equal(client.tallies, 2 + 2 * kept.length + new Set(kept.map(({ actor }) => actor)).size)
})
