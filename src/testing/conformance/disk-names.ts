/** Conformance tests for the file name and directory operations of Disk. */
import assert from 'node:assert/strict'
import type { DiskEntry, SpaceReport } from '../../storage/disk.ts'
import type { WithDisk } from './disk-fixture.ts'
import { settle } from './harness.ts'

export function nameTests(withDisk: WithDisk): void {
  withDisk('create keeps what is there; rename replaces; remove removes', async (f) => {
    const { disk } = f.on
    const a = await f.open('a')
    await f.write(a, 0, 'A')
    const again = await f.open('a', 'create')
    assert.equal(await f.size(again), 1)
    const b = await f.open('b')
    await f.write(b, 0, 'BB')
    await settle(f.on, (done) => disk.rename(f.path('a'), f.path('b'), done))
    assert.deepEqual(await f.list(), ['b'])
    const renamed = await f.open('b', 'read')
    assert.equal(String(await f.read(renamed, 0, 9)), 'A')
    assert.equal(String(await f.read(b, 0, 9)), 'BB', 'an open file outlives its name')
    await settle(f.on, (done) => disk.syncFolder(f.on.folder, done))
    await settle(f.on, (done) => disk.remove(f.path('b'), done))
    assert.deepEqual(await f.list(), [])
    for (const file of [a, again, b, renamed]) await f.close(file)
  })

  withDisk('makeFolder() makes parents; removeFolder() wants an empty one', async (f) => {
    const { disk } = f.on
    await settle(f.on, (done) => disk.makeFolder(f.path('x/y/z'), done))
    await settle(f.on, (done) => disk.makeFolder(f.path('x/y'), done))
    await f.close(await f.open('x/y/z/file'))
    const names = await settle<string[]>(f.on, (done) => disk.list(f.path('x/y/z'), done))
    assert.deepEqual(names, ['file'])
    const remove = (): Promise<void> => settle<void>(f.on, (done) => disk.removeFolder(f.path('x/y/z'), done))
    await assert.rejects(remove(), { code: 'ENOTEMPTY' })
    await settle(f.on, (done) => disk.remove(f.path('x/y/z/file'), done))
    await remove()
    await assert.rejects(remove(), { code: 'ENOENT' })
    assert.deepEqual(await f.list(), ['x'])
  })

  withDisk('realPath() finds folders and files, and says when there is none', async (f) => {
    const { disk } = f.on
    await settle(f.on, (done) => disk.makeFolder(f.path('x'), done))
    await f.close(await f.open('x/file'))
    const folder = await settle<string>(f.on, (done) => disk.realPath(f.path('x'), done))
    assert.equal(
      await settle<string>(f.on, (done) => disk.realPath(f.path('x/file'), done)),
      `${folder}/file`,
    )
    await assert.rejects(
      settle<string>(f.on, (done) => disk.realPath(f.path('x/none'), done)),
      { code: 'ENOENT' },
    )
  })

  withDisk('entry() says what is there, and how large files are', async (f) => {
    const { disk } = f.on
    const entry = (name: string): Promise<DiskEntry> =>
      settle<DiskEntry>(f.on, (done) => disk.entry(f.path(name), done))
    await settle(f.on, (done) => disk.makeFolder(f.path('x'), done))
    const file = await f.open('x/file')
    await f.write(file, 0, 'hello')
    await f.close(file)
    assert.deepEqual(await entry('x/file'), { kind: 'file', size: 5 })
    assert.equal((await entry('x')).kind, 'folder')
    await assert.rejects(entry('none'), { code: 'ENOENT' })
  })

  withDisk('space() is plausible', async (f) => {
    const space = await settle<SpaceReport>(f.on, (done) => f.on.disk.space(f.on.folder, done))
    assert.ok(space.freeBytes > 0 && space.freeBytes <= space.totalBytes)
  })
}
