/** Tests of `kvorum backup list` and `verify` on intact, corrupt, encrypted, empty and unrelated directories. */

import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { before, test } from 'node:test'
import { encryptedTarget } from '../../storage/backup/encrypted-target.ts'
import { deriveBackupKey } from '../../storage/backup/encryption.ts'
import { type TakenBackup, takeBackup } from '../../storage/backup/take-backup.ts'
import { type KvorumResult, runKvorum } from '../../testing/processes/kvorum.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import { backupSource, DESTINATION_PATH, DestinationFixture } from '../../testing/storage/backup-fixture.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { testDirectory } from '../../testing/test-directory.ts'

const KEY = 'a key that is long enough for all of them'
const ESCAPE = '\x1b[31m'
const folder = testDirectory()
const keyFile = join(folder, 'key')

before(() => {
  writeFileSync(keyFile, `${KEY}\n`)
  makeDestination('plain', false)
  makeDestination('secret', true)
})

/** Takes two backups of a store on a simulated disk and writes them to the real disk. */
function makeDestination(name: string, isEncrypted: boolean): void {
  const world = new SimWorld(1)
  const destination = new DestinationFixture(world)
  const store = new StoreFixture({ world })
  store.open()
  for (const index of [5, 6]) {
    store.entry(index, { [`key ${index}`]: 'x'.repeat(10_000) })
    store.flush(index)
    const { target, clock } = destination.user()
    const source = backupSource(store, { node: `n1${ESCAPE}`, revision: index })
    const key = deriveBackupKey(KEY.replaceAll(' ', ''))
    const used = isEncrypted ? encryptedTarget(target, key, world.random) : target
    destination.wait<TakenBackup>((done) => takeBackup({ source, target: used, clock }, done))
    source.release()
    world.runFor(1_000)
  }
  for (const path of destination.files()) {
    mkdirSync(dirname(join(folder, name, path)), { recursive: true })
    writeFileSync(join(folder, name, path), destination.disk.peek(`${DESTINATION_PATH}/${path}`) ?? '')
  }
}

function backup(subcommand: 'list' | 'verify', name: string, ...flags: string[]): Promise<KvorumResult> {
  return runKvorum(['backup', subcommand, join(folder, name), ...flags])
}

test('backups are listed and verified, encrypted ones with their key', async () => {
  for (const [name, flags] of [
    ['plain', []],
    ['secret', ['--key-file', keyFile]],
  ] as const) {
    const listed = await backup('list', name, ...flags)
    assert.equal(`${listed.status}${listed.stderr}`, '0')
    const lines = listed.stdout.trimEnd().split('\n')
    assert.equal(lines.length, 4)
    assert.match(lines[0] ?? '', /^BACKUP +CREATED +REVISION +KEYS +ROWS +SIZE +NODE$/)
    assert.match(
      lines[1] ?? '',
      /^20260101T000000Z-5-01234567-[0-9a-f]{8} +2026-01-01T00:00:00Z +5 +3 +2 +\d.* n1\\x1b\[31m$/,
    )
    const verified = await backup('verify', name, ...flags)
    assert.equal(`${verified.status}${verified.stderr}`, '0')
    assert.match(verified.stdout, /: 2 backups with 2 SSTables, \d+\.\d kB\. No problems found\.\n$/)
    const { backups } = JSON.parse((await backup('list', name, '--json', ...flags)).stdout)
    assert.equal(backups[1].head.revision, 6)
    const one = await backup('verify', `${name}/${backups[0].id}.backup`, '--json', ...flags)
    const { whole, tables, damages } = JSON.parse(one.stdout)
    assert.deepEqual({ whole, tables, damages }, { whole: true, tables: 1, damages: [] })
  }
})

test('a missing, wrong or needless key is told with the name of a file', async () => {
  const other = join(folder, 'other')
  writeFileSync(other, KEY.toUpperCase())
  const cases = [
    ['secret', [], /backup is encrypted: specify its key file/],
    ['secret', ['--key-file', other], /backup is encrypted with a different key/],
    ['plain', ['--key-file', keyFile], /backup is not encrypted: omit the key file/],
    ['plain', ['--key-file', join(folder, 'plain')], /Cannot use the key file .*: it is a directory/],
  ] as const
  for (const [name, flags, message] of cases) {
    for (const subcommand of ['list', 'verify'] as const) {
      const { status, stdout, stderr } = await backup(subcommand, name, ...flags)
      assert.notEqual(status, 0)
      assert.equal(stdout, '')
      assert.match(stderr, message)
    }
  }
})

test('every damage is told, and what it means', async () => {
  const tables = readdirSync(join(folder, 'plain/tables')).map((name) => join(folder, 'plain/tables', name))
  for (const path of tables) {
    const bytes = readFileSync(path)
    bytes[100] = (bytes[100] ?? 0) ^ 1
    writeFileSync(path, bytes)
  }
  const { status, stdout, stderr } = await backup('verify', 'plain')
  assert.equal(status, 1)
  for (const path of tables)
    assert.ok(stdout.includes(`✗ ${path} at offset 0: block checksum mismatch; needed by 2026`), stdout)
  assert.match(stderr, /^Found 2 problems; 2 of 2 backups cannot be restored/)
  const json = await backup('verify', 'plain', '--json')
  assert.equal(json.status, 1)
  assert.equal(JSON.parse(json.stdout).damages.length, 2)
})

test('what is no place for backups is told', async () => {
  mkdirSync(join(folder, 'empty'))
  const missing = await backup('verify', `none${ESCAPE}`)
  assert.equal(missing.status, 2)
  assert.match(missing.stderr, /Directory .*none\\x1b\[31m does not exist/)
  assert.match((await backup('list', 'key')).stderr, /key is not a directory/)
  const empty = await backup('verify', 'empty')
  assert.equal(empty.status, 1)
  assert.match(empty.stderr, /There are no backups in .*empty/)
  assert.equal((await backup('list', 'empty')).status, 0)
  const gone = await backup('verify', 'plain/20260101T000000Z-7-01234567-00000000.backup')
  assert.equal(gone.status, 2)
  assert.match(gone.stderr, /There is no backup 20260101T000000Z-7-01234567-00000000 in /)
})
