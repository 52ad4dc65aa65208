/** Tests that the code cache is used when it is intact and trusted, and that scripts run correctly when it is not. */
import assert from 'node:assert/strict'
import { chmodSync, chownSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../testing/test-directory.ts'
import { compileCached } from './code-cache.ts'

const OTHER_USER = 12_345

class Installation {
  readonly root = testDirectory()
  readonly script = join(this.root, 'script.js')
  readonly cache = join(this.root, 'cache')

  constructor() {
    writeFileSync(this.script, '() => 1')
  }

  get file(): string {
    return join(this.cache, readdirSync(this.cache).join())
  }

  /** Returns the script's result, and whether V8 was given bytecode. */
  run(): string {
    const script = compileCached(this.script, this.cache)
    return `${script.runInThisContext()()} ${script.cachedDataRejected === undefined ? 'compiled' : 'cached'}`
  }
}

test('the cache is replaced when the source changes, even to one of the same length', () => {
  const it = new Installation()
  assert.deepEqual([it.run(), it.run()], ['1 compiled', '1 cached'])
  writeFileSync(it.script, '() => 2')
  assert.deepEqual([it.run(), it.run()], ['2 compiled', '2 cached'])
})

test('the cache has no bytecode of functions, which would take memory even if they never run', () => {
  const it = new Installation()
  const source = `() => ${'Math.random() + '.repeat(1_000)}1`
  writeFileSync(it.script, source)
  it.run()
  assert.ok(readFileSync(it.file).length < source.length / 10)
})

test('an empty, truncated or damaged file is replaced', () => {
  const it = new Installation()
  it.run()
  const whole = readFileSync(it.file)
  const flipped = whole.map((byte, at) => (at === 60 ? byte ^ 1 : byte))
  for (const damaged of ['', whole.subarray(0, 3), whole.subarray(0, -9), flipped]) {
    writeFileSync(it.file, damaged)
    assert.deepEqual([it.run(), it.run()], ['1 compiled', '1 cached'])
  }
})

test('a script runs if the cache cannot be written', () => {
  const it = new Installation()
  writeFileSync(it.cache, 'not a directory')
  assert.deepEqual([it.run(), it.run()], ['1 compiled', '1 compiled'])
})

test('a directory or file that another user can write is not read', () => {
  const changes = [0o775, 0o757].map((mode) => (path: string) => chmodSync(path, mode))
  if (process.geteuid?.() === 0) changes.push((path) => chownSync(path, OTHER_USER, 0))
  for (const change of changes) {
    for (const part of ['cache', 'file'] as const) {
      const it = new Installation()
      it.run()
      change(it[part])
      assert.equal(it.run(), '1 compiled')
    }
  }
})

test("nothing is written into another user's installation", (t) => {
  const it = new Installation()
  t.mock.method(process as { geteuid(): number }, 'geteuid', () => OTHER_USER)
  assert.equal(it.run(), '1 compiled')
  assert.equal(existsSync(it.cache), false)
})
