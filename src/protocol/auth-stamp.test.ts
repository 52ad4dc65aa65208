/** Tests of the encoding of authorization stamps and of their position in a command. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeAuthStamp, encodeAuthStamp } from './auth-stamp.ts'
import { decodeCommand, encodeCommand, skipCommand } from './commands.ts'

const authStamp = { account: 'ä', revision: 2 ** 33, note: Buffer.from('n') }

test('a warrant stands between the header of a command and its arguments', () => {
  const bytes = encodeAuthStamp(authStamp)
  assert.equal(bytes.toString('hex'), '0102000000c3a4000000000200000001000000' + '6e')
  assert.deepEqual(decodeAuthStamp(bytes), authStamp)
  const command = encodeCommand(200, 3, [Buffer.from('k')], bytes)
  const expected = [
    '25000000',
    'c800',
    '03',
    '01',
    '01000000',
    '14000000',
    bytes.toString('hex'),
    '01000000',
    '6b',
  ]
  assert.equal(command.toString('hex'), expected.join(''))
  assert.equal(skipCommand(command, 0), command.length)
  assert.deepEqual(decodeCommand(command, 0), {
    code: 200,
    database: 3,
    args: [Buffer.from('k')],
    authStamp: bytes,
  })
})

test('a command without one has the bytes that it always had', () => {
  const command = encodeCommand(200, 3, [Buffer.from('k')])
  assert.equal(command.toString('hex'), '0d000000c800030001000000010000006b')
  assert.deepEqual(decodeCommand(command, 0), {
    code: 200,
    database: 3,
    args: [Buffer.from('k')],
  })
})
