/** Tests of the choice among Redis' files, and of the reader of its append-only file. */
import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { test } from 'node:test'
import { encodeRequest } from '../../testing/clients/resp-client.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'
import { ByteSource } from '../../transfer/rdb/byte-source.ts'
import { commandsInAof } from '../../transfer/redis/import-aof.ts'
import { findRedisData } from './redis-files.ts'
import { translateDirectives } from './settings.ts'

const MANIFEST = 'appendonlydir/appendonly.aof.manifest'

function found(paths: readonly string[], isAppendOnly = false, text = ''): Promise<string[] | undefined> {
  return withTemporaryFolder('redis-files', async (folder) => {
    for (const path of paths) {
      await mkdir(dirname(join(folder, path)), { recursive: true })
      await writeFile(join(folder, path), text)
    }
    const names = { ...translateDirectives([], folder).files, isAppendOnly }
    return findRedisData(names)?.paths.map((path) => relative(folder, path))
  })
}

test('the files that Redis would load are chosen', async () => {
  assert.equal(await found(['redis.conf', 'temp-7.rdb', 'kvorum/IDENTITY']), undefined)
  assert.deepEqual(await found(['dump.rdb', 'backup.rdb']), ['dump.rdb'])
  assert.deepEqual(await found(['dump.rdb'], true), ['dump.rdb'])
  assert.deepEqual(await found(['dump.rdb', 'appendonly.aof'], true), ['appendonly.aof'])
  const manifest = 'file old seq 1 type h\nfile "a b" seq 2 type i startoffset 0\nseq 2 type b file base\n'
  assert.deepEqual(await found(['dump.rdb', MANIFEST], true, manifest), [
    'appendonlydir/base',
    'appendonlydir/a b',
  ])
})

test('files that may be newer, or the only ones, are never passed over', async () => {
  await assert.rejects(found(['dump.rdb', 'appendonly.aof']), /add --appendonly yes/)
  await assert.rejects(found(['dump.rdb', MANIFEST]), /add --appendonly yes/)
  await assert.rejects(found(['other.rdb']), /other.rdb may hold data/)
  await assert.rejects(found(['dump.rdb', 'appendonlydir/x.1.incr.aof'], true), /incr.aof may hold data/)
  await assert.rejects(found([MANIFEST], true), /lists no files/)
  await assert.rejects(found([MANIFEST], true, 'file ../x seq 1 type b'), /a line is invalid/)
})

async function read(bytes: Buffer): Promise<{ keys: string[]; isTruncated: boolean }> {
  const result = { keys: [] as string[], isTruncated: false }
  const source = new ByteSource(Array.from(bytes, (byte) => Buffer.of(byte)).values())
  const onTruncated = (): void => {
    result.isTruncated = true
  }
  for await (const batch of commandsInAof(source, onTruncated))
    for (const { name, database, args } of batch)
      if (name === 'DEL') result.keys.push(`${database}${args[0]}`)
  return result
}

test('an append-only file that is cut anywhere yields exactly its whole commands and transactions', async () => {
  const units = [
    [['del', 'a']],
    [['SELECT', '3']],
    [['MULTI'], ['DEL', 'b\r\n'], ['DEL', ''], ['EXEC']],
    [['DEL', 'c']],
  ].map((commands) => Buffer.concat(commands.map(encodeRequest)))
  const keys = [['0a'], [], ['3b\r\n', '3'], ['3c'], []]
  units.push(Buffer.from('#TS:1700000000\r\n'))
  for (const [at, unit] of units.entries()) {
    for (let length = 0; length < unit.length; length++) {
      const bytes = Buffer.concat([...units.slice(0, at), unit.subarray(0, length)])
      assert.deepEqual(await read(bytes), { keys: keys.slice(0, at).flat(), isTruncated: length > 0 })
    }
  }
  for (const text of ['DEL a\r\n', '*1\r\n$2\r\nDEL\r\n', '*1\r\n$-1\r\n', '*1\r\n$99999999999\r\n'])
    await assert.rejects(read(Buffer.from(text)), /damaged/)
})
