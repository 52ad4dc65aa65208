/** Tests of backup verification: all damage is reported by file and offset, with no false positives. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimWorld } from '../../testing/sim/world.ts'
import { DESTINATION_PATH, DestinationFixture } from '../../testing/storage/backup-fixture.ts'
import { openedStore } from '../../testing/storage/store-fixture.ts'
import { decodeFooter, FOOTER_SIZE, SSTableIndex } from '../lsm/sstable-format.ts'
import { decodeBackup } from './backup-file.ts'
import { sstableObjectName } from './names.ts'
import type { BackupPart } from './types.ts'
import { type BackupVerification, verifyBackups } from './verify-backups.ts'

interface Scenario {
  readonly destination: DestinationFixture
  /** Two backups. The second includes all SSTables of the first. */
  readonly ids: readonly string[]
  /** The largest SSTable that both have, and its path in the destination. */
  readonly table: BackupPart
  readonly path: string
}

function setting(): Scenario {
  const world = new SimWorld(1)
  const destination = new DestinationFixture(world)
  const store = openedStore({ world, tableBytes: 512 * 1024, memtableBytes: 4 * 1024 * 1024 })
  const ids = [1, 2].map((index) => {
    for (let i = 0; i < 400 / index; i++) store.store.put(`${index} ${i}`, world.random.bytes(1_000))
    store.commit(index)
    const { id } = destination.take(store)
    world.runFor(1_000)
    return id
  })
  const file = `${DESTINATION_PATH}/${ids[0]}.backup`
  const { tables } = decodeBackup(destination.disk.peek(file) ?? Buffer.alloc(0), file)
  const [table] = tables.toSorted((a, b) => b.size - a.size) as [BackupPart]
  return { destination, ids, table, path: `${DESTINATION_PATH}/${sstableObjectName(table)}` }
}

/** 'offset what' of each damage. */
function locations({ damages }: BackupVerification): string[] {
  return damages.map(({ offset, what }) => `${offset} ${what}`)
}

test('whole backups have no damage, and all of them is read', () => {
  const { destination, ids } = setting()
  const { target } = destination.user()
  const progress: [number, number][] = []
  const onProgress = (read: number, total: number): void => void progress.push([read, total])
  const all = destination.wait<BackupVerification>((done) =>
    verifyBackups({ target, id: null, onProgress }, done),
  )
  assert.deepEqual(all.backups, ids)
  assert.deepEqual(all.damages, [])
  assert.deepEqual(progress.at(-1), [all.bytes, all.bytes])
  const first = destination.verify(ids[0])
  assert.deepEqual(first.backups, [ids[0]])
  assert.ok(first.tables < all.tables && first.bytes < all.bytes)
  assert.throws(() => destination.verify('20260101T000000Z-9-01234567-00000000'), { code: 'ENOENT' })
})

test('each damaged block and part of a table is told, with the backups that need it', () => {
  const { destination, ids, table, path } = setting()
  const bytes = destination.disk.peek(path) ?? Buffer.alloc(0)
  const layout = decodeFooter(bytes.subarray(-FOOTER_SIZE), path, table.size)
  const index = new SSTableIndex(bytes.subarray(layout.indexOffset, layout.summaryOffset))
  const blocks = [0, 7, 8, index.count - 1]
  for (const block of blocks) destination.disk.flipBit(path, index.offset(block) + 5)
  destination.disk.flipBit(path, layout.filterOffset)
  const found = destination.verify()
  assert.deepEqual(locations(found), [
    `${layout.filterOffset} filter checksum mismatch`,
    ...blocks.map((block) => `${index.offset(block)} block checksum mismatch`),
  ])
  for (const { file, backups } of found.damages) {
    assert.equal(file, path)
    assert.deepEqual(backups, ids)
  }
  destination.disk.flipBit(path, layout.indexOffset + 5)
  assert.deepEqual(locations(destination.verify()), [
    `${layout.filterOffset} filter checksum mismatch`,
    `${layout.indexOffset} index checksum mismatch`,
  ])
  destination.disk.flipBit(path, table.size - FOOTER_SIZE + 17)
  assert.deepEqual(locations(destination.verify()), [`${table.size - FOOTER_SIZE} footer checksum mismatch`])
})

test('a table that is cut short, too long, unreadable or gone is told', () => {
  const { destination, ids, table, path } = setting()
  const whole = destination.disk.peek(path) ?? Buffer.alloc(0)
  destination.disk.damage(path, table.size, Buffer.from('more'))
  assert.deepEqual(locations(destination.verify()), [
    `${table.size} the file is too long: expected ${table.size} bytes`,
  ])
  destination.disk.truncateToHalf(path)
  assert.deepEqual(locations(destination.verify()), [
    `${(table.size + 4) >> 1} the file is truncated: expected ${table.size} bytes`,
  ])
  destination.disk.damage(path, 0, whole)
  destination.disk.lose(path)
  assert.deepEqual(locations(destination.verify()), ['0 the file is missing'])
  destination.disk.lose(`${DESTINATION_PATH}/${ids[1]}.backup`)
  assert.deepEqual(destination.verify().damages[0]?.backups, [ids[0]])
})

test('a damaged file of a backup does not hide the damage of others', () => {
  const { destination, ids } = setting()
  destination.disk.flipBit(`${DESTINATION_PATH}/${ids[0]}.backup`, 40)
  destination.disk.truncateToHalf(`${DESTINATION_PATH}/${ids[1]}.backup`)
  assert.deepEqual(
    destination.verify().damages.map(({ file, backups }) => [file, backups]),
    ids.map((id) => [`${DESTINATION_PATH}/${id}.backup`, [id]]),
  )
})
