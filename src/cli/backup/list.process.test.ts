/** Tests of the latest recovery point that `kvorum backup list` reports. */

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { type TakenBackup, takeBackup } from '../../storage/backup/take-backup.ts'
import { runKvorum } from '../../testing/processes/kvorum.ts'
import { BACKUP_LEVEL, readFixture, unpack } from '../../testing/released/fixtures.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import { backupSource, DESTINATION_PATH, DestinationFixture } from '../../testing/storage/backup-fixture.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { testDirectory } from '../../testing/test-directory.ts'

const folder = testDirectory()

async function newestIn(destination: string): Promise<string[]> {
  const { status, stdout, stderr } = await runKvorum(['backup', 'list', destination])
  assert.equal(`${status}${stderr}`, '0')
  const lines = stdout.trimEnd().split('\n')
  const at = lines.findIndex((line) => line.startsWith('latest restorable state of cluster '))
  assert.ok(at > 0, stdout)
  return lines.slice(at)
}

test('the last line tells which state a restore gives, with log behind the backup and without', async () => {
  const { files } = await readFixture('backup', BACKUP_LEVEL)
  const entries = new Set<string>()
  for (const name of ['logged', 'alone']) {
    const kept = Object.entries(files).filter(([path]) => name === 'logged' || !path.startsWith('log/'))
    await unpack(Object.fromEntries(kept), join(folder, name))
    const [line = '', ...more] = await newestIn(join(folder, name))
    assert.deepEqual(more, [])
    const [, time, entry = ''] = /: (\S+), entry (\d+)$/.exec(line) ?? []
    const restored = await runKvorum(['restore', join(folder, name), '--data', join(folder, `${name}-data`)])
    assert.ok(restored.stdout.includes(` as of ${time} (entry ${entry}, `), line + restored.stdout)
    entries.add(entry)
  }
  assert.equal(entries.size, 2)
})

test('each cluster has a line, and the newest state is the last', async () => {
  const world = new SimWorld(1)
  const destination = new DestinationFixture(world)
  const store = new StoreFixture({ world })
  store.open()
  const made = [
    ['b', '2026-12-24T01:00:00Z'],
    ['a', '2026-12-24T03:00:00Z'],
    ['b', '2026-12-24T02:00:00Z'],
  ] as const
  for (const [at, [digit, time]] of made.entries()) {
    store.entry(at + 1, { key: time })
    store.flush(at + 1)
    const source = backupSource(store, { clusterId: digit.repeat(32), timeMs: Date.parse(time) })
    destination.wait<TakenBackup>((done) => takeBackup({ source, ...destination.user() }, done))
    source.release()
    world.runFor(1_000)
  }
  for (const path of destination.files()) {
    const file = join(folder, 'two', path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, destination.disk.peek(`${DESTINATION_PATH}/${path}`) ?? '')
  }
  assert.deepEqual(await newestIn(join(folder, 'two')), [
    `latest restorable state of cluster ${'b'.repeat(32)}: 2026-12-24T02:00:00Z, entry 3`,
    `latest restorable state of cluster ${'a'.repeat(32)}: 2026-12-24T03:00:00Z, entry 2`,
  ])
  const { stdout } = await runKvorum(['backup', 'list', join(folder, 'two'), '--json'])
  const { newest } = JSON.parse(stdout)
  assert.deepEqual(newest.at(-1), { clusterId: 'a'.repeat(32), entry: 2, time: '2026-12-24T03:00:00Z' })
})
