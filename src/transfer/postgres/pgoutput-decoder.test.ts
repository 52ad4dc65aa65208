/** Tests of the pgoutput decoder, with the messages that PostgreSQL 15 sent for one transaction. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeFrame, decodeMessage, statusFrame, UNCHANGED } from './pgoutput-decoder.ts'

const oid = 0x4003
const time = 0x3075319dee4fbn
const column = (name: string, typeOid: number, typeModifier = -1): object => ({
  isKey: name === 'id',
  ...{ name, typeOid, typeModifier },
})
const columns = [column('id', 23), column('m', 0x4001), column('v', 1043, 9), column('big', 25)]
const RECORDED: readonly (readonly [string, object])[] = [
  ['42000000000152d9880003075319dee4fb000002d9', { kind: 'begin', commitLsn: 0x152d988n, time, xid: 729 }],
  ['59000040017075626c6963006d6f6f6400', { kind: 'type', oid: 0x4001, schema: 'public', name: 'mood' }],
  [
    '52000040037075626c69630074006400040169640000000017ffffffff006d0000004001ffffffff0076000000041300000009006269670000000019ffffffff',
    { kind: 'relation', oid, schema: 'public', name: 't', identity: 'd', columns },
  ],
  [
    '49000040034e000474000000013174000000026f6b7400000002c3a96e',
    { kind: 'insert', oid, row: ['1', 'ok', 'é', null] },
  ],
  [
    '55000040034e000474000000013074000000026f6b74000000016175',
    { kind: 'update', oid, old: null, row: ['0', 'ok', 'a', UNCHANGED] },
  ],
  [
    '55000040034b00047400000001316e6e6e4e000474000000013274000000026f6b7400000002c3a96e',
    { kind: 'update', oid, old: ['1', null, null, null], row: ['2', 'ok', 'é', null] },
  ],
  ['44000040034b00047400000001326e6e6e', { kind: 'delete', oid, old: ['2', null, null, null] }],
  [
    '4d01000000000152ce087000000000026869',
    { kind: 'message', isTransactional: true, lsn: 0x152ce08n, prefix: 'p', content: Buffer.from('hi') },
  ],
  ['54000000010200004003', { kind: 'truncate', oids: [oid], options: 2 }],
  [
    '4300000000000152d988000000000152daf80003075319dee4fb',
    { kind: 'commit', commitLsn: 0x152d988n, endLsn: 0x152daf8n, time },
  ],
]

test('D8: the messages of PostgreSQL are decoded, also inside a frame whose buffer is reused', () => {
  for (const [hex, wanted] of RECORDED) {
    const frame = Buffer.from(`77${'00'.repeat(24)}${hex}`, 'hex')
    const decoded = decodeFrame(frame)
    frame.fill(0)
    assert.deepEqual(decoded, wanted)
  }
})

test('a message that is truncated, too long or of an unknown type is refused', () => {
  for (const [hex] of RECORDED) {
    const bytes = Buffer.from(hex, 'hex')
    for (let length = 0; length < bytes.length; length++)
      assert.throws(() => decodeMessage(bytes.subarray(0, length)), /The replication stream has/)
    assert.throws(() => decodeMessage(Buffer.from(`${hex}00`, 'hex')), /bytes after the end/)
  }
  assert.throws(() => decodeMessage(Buffer.from('S')), /a message of the type "S"/)
})

test('keepalives and status updates have positions of 64 bits', () => {
  const lsn = 'fffffffffffffffe'
  assert.deepEqual(decodeFrame(Buffer.from(`6b${lsn}000000000000000001`, 'hex')), {
    kind: 'keepalive',
    lsn: 2n ** 64n - 2n,
    needsReply: true,
  })
  const status = statusFrame(2n ** 64n - 2n, Date.UTC(2000, 0, 1) + 1, true)
  assert.equal(status.toString('hex'), `72${lsn.repeat(3)}00000000000003e801`)
})
