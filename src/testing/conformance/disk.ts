/** Conformance suite for Disk, run against the real and the simulated one. The simulator's tests cover crashes. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Callback, DirectoryLock, Disk, DiskFile } from '../../storage/disk.ts'
import { type DiskFixture, DiskHarness, type WithDisk } from './disk-fixture.ts'
import { nameTests } from './disk-names.ts'
import { settle } from './harness.ts'

/** Registers the suite; `make` is called once per test. */
export function diskConformance(name: string, make: () => Promise<DiskFixture>): void {
  const withDisk = (title: string, body: (fixture: DiskHarness) => Promise<void>): void => {
    test(title, async () => {
      const on = await make()
      try {
        await body(new DiskHarness(on))
      } finally {
        await on.close()
      }
    })
  }
  describe(`Disk conformance: ${name}`, () => {
    fileTests(withDisk)
    logTests(withDisk)
    nameTests(withDisk)
    errorTests(withDisk)
    jobTests(withDisk)
    lockTests(withDisk)
  })
}

function fileTests(withDisk: WithDisk): void {
  withDisk('what is written is read; reads are shorter only at the end', async (f) => {
    const file = await f.open('a')
    await f.write(file, 0, 'hello ', '', 'world')
    assert.equal(String(await f.read(file, 0, 100)), 'hello world')
    assert.equal(String(await f.read(file, 6, 3)), 'wor')
    assert.equal((await f.read(file, 11, 5)).length, 0)
    assert.equal((await f.read(file, 500, 5)).length, 0)
    assert.equal(await f.size(file), 11)
    await f.write(file, 6, 'W')
    assert.equal(String(await f.read(file, 0, 100)), 'hello World')
    await f.close(file)
  })

  withDisk('a gap reads as zeros', async (f) => {
    const file = await f.open('a')
    await f.write(file, 5_000, 'x')
    assert.equal(await f.size(file), 5_001)
    assert.deepEqual(await f.read(file, 4_000, 1_000), Buffer.alloc(1_000))
    await f.close(file)
  })

  withDisk('truncate() cuts and extends', async (f) => {
    const file = await f.open('a')
    await f.write(file, 0, 'abcdef')
    await settle(f.on, (done) => file.truncate(3, done))
    await settle(f.on, (done) => file.truncate(5, done))
    assert.deepEqual(await f.read(file, 0, 10), Buffer.from('abc\0\0'))
    await f.close(file)
  })

  withDisk("a reader's buffer is its own", async (f) => {
    const file = await f.open('a')
    await f.write(file, 0, 'abc')
    const first = await f.read(file, 0, 3)
    first.fill(0)
    assert.equal(String(await f.read(file, 0, 3)), 'abc')
    await f.close(file)
  })

  withDisk(
    'readNow() fills the buffer before it returns, or says that it did not; readAhead() tells nobody',
    async (f) => {
      const file = await f.open('a')
      await f.write(file, 0, 'hello world')
      const into = Buffer.alloc(5)
      const isFull = (offset: number): boolean => ['warm', 'cold'].includes(file.readNow(offset, into))
      let filled = 0
      for (let i = 0; i < 100; i++) {
        into.fill(0)
        if (!isFull(6)) continue
        assert.equal(String(into), 'world')
        filled++
      }
      assert.ok(filled > 0)
      assert.ok(!isFull(7), 'there is less')
      file.readAhead(6, 5)
      const closed = f.close(file)
      file.readAhead(6, 5)
      assert.equal(file.readNow(0, into), 'none', 'it is closing')
      await closed
      assert.equal(file.readNow(0, into), 'none')
    },
  )

  withDisk('readBlocking() fails only if the bytes are missing or the file is closed', async (f) => {
    const file = await f.open('a')
    await f.write(file, 0, 'hello world')
    const into = Buffer.alloc(5)
    for (let i = 0; i < 100; i++) assert.ok(file.readBlocking(6, into.fill(0)) && String(into) === 'world')
    assert.ok(!file.readBlocking(7, into))
    await f.close(file)
    assert.ok(!file.readBlocking(0, into))
  })

  withDisk('writeNow() has written when it returns, and does nothing once the file is closed', async (f) => {
    const file = await f.open('a')
    const bytes = Buffer.from('hello')
    file.writeNow(0, bytes)
    bytes.fill('?')
    await f.close(file)
    file.writeNow(0, bytes)
    const again = await f.open('a')
    assert.equal(String(await f.read(again, 0, 9)), 'hello')
    await f.close(again)
  })

  withDisk('a large write of many chunks arrives whole', async (f) => {
    const file = await f.open('a')
    const chunks = Array.from({ length: 3_000 }, (_, i) => Buffer.alloc(100 + (i % 7), i & 0xff))
    await settle(f.on, (done) => file.write(17, chunks, done))
    await settle(f.on, (done) => file.sync(done))
    const whole = Buffer.concat(chunks)
    assert.ok(whole.equals(await f.read(file, 17, whole.length)))
    await f.close(file)
  })

  withDisk('close() waits for what is in flight; afterwards EBADF', async (f) => {
    const file = await f.open('a')
    let written = 0
    file.write(0, [Buffer.alloc(100_000, 1)], (error) => {
      assert.equal(error, null)
      written++
    })
    await f.close(file)
    assert.equal(written, 1)
    await assert.rejects(f.read(file, 0, 1), { code: 'EBADF' })
    await assert.rejects(f.write(file, 0, 'x'), { code: 'EBADF' })
    await assert.rejects(
      settle<void>(f.on, (done) => file.writeSync(0, [Buffer.from('x')], done)),
      { code: 'EBADF' },
    )
    await assert.rejects(f.close(file), { code: 'EBADF' })
  })
}

function logTests(withDisk: WithDisk): void {
  withDisk('R4: writeSync() calls complete in the order they were made, across files', async (f) => {
    const files = [await f.open('a'), await f.open('b')]
    const order: number[] = []
    for (let i = 0; i < 40; i++) {
      const file = files[i % 2] as DiskFile
      const chunk = Buffer.alloc(1 + ((i * 7_919) % 30_000), i)
      file.writeSync(i * 30_000, [chunk, Buffer.from('.')], (error) => {
        assert.equal(error, null)
        order.push(i)
      })
    }
    assert.equal(order.length, 0)
    await f.on.wait(() => order.length === 40)
    assert.deepEqual(
      order,
      Array.from({ length: 40 }, (_, i) => i),
    )
    for (let i = 0; i < 40; i++) {
      const size = 1 + ((i * 7_919) % 30_000)
      const expected = Buffer.concat([Buffer.alloc(size, i), Buffer.from('.')])
      assert.ok(expected.equals(await f.read(files[i % 2] as DiskFile, i * 30_000, size + 1)), `write ${i}`)
    }
    for (const file of files) await f.close(file)
  })

  withDisk('writeSync() takes requests of any size: none, many chunks, many megabytes', async (f) => {
    const file = await f.open('a')
    await settle(f.on, (done) => file.writeSync(0, [], done))
    assert.equal(await f.size(file), 0)
    const large = [Buffer.alloc(9_000_001, 1), Buffer.alloc(11), Buffer.alloc(5_000_000, 2)]
    await settle(f.on, (done) => file.writeSync(3, large, done))
    const small = Array.from({ length: 5_000 }, (_, i) => Buffer.from([i & 0xff]))
    await settle(f.on, (done) => file.writeSync(20_000_000, small, done))
    const whole = Buffer.concat(large)
    assert.ok(whole.equals(await f.read(file, 3, whole.length)))
    assert.ok(Buffer.concat(small).equals(await f.read(file, 20_000_000, 5_000)))
    await f.close(file)
  })

  withDisk('a failed writeSync() reports its code, and the next one works', async (f) => {
    const file = await f.open('a')
    await f.close(file)
    const readOnly = await f.open('a', 'read')
    const other = await f.open('b')
    const codes: unknown[] = []
    const note = (error: Error | null): void => {
      codes.push(error !== null && 'code' in error ? error.code : error)
    }
    readOnly.writeSync(0, [Buffer.from('x')], note)
    other.writeSync(0, [Buffer.from('y')], note)
    await f.on.wait(() => codes.length === 2)
    assert.deepEqual(codes, ['EBADF', null])
    assert.equal(String(await f.read(other, 0, 9)), 'y')
    await f.close(readOnly)
    await f.close(other)
  })
}

function errorTests(withDisk: WithDisk): void {
  withDisk("errors carry the system's code", async (f) => {
    const { disk } = f.on
    await assert.rejects(f.open('missing', 'read'), { code: 'ENOENT' })
    await assert.rejects(f.open('missing', 'write'), { code: 'ENOENT' })
    await assert.rejects(f.open('no/such/folder'), { code: 'ENOENT' })
    for (const attempt of [
      (done: Callback) => disk.remove(f.path('missing'), done),
      (done: Callback) => disk.rename(f.path('missing'), f.path('b'), done),
      (done: Callback) => disk.syncFolder(f.path('missing'), done),
      (done: Callback) => disk.list(f.path('missing'), done),
    ]) {
      await assert.rejects(settle<void>(f.on, attempt), { code: 'ENOENT' })
    }
    await f.close(await f.open('a'))
    const readOnly = await f.open('a', 'read')
    await assert.rejects(f.write(readOnly, 0, 'x'), { code: 'EBADF' })
    await f.close(readOnly)
  })
}

function jobTests(withDisk: WithDisk): void {
  withDisk("a job's disk is the same disk", async (f) => {
    const { jobDisk, folder } = f.on
    const out = jobDisk.open(f.path('out.tmp'), 'create')
    out.write(0, Buffer.from('made by '))
    out.write(8, Buffer.from('a job'))
    out.sync()
    assert.equal(out.size(), 13)
    assert.equal(String(out.read(5, 100)), 'by a job')
    out.close()
    jobDisk.rename(f.path('out.tmp'), f.path('out'))
    jobDisk.syncFolder(folder)
    const file = await f.open('out', 'read')
    assert.equal(String(await f.read(file, 0, 100)), 'made by a job')
    await f.close(file)
    jobDisk.remove(f.path('out'))
    assert.deepEqual(await f.list(), [])
    assert.throws(() => jobDisk.open(f.path('out'), 'read'), { code: 'ENOENT' })
    assert.throws(() => jobDisk.remove(f.path('out')), { code: 'ENOENT' })
    const readOnly = jobDisk.open(f.path('new'), 'create')
    readOnly.close()
    assert.throws(() => jobDisk.open(f.path('new'), 'read').write(0, Buffer.from('x')), { code: 'EBADF' })
  })
}

function lockTests(withDisk: WithDisk): void {
  const lock = (f: DiskHarness, disk: Disk): Promise<DirectoryLock> =>
    settle<DirectoryLock>(f.on, (done) => disk.lock(f.on.folder, done))
  const release = (f: DiskHarness, { release }: DirectoryLock): Promise<void> =>
    settle<void>(f.on, (done) => release(() => done(null)))

  withDisk('R8: a locked folder is refused with its name, until it is released', async (f) => {
    const { disk, otherDisk, folder } = f.on
    const first = await lock(f, disk)
    const refusal = {
      code: 'LOCKED',
      message: new RegExp(`data directory ${folder} is in use by process \\d+`),
    }
    await assert.rejects(lock(f, otherDisk), refusal)
    await assert.rejects(lock(f, otherDisk), refusal)
    await release(f, first)
    const second = await lock(f, otherDisk)
    await assert.rejects(lock(f, disk), refusal)
    await release(f, second)
    assert.deepEqual(await f.list(), [], 'nothing is left behind')
  })

  withDisk('R8: of several that lock a folder at once exactly one gets it', async (f) => {
    const { disk, otherDisk } = f.on
    for (let round = 0; round < 10; round++) {
      const locks: DirectoryLock[] = []
      const refusals: (Error | null)[] = []
      for (const one of [disk, otherDisk, disk, otherDisk])
        one.lock(f.on.folder, (error, taken) => {
          if (error === null) locks.push(taken)
          else refusals.push(error)
        })
      await f.on.wait(() => locks.length + refusals.length === 4, 'four answers')
      assert.equal(locks.length, 1, String(refusals))
      for (const taken of locks) await release(f, taken)
    }
  })

  withDisk('a folder that does not exist cannot be locked', async (f) => {
    await assert.rejects(
      settle<DirectoryLock>(f.on, (done) => f.on.disk.lock(f.path('missing'), done)),
      { code: 'ENOENT' },
    )
  })
}
