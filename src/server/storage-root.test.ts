/** Tests of symbolic links in a storage root, which only real disks have. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { reconcileDirectory } from '../parquet/reconcile.ts'
import { StorageRoot } from '../parquet/storage-root.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { RealDisk } from './seams/real-disk.ts'

const disk = new RealDisk()
after(() => disk.close())

test('a link that leads out of a storage root is refused, and nothing is made behind it', async () => {
  const folder = testDirectory()
  const outside = join(folder, 'outside')
  mkdirSync(outside)
  mkdirSync(join(folder, 'real'))
  // The root itself may be a link, because the operator chose it.
  symlinkSync(join(folder, 'real'), join(folder, 'root'))
  symlinkSync(outside, join(folder, 'real', 'app'))
  const root = new StorageRoot({
    disk,
    path: join(folder, 'root'),
    node: 'n1',
    clusterId: 'c',
    reserveBytes: 0,
  })
  const enter = (relative: string): Promise<string> =>
    new Promise((resolve, reject) => {
      root.folder(relative, (error, path) => (error === null ? resolve(path) : reject(error)))
    })
  await assert.rejects(enter('app/items'), { code: 'LINK' })
  assert.ok(!existsSync(join(outside, 'items')))
  const path = await enter('other/items')
  assert.equal(path, join(folder, 'root', 'other', 'items'))
  const kept = join(outside, 'kept')
  writeFileSync(kept, 'kept')
  symlinkSync(kept, join(path, 'manifest.json.n1.tmp'))
  await new Promise<void>((resolve, reject) => {
    const bytes = Buffer.from('new')
    root.write(join(path, 'manifest.json'), bytes, (error) => (error === null ? resolve() : reject(error)))
  })
  assert.equal(readFileSync(kept, 'utf8'), 'kept')
  assert.equal(readFileSync(join(path, 'manifest.json'), 'utf8'), 'new')
})

test('nothing is removed behind a link, nor what a node cannot know yet', async () => {
  const path = testDirectory()
  const outside = join(path, 'outside', 'a')
  const own = join(path, 'root', 'own', 'a')
  for (const folder of [outside, own]) {
    mkdirSync(folder, { recursive: true })
    for (const name of ['batch-0.parquet', 'manifest.json']) writeFileSync(join(folder, name), '')
  }
  symlinkSync(join(path, 'outside'), join(path, 'root', 'link'))
  const root = new StorageRoot({
    disk,
    path: join(path, 'root'),
    node: 'n1',
    clusterId: 'c',
    reserveBytes: 0,
  })
  const fetcher = { fetch: () => {} }
  const clear = (folder: string): Promise<Error | null> => {
    const order = { folder, next: 5, writing: -1, files: [], manifest: null }
    return new Promise((resolve) => reconcileDirectory({ disk, root, fetcher }, order, resolve))
  }
  assert.equal(await clear('link/a'), null)
  assert.deepEqual(readdirSync(outside), ['batch-0.parquet', 'manifest.json'])
  writeFileSync(join(own, 'batch-7.parquet'), '')
  assert.equal(await clear('own/a'), null)
  assert.deepEqual(readdirSync(own), ['batch-7.parquet', 'manifest.json'])
  rmSync(join(own, 'batch-7.parquet'))
  assert.equal(await clear('own/a'), null)
  mkdirSync(join(outside, 'empty'))
  for (const folder of ['own/a', 'link/a/empty']) {
    await new Promise<void>((resolve) => root.removeDirectory(folder, resolve))
  }
  assert.deepEqual([existsSync(own), existsSync(join(outside, 'empty'))], [false, true])
})
