/** Tests of the exact bytes of account rows, which existing clusters have on disk. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toByteString } from '../../lib/bytes.ts'
import {
  type Account,
  accountKey,
  aclIn,
  decodeAccount,
  encodeAccount,
  nameAt,
  ownerOf,
  revisionIn,
} from './account.ts'

const account: Account = {
  name: 'jürgen',
  incarnation: 2,
  revision: 2 ** 40 + 5,
  role: 'dba',
  isOn: true,
  needsNoPassword: true,
  email: 'j@x',
  acl: '~* resetchannels +@all',
  verifiers: [
    {
      id: 7,
      iterations: 16_384,
      salt: Buffer.alloc(16, 1),
      storedKey: Buffer.alloc(32, 2),
      serverKey: Buffer.alloc(32, 3),
    },
  ],
  createdMs: 1,
  updatedMs: 2,
  droppedMs: 3,
  isErased: true,
  failures: 4,
  lockedUntilMs: 5,
  lastLoginMs: 6,
}

const u32 = (value: number): string => Buffer.from([value, 0, 0, 0]).toString('hex')
const u64 = (value: number): string => u32(value) + u32(0)

test('a row of an account has this form', () => {
  const row = encodeAccount(account)
  const expected = [
    '010702',
    u32(2),
    '0500000000010000',
    ...[1, 2, 3].map(u64),
    u32(3),
    '6a4078',
    u32(22),
    Buffer.from(account.acl).toString('hex'),
    u32(1),
    u32(7),
    '00400000',
    '01'.repeat(16),
    '02'.repeat(32),
    '03'.repeat(32),
    '04',
    ...[5, 6].map(u64),
  ]
  assert.equal(row.toString('hex'), expected.join(''))
  assert.deepEqual(decodeAccount('jürgen', row), account)
  assert.equal(revisionIn(row), account.revision)
  assert.equal(aclIn(row), account.acl)
  assert.equal(accountKey('jürgen'), `\0\0\0\0\x07${toByteString(Buffer.from('jürgen'))}`)
  assert.equal(nameAt(accountKey('jürgen')), 'jürgen')
})

test('an account whose name was another one has an owner of its own', () => {
  assert.equal(ownerOf(account), 'jürgen\x012')
  assert.equal(ownerOf({ ...account, incarnation: 0 }), 'jürgen')
})
