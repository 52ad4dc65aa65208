/** Tests of the RDB forms that Redis 8.10 and 8.12 and Valkey 9.2 have added. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ListpackWriter } from '../../engine/values/any/rdb/listpack-writer.ts'
import { crc64 } from '../../lib/crc64.ts'
import { BadInput } from '../bad-input.ts'
import { TransferStats } from '../task.ts'
import { ByteSource } from './byte-source.ts'
import { keysInRdb } from './rdb-file.ts'

const TIME = '00409452a3030000'

function listpack(...elements: readonly (string | number)[]): string {
  const writer = new ListpackWriter()
  for (const one of elements) {
    if (typeof one === 'number') writer.integer(one)
    else writer.text(Buffer.from(one))
  }
  const bytes = writer.finish()
  return Buffer.of(bytes.length, ...bytes).toString('hex')
}

/** The keys, refusals and warnings of a file. A last key, z, shows that the reader has kept its place. */
async function read(header: string, hex: string): Promise<string[]> {
  const body = Buffer.concat([
    Buffer.from(header),
    Buffer.from(`${hex}00017a0176ff`.replaceAll(' ', ''), 'hex'),
  ])
  const source = new ByteSource([body, crc64(body)].values())
  const tally = new TransferStats()
  const records = (await Array.fromAsync(keysInRdb(source, tally, {}))).flat()
  const texts = records.map((one) =>
    one instanceof BadInput ? one.message : `${one.key}=${one.type === 'string' ? one.value : one.entries}`,
  )
  assert.equal(texts.pop(), 'z=v')
  return [...texts, ...tally.warnings]
}

test('the versions of Redis up to 8.12 and of Valkey up to 9.2 are read', async () => {
  for (const header of ['REDIS0015', 'REDIS0016', 'REDIS0017', 'VALKEY080', 'VALKEY081'])
    assert.deepEqual(await read(header, '00 016b 0161'), ['k=a'])
  for (const header of ['REDIS0018', 'REDIS0081', 'VALKEY082'])
    await assert.rejects(read(header, ''), /RDB version \d\d is not supported/)
})

test('new encodings of known types are read', async () => {
  const template = 'f2 07 02 0161 0162'
  const hashes = `1e 0168 ${listpack(7, 'x', 2)}  20 0169 07 0179 c003`
  assert.deepEqual(await read('REDIS0015', template + hashes), ['h=a,x,b,2', 'i=a,y,b,3'])
  for (const hex of [hashes, `${template} 1e 0168 ${listpack(7, 'x')}`])
    await assert.rejects(read('REDIS0015', hex), /does not match any template/)
  assert.deepEqual(await read('REDIS0017', `f1 22 0173 ${'00'.repeat(8)} ${listpack('a', 0, 'b', 0)}`), [
    's=a,b',
    'The protection of keys from eviction (BLESS) is not copied: key "s"',
  ])
})

test('a new type is refused by name, and the keys after it are read', async () => {
  for (const [header, hex, reason] of [
    ['REDIS0017', '21 016b 08 03010203', 'it is a Roaring bitmap, which is not supported'],
    ['REDIS0017', `22 016b ${TIME} ${listpack('a', 4e12, 'b', 0)}`, 'TTLs of set members are not supported'],
    ['REDIS0017', `23 016b ${TIME} 02 01 0161 00 0162`, 'TTLs of set members are not supported'],
    ['VALKEY081', '17 016b 02 0170 01 0161 0162 0171 00', 'it is a path hash, which is not supported'],
  ] as const)
    assert.deepEqual(await read(header, hex), [`key "k": ${reason}`])
  await assert.rejects(read('VALKEY081', 'f2'), /forkless replication/)
  await assert.rejects(read('VCS', '01010001'), /compressed the whole file/)
})
