/** Tests of backup destination names and of key file formats. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import type { BackupTarget, StoredObject } from '../storage/backup/types.ts'
import { writeObject } from '../storage/backup/write-object.ts'
import { call } from '../testing/storage/backup-fixture.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { openDestination, parseBackupName } from './backup-destination.ts'
import { RealClock } from './seams/real-clock.ts'
import { RealDisk } from './seams/real-disk.ts'
import { RealRandom } from './seams/real-random.ts'

const folder = testDirectory()
const disk = new RealDisk()
const KEY = 'q0Yy2Jm1b6Jv0sFh3mXo9wq8rT5uE7aLkZcNdPgHiQ4='

after(() => disk.close())

function open(keyFile: string | null, name = 'place'): Promise<BackupTarget> {
  const options = { disk, clock: new RealClock(), random: new RealRandom(), keyFile }
  return call<BackupTarget>((done) => openDestination(join(folder, name), options, done))
}

function keyFile(content: string | Buffer): string {
  const path = join(folder, 'key')
  writeFileSync(path, content)
  return path
}

test('a backup is named by its file, and a place by its folder', () => {
  const id = '20261224T011500Z-48211-0123abcd-9e2f41c7'
  assert.deepEqual(parseBackupName('/backups'), { destination: '/backups', id: null })
  assert.deepEqual(parseBackupName('backups/'), { destination: 'backups/', id: null })
  assert.deepEqual(parseBackupName(`a/b/${id}.backup`), { destination: 'a/b', id })
  assert.deepEqual(parseBackupName(`${id}.backup`), { destination: '.', id })
  assert.deepEqual(parseBackupName(`/${id}.backup`), { destination: '/', id })
  assert.deepEqual(parseBackupName('a/my.backup'), { destination: 'a/my.backup', id: null })
})

test('a key file means the same key however it was saved', async () => {
  const target = await open(keyFile(`${KEY}\n`))
  await call<void>((done) => writeObject(target, 'a', Buffer.from('secret'), done))
  const utf16 = Buffer.from(`\uFEFF${KEY}\r\n`, 'utf16le')
  const broken = `${KEY.slice(0, 20)}\n${KEY.slice(20)}\n`
  for (const content of [KEY, `${KEY}\r\n`, `\uFEFF${KEY}`, `  ${KEY}\t\n\n`, utf16, broken]) {
    const same = await open(keyFile(content))
    assert.equal(String(await call<Buffer>((done) => same.read('a', 0, 100, done))), 'secret')
  }
  const other = await open(keyFile(KEY.toLowerCase()))
  await assert.rejects(
    call<Buffer>((done) => other.read('a', 0, 100, done)),
    { code: 'WRONG_KEY' },
  )
})

test('what is no key file is refused with its name and a way to make one', async () => {
  mkdirSync(join(folder, 'keys'))
  const cases: [string, RegExp][] = [
    [keyFile(''), /it is empty, but a key must have at least 32 characters/],
    [join(folder, 'keys'), /it is a directory/],
    [join(folder, 'none'), /the file does not exist/],
  ]
  for (const [path, message] of cases) {
    await assert.rejects(open(path), (error: Error) => {
      assert.match(error.message, message)
      assert.ok(error.message.startsWith(`Cannot use the key file ${path}: `), error.message)
      assert.match(error.message, /openssl rand -base64 32 > FILE/)
      return true
    })
  }
  const contents: [string | Buffer, RegExp][] = [
    [' \r\n', /it is empty/],
    ['secret\n', /it has 6 characters/],
    [Buffer.alloc(40, 0), /it looks like UTF-16|NUL bytes/],
    [Buffer.alloc(40, 0xe4), /not UTF-8/],
    [Buffer.alloc(100_000, 'a'), /too large/],
  ]
  for (const [content, message] of contents) await assert.rejects(open(keyFile(content)), message)
})

test('a folder that does not exist is empty; something that is no folder is refused', async () => {
  const target = await open(null, 'new/deep')
  assert.deepEqual(await call<readonly StoredObject[]>((done) => target.list('', done)), [])
  await call<void>((done) => writeObject(target, 'tables/a', Buffer.from('x'), done))
  const objects = await call<readonly StoredObject[]>((done) => target.list('tables/', done))
  assert.deepEqual(objects, [{ name: 'tables/a', size: 1 }])
  const options = { disk, clock: new RealClock(), random: new RealRandom(), keyFile: null }
  await assert.rejects(
    call<BackupTarget>((done) => openDestination('ftp://example.org/x', options, done)),
    /expected a directory or s3:/,
  )
})
