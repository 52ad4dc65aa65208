/** Tests of backup directories on a real disk: permissions, symbolic links, and leftovers of dead writers. */
import assert from 'node:assert/strict'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, test } from 'node:test'
import { directoryTarget } from '../../storage/backup/directory-target.ts'
import type { BackupTarget, ObjectWriter, StoredObject } from '../../storage/backup/types.ts'
import { writeObject } from '../../storage/backup/write-object.ts'
import { call } from '../../testing/storage/backup-fixture.ts'
import { RealClock } from './real-clock.ts'
import { RealDisk } from './real-disk.ts'
import { RealRandom } from './real-random.ts'

const disk = new RealDisk()
let root = ''
let target: BackupTarget

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'kvorum-backups-'))
  const options = { disk, clock: new RealClock(), random: new RealRandom() }
  target = directoryTarget({ ...options, folder: `${root}/place` })
})

afterEach(() => rmSync(root, { recursive: true }))

function write(name: string, text: string): Promise<void> {
  return call<void>((done) => writeObject(target, name, Buffer.from(text), done))
}

async function list(prefix: string): Promise<string[]> {
  const objects = await call<readonly StoredObject[]>((done) => target.list(prefix, done))
  return objects.map(({ name, size }) => `${name} ${size}`).toSorted()
}

test('files are for their owner alone', async () => {
  await write('log/a/b', 'x')
  const modes = ['', 'log', 'log/a', 'log/a/b'].map((name) => statSync(`${root}/place/${name}`).mode & 0o777)
  assert.deepEqual(modes, [0o700, 0o700, 0o700, 0o600])
})

test('a prefix with a slash lists what is below, and none lists the place alone', async () => {
  for (const name of ['a', 'log/x/1', 'log/x/2', 'log/y/1', 'tables/t']) await write(name, name)
  writeFileSync(`${root}/place/no object`, '')
  assert.deepEqual(await list(''), ['a 1'])
  assert.deepEqual(await list('log/'), ['log/x/1 7', 'log/x/2 7', 'log/y/1 7'])
  assert.deepEqual(await list('log/x/'), ['log/x/1 7', 'log/x/2 7'])
  assert.deepEqual(await list('none/'), [])
})

test('nothing is read, written or removed behind a link that leads out of the place', async () => {
  await write('a', 'x')
  mkdirSync(`${root}/other`)
  writeFileSync(`${root}/other/secret`, 'secret')
  symlinkSync(`${root}/other/secret`, `${root}/place/link`)
  symlinkSync(`${root}/other`, `${root}/place/tables`)
  assert.deepEqual(await list(''), ['a 1'])
  const refusal = { code: 'LINK', message: /is a symbolic link to/ }
  await assert.rejects(list('tables/'), refusal)
  for (const name of ['link', 'tables/secret'])
    await assert.rejects(
      call<Buffer>((done) => target.read(name, 0, 10, done)),
      refusal,
      name,
    )
  for (const name of ['tables/new', 'tables/deep/new']) await assert.rejects(write(name, 'x'), refusal, name)
  await assert.rejects(
    call<void>((done) => target.remove('tables/secret', done)),
    refusal,
  )
  await write('link', 'mine')
  assert.deepEqual(await list(''), ['a 1', 'link 4'], 'the link itself was replaced')
  assert.equal(readFileSync(`${root}/other/secret`, 'utf8'), 'secret')
  assert.deepEqual(readdirSync(`${root}/other`), ['secret'])
})

test('a place that must exist is not made', async () => {
  const options = { disk, clock: new RealClock(), random: new RealRandom(), mustExist: true }
  target = directoryTarget({ ...options, folder: `${root}/mount/backups` })
  const refusal = { code: 'ENOENT', message: /^The directory .*backups does not exist: create it/ }
  await assert.rejects(list(''), refusal)
  await assert.rejects(write('tables/a', 'x'), refusal)
  assert.deepEqual(readdirSync(root), [])
  mkdirSync(`${root}/mount/backups`, { recursive: true })
  await write('tables/a', 'x')
  assert.deepEqual(await list('tables/'), ['tables/a 1'])
})

test('the place itself may be behind a link', async () => {
  mkdirSync(`${root}/mounted`)
  symlinkSync(`${root}/mounted`, `${root}/place`)
  await write('tables/a', 'x')
  assert.deepEqual(await list('tables/'), ['tables/a 1'])
})

test('nobody sees what is not committed; what dead writers left is removed by its age', async () => {
  const open = (name: string): Promise<ObjectWriter> => call<ObjectWriter>((done) => target.write(name, done))
  const aborted = await open('a')
  await call<void>((done) => aborted.append(Buffer.from('x'), done))
  await call<void>((done) => aborted.abort(() => done(null)))
  assert.deepEqual(readdirSync(`${root}/place`), [])
  const left = await open('tables/b')
  await call<void>((done) => left.append(Buffer.from('x'), done))
  assert.deepEqual([await list(''), await list('tables/')], [[], []])
  const nowMs = Date.now()
  await call<void>((done) => target.removeUnfinished(nowMs - 60_000, done))
  assert.equal(readdirSync(`${root}/place`).length, 2, 'it may go on')
  await call<void>((done) => target.removeUnfinished(nowMs + 60_000, done))
  assert.deepEqual(readdirSync(`${root}/place`), ['tables'])
  await assert.rejects(
    call<void>((done) => left.commit(done)),
    { code: 'ENOENT' },
  )
})
