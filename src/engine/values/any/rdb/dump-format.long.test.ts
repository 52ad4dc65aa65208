/** Tests of the dump format: round trips and rejection of corrupt input. redis-dumps.test.ts compares it with Redis. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { crc64 } from '../../../../lib/crc64.ts'
import { SeededRandom } from '../../../../lib/random.ts'
import { RELEASE_19_LEVEL } from '../../../../protocol/cluster-versions.ts'
import { limits } from '../../../../protocol/limits.ts'
import { EngineClient } from '../../../../testing/engine/engine-client.ts'
import { script } from '../../../../testing/engine/engine-script.ts'
import { extendedTest } from '../../../../testing/extended.ts'
import { COLLECTIONS_LEVEL, REDIS_7_LEVEL, REDIS_8_LEVEL } from '../../../history/versions.ts'
import type { FullValue } from '../full-value.ts'
import { DumpVersion, decodeDump, encodeDump, isDump } from './dump-format.ts'
import { RdbReader } from './rdb-reader.ts'

const TOO_LARGE = /: RESTORE accepts at most 65536 elements/
const BAD_FORMAT = '-ERR Bad data format\r\n'

/** A dump with this body and a valid footer. */
function sealed(...body: number[]): Buffer {
  const bytes = Buffer.from([...body, 9, 0])
  return Buffer.concat([bytes, crc64(bytes)])
}

/** Like sealed(), with the body in hexadecimal. Spaces are ignored. */
function sealedHex(text: string): Buffer {
  return sealed(...Buffer.from(text.replaceAll(' ', ''), 'hex'))
}

function versionOf(dump: Buffer): number {
  return dump.readUInt16LE(dump.length - 10)
}

function stringOf(dump: Buffer): string | null {
  const whole = decodeDump(dump)
  return Buffer.isBuffer(whole) || whole.type !== 'string' ? null : whole.value.toString()
}

/** The contents of a dump as text, or 'refused' if it is corrupt. */
function shown(dump: Buffer): string {
  const whole = decodeDump(dump)
  if (Buffer.isBuffer(whole)) return whole.toString() === BAD_FORMAT ? 'refused' : whole.toString()
  if (whole.type === 'string') return whole.value.toString()
  if (whole.type === 'set') return whole.members.join(' ')
  if (whole.type === 'list') return whole.elements.join(' ')
  if (whole.type === 'sortedSet')
    return whole.members.map(({ member, score }) => `${member}=${score}`).join(' ')
  assert(whole.type === 'hash')
  return whole.fields
    .map(({ name, value, expiresAt }) => `${name}=${value}${expiresAt > 0 ? `@${expiresAt}` : ''}`)
    .join(' ')
}

function field(
  name: string,
  value: string,
  expiresAt = 0,
): { name: Buffer; value: Buffer; expiresAt: number } {
  return { name: Buffer.from(name), value: Buffer.from(value), expiresAt }
}

const HASH: FullValue = {
  type: 'hash',
  fields: [field('a', '1'), field('long', 'x'.repeat(300)), field('', '')],
}
const EXPIRING: FullValue = {
  type: 'hash',
  fields: [field('a', '-70000', 2 ** 41), field('b', 'v', 2 ** 47), field('c', '')],
}
const SET: FullValue = {
  type: 'set',
  members: ['a', '5', '-129', 'x'.repeat(100)].map((text) => Buffer.from(text)),
}
const LIST: FullValue = {
  type: 'list',
  elements: ['a', '5', 'a', '', 'x'.repeat(100)].map((text) => Buffer.from(text)),
}
const SORTED_SET: FullValue = {
  type: 'sortedSet',
  members: [Number.NEGATIVE_INFINITY, -0.1, 3, 2 ** 60].map((score) => {
    return { member: Buffer.from(`m${score}`), score }
  }),
}
const ALL = [HASH, EXPIRING, SET, LIST, SORTED_SET]

/** Small collections as Redis 7 and its predecessors packed them. */
const PACKED = {
  // 16-bit integers -1, 2 and 300.
  intset: sealedHex('0b 0e 02000000 03000000 ffff 0200 2c01'),
  setListpack: sealedHex('14 13 13000000 0400 8161 02 05 01 c12c 02 f15a a5 03 ff'),
  hashListpack: sealedHex('10 0d 0d000000 0200 8161 02 dfff 02 ff'),
  hashZiplist: sealedHex('0d 11 11000000 0d000000 0200 00 0161 03 fef9 ff'),
  zipmap: sealedHex('09 0a 01 0161 0202 6263 0000 ff'),
  listZiplist: sealedHex('0a 11 11000000 0d000000 0200 00 0161 03 fef9 ff'),
  listOfZiplists: sealedHex(`0e 02 ${'11 11000000 0d000000 0200 00 0161 03 fef9 ff'.repeat(2)}`),
  listOfListpacks: sealedHex('12 02 01 03 626967 02 0d 0d000000 0200 8161 02 dfff 02 ff'),
  sortedSetBefore5: sealedHex('03 03 0161 03 312e35 0162 ff 0163 fe'),
  sortedSetZiplist: sealedHex('0c 11 11000000 0d000000 0200 00 0161 03 fef9 ff'),
  sortedSetListpack: sealedHex('11 0d 0d000000 0200 8161 02 dfff 02 ff'),
}

test('every string comes back as it was dumped', () => {
  const integers = [0, 1, -1, 127, -128, 128, 32_767, -32_769, 2 ** 31 - 1, -(2 ** 31), 2 ** 31].map(String)
  const texts = ['', '01', '-0', '1.5', ...[63, 64, 16_383, 16_384].map((size) => 'x'.repeat(size))]
  for (const text of [...integers, ...texts]) {
    const dump = encodeDump({ type: 'string', value: Buffer.from(text) })
    assert(isDump(dump))
    assert.equal(versionOf(dump), DumpVersion.plain)
    assert.equal(stringOf(dump), text)
  }
})

test('collections and fields that expire come back as they were dumped', () => {
  for (const whole of ALL) assert.deepEqual(decodeDump(encodeDump(whole)), whole)
  for (const whole of [HASH, SET, LIST, SORTED_SET])
    assert.equal(versionOf(encodeDump(whole)), DumpVersion.plain)
  assert(!isDump(encodeDump(EXPIRING), REDIS_7_LEVEL - 1))
})

test('what is compressed is read', () => {
  const packed = [1, 0x61, 0x62, 0xe0, 10, 1]
  assert.equal(stringOf(sealed(0, 0xc3, packed.length, 21, ...packed)), 'ababababababababababa')
})

test('packed forms are read', () => {
  assert.equal(shown(PACKED.intset), '-1 2 300')
  assert.equal(shown(PACKED.setListpack), 'a 5 300 -23206')
  assert.equal(shown(PACKED.zipmap), 'a=bc')
  assert.equal(shown(PACKED.hashZiplist), 'a=-7')
  assert.equal(shown(PACKED.hashListpack), 'a=-1')
  assert.equal(shown(PACKED.listZiplist), 'a -7')
  assert.equal(shown(PACKED.listOfZiplists), 'a -7 a -7')
  assert.equal(shown(PACKED.listOfListpacks), 'big a -1')
  assert.equal(shown(PACKED.sortedSetBefore5), 'a=1.5 b=-Infinity c=Infinity')
  assert.equal(shown(PACKED.sortedSetZiplist), 'a=-7')
  assert.equal(shown(PACKED.sortedSetListpack), 'a=-1')
})

test('names that come twice, or not at all, are refused', () => {
  const twice = [Buffer.from('a'), Buffer.from('a')]
  assert.equal(shown(encodeDump({ type: 'set', members: twice })), 'refused')
  assert.equal(shown(encodeDump({ type: 'hash', fields: [field('a', '1'), field('a', '2')] })), 'refused')
  assert.equal(shown(encodeDump({ type: 'set', members: [] })), 'refused')
  const same = twice.map((member, score) => ({ member, score }))
  assert.equal(shown(encodeDump({ type: 'sortedSet', members: same })), 'refused')
  assert.equal(shown(encodeDump({ type: 'list', elements: [] })), 'refused')
  assert.equal(shown(encodeDump({ type: 'list', elements: twice })), 'a a')
})

test('more entries or longer names than one command takes are refused by name, before they are read', () => {
  const many = sealed(2, 0x80, 0, 1, 0, 1, 1, 0x61)
  assert.match(shown(many), TOO_LARGE)
  assert.match(shown(encodeDump({ type: 'set', members: [Buffer.alloc(limits.keyBytes + 1)] })), TOO_LARGE)
  const reader = new RdbReader(Buffer.alloc(0))
  reader.chargeDecompressed(limits.requestBytes)
  assert.throws(() => reader.chargeDecompressed(1), TOO_LARGE)
})

test('what is damaged, cut off or newer is refused and harms nothing', () => {
  const dump = encodeDump({ type: 'string', value: Buffer.from('hello') })
  for (let i = 0; i < dump.length; i++) {
    const damaged = Buffer.from(dump)
    damaged[i] = (damaged[i] as number) ^ 1
    assert(!isDump(damaged))
    assert(!isDump(dump.subarray(0, i)))
  }
  for (const text of [
    '',
    '00',
    '010161',
    '000561',
    '00c30205e001',
    '008000',
    '00c5',
    '0001',
    '0201',
    '0400',
    '1800',
    // List nodes that are neither listpacks nor plain elements, and scores that are not numbers.
    '1201030161',
    '03010161fd',
    '05010161000000000000f87f',
    '110d0d0000000200816102816202ff',
  ]) {
    assert.equal(shown(sealedHex(text)), 'refused', text)
  }
})

extendedTest('cut and changed dumps are read or refused, and nothing else happens', () => {
  const random = new SeededRandom(5)
  const bodies = ALL.map((whole) => encodeDump(whole)).concat(Object.values(PACKED))
  for (let round = 0; round < 10_000; round++) {
    const dump = bodies[round % bodies.length] as Buffer
    const body = Buffer.from(
      dump.subarray(0, dump.length - 10 - (random.below(4) === 0 ? random.below(8) : 0)),
    )
    for (let i = random.below(3); i >= 0; i--) body[random.below(body.length)] = random.below(256)
    const client = new EngineClient()
    const reply = client.run('RESTORE', 'k', 0, sealed(...body))
    if (reply === '+OK\r\n') assert.notEqual(client.run('DUMP', 'k'), '')
    else assert.match(reply, /^-ERR Bad data format|: RESTORE accepts at most|not supported: this dump/)
  }
})

describe('DUMP and RESTORE', () => {
  const five = encodeDump({ type: 'string', value: Buffer.from('5') })

  test('take a value and its expiry from one key to another', () => {
    script([
      ['DUMP a', '$-1'],
      ['SET a 5', '+OK'],
      ['DUMP a', `$13\r\n${five.toString('latin1')}`],
      [['RESTORE', 'b', '0', five], '+OK'],
      ['TTL b', ':-1'],
      [['RESTORE', 'b', '0', five], '-BUSYKEY Target key name already exists.'],
      [['RESTORE', 'b', '1500', five, 'REPLACE'], '+OK'],
      ['PTTL b', ':1500'],
      [['RESTORE', 'b', '1000003', five, 'REPLACE', 'ABSTTL', 'FREQ', '3'], '+OK'],
      ['PTTL b', ':3'],
      [['RESTORE', 'b', '3', five, 'REPLACE', 'ABSTTL'], '+OK'],
      ['EXISTS b', ':0'],
    ])
  })

  test('refuse what is wrong, in the order of Redis', () => {
    script([
      [['RESTORE', 'b', 'x', 'y', 'no'], '-ERR syntax error'],
      [['RESTORE', 'b', 'x', 'y'], '-ERR value is not an integer or out of range'],
      [['RESTORE', 'b', '-1', 'y'], '-ERR Invalid TTL value, must be >= 0'],
      [['RESTORE', 'b', '0', 'y'], '-ERR DUMP payload version or checksum are wrong'],
      [['RESTORE', 'b', '0', sealed(1, 0)], '-ERR Bad data format'],
      [['RESTORE', 'b', '0', five, 'IDLETIME', '-1'], '-ERR Invalid IDLETIME value, must be >= 0'],
      [['RESTORE', 'b', '0', five, 'FREQ', '256'], '-ERR Invalid FREQ value, must be >= 0 and <= 255'],
      [['RESTORE', 'b', '0', five, 'FREQ', '1', 'IDLETIME', '1'], '-ERR syntax error'],
      ['EXISTS b', ':0'],
    ])
  })
})

test('R7: a dump of Redis 7.4 is read from engine level 4 on', () => {
  const body = Buffer.from([0, 1, 0x61, 12, 0])
  const dump = Buffer.concat([body, crc64(body)])
  assert.equal(restoreAt(REDIS_7_LEVEL, dump), '+OK\r\n')
  assert.equal(restoreAt(REDIS_7_LEVEL - 1, dump), '-ERR DUMP payload version or checksum are wrong\r\n')
})

test('R7: before the level of collections their dumps are none, and strings are dumped as they were', () => {
  assert.equal(restoreAt(COLLECTIONS_LEVEL, encodeDump(SET)), '+OK\r\n')
  assert.equal(restoreAt(COLLECTIONS_LEVEL - 1, encodeDump(SET)), BAD_FORMAT)
  for (const [level, version] of [
    [COLLECTIONS_LEVEL - 1, DumpVersion.strings],
    [COLLECTIONS_LEVEL, DumpVersion.plain],
  ] as const) {
    const client = new EngineClient(undefined, undefined, level)
    client.run('SET', 'k', 'v')
    const dump = encodeDump({ type: 'string', value: Buffer.from('v') }, version)
    assert.equal(client.run('DUMP', 'k'), `$${dump.length}\r\n${dump.toString('latin1')}\r\n`)
  }
})

function withVersion(version: number, hex: string): Buffer {
  const body = Buffer.concat([Buffer.from(hex.replaceAll(' ', ''), 'hex'), Buffer.of(version, 0)])
  return Buffer.concat([body, crc64(body)])
}

test('R7: dumps of Redis 8.12 and Valkey 9.2 are read from cluster version 19 on', () => {
  const values = '0f 0f000000 0300 0701 817802 817902 ff'
  // The element of 16,383 bytes is followed by its length as Redis 8.8 to 8.10 write it, or as all others do.
  const set = (size: string, length: string): string =>
    `14 800000${size}0000 0200 f0fa3f0000${'61'.repeat(16_378)}${length} 816202 ff`
  for (const [version, hex] of [
    [17, '00 0161'],
    [81, '00 0161'],
    [15, `1d 01 02 0161 0162 ${values}`],
  ] as const) {
    assert.equal(restoreAt(RELEASE_19_LEVEL, withVersion(version, hex)), '+OK\r\n')
    assert.match(restoreAt(RELEASE_19_LEVEL - 1, withVersion(version, hex)), /^-ERR/)
  }
  const short = withVersion(14, set('400b0b40', '7fff'))
  for (const dump of [short, withVersion(17, set('400c0c40', '00ffff'))]) assert.match(shown(dump), /a b$/)
  assert.notDeepEqual(decodeDump(short, RELEASE_19_LEVEL - 1), decodeDump(short))
  for (const hex of [`1d 01 02 0161 0162 ${values}`, '1f 00 0d 0d000000 0200 816102 816202 ff 0178 0179'])
    assert.equal(shown(withVersion(15, hex)), 'a=x b=y')
  assert.equal(shown(withVersion(15, `1d 01 01 0161 ${values}`)), 'refused')
  for (const [version, hex, reason] of [
    [17, '21', /Roaring bitmaps/],
    [17, '23', /TTLs of set members/],
    [81, '17', /path hashes/],
  ] as const)
    assert.match(restoreAt(RELEASE_19_LEVEL, withVersion(version, hex)), reason)
})

test('R7: dumps of Redis 8.8 and Valkey 9 are read from cluster version 14 on', () => {
  const wrongVersion = '-ERR DUMP payload version or checksum are wrong\r\n'
  const valkeyHash = '16 02 0161 0162 00409452a3030000 0163 0164 ffffffffffffffff'
  const emptyStream = '1b 00 00 0505 0000 0000 01 00 4064 4064 00 00 00'
  for (const dump of [
    withVersion(13, '00 0161'),
    withVersion(14, emptyStream),
    withVersion(80, valkeyHash),
  ]) {
    assert.equal(restoreAt(REDIS_8_LEVEL, dump), '+OK\r\n')
    assert.equal(restoreAt(REDIS_8_LEVEL - 1, dump), wrongVersion)
  }
  assert.equal(shown(withVersion(80, valkeyHash)), 'a=b@4000000000000 c=d')
  for (const version of [15, 79, 81])
    assert.equal(restoreAt(REDIS_8_LEVEL, withVersion(version, '00 0161')), wrongVersion)
  // From 22 on, the two servers number their types independently.
  for (const dump of [withVersion(14, valkeyHash), withVersion(80, emptyStream)])
    assert.equal(shown(dump), 'refused')
  assert.match(shown(withVersion(80, '16 01 0161 0162 0000000000000100')), /expires too far in the future/)
  for (const hex of [emptyStream, '07 00', '1c 00'])
    assert.equal(restoreAt(REDIS_8_LEVEL - 1, withVersion(12, hex)), BAD_FORMAT)
})

function restoreAt(level: number, dump: Buffer): string {
  return new EngineClient(undefined, undefined, level).run('RESTORE', 'k', 0, dump)
}
