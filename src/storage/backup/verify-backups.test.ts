/** Tests of backup verification: all damage is reported by file and offset, with no false positives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimWorld } from '../../testing/sim/world.ts'
import { backupSource, PLACE, PlaceFixture } from '../../testing/storage/backup-fixture.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { decodeFooter, FOOTER_SIZE, TableIndex, type TableInfo } from '../store/table-format.ts'
import { decodeBackup } from './backup-file.ts'
import { tableObject } from './names.ts'
import { type TakenBackup, takeBackup } from './take-backup.ts'
import { type Verified, verifyBackups } from './verify-backups.ts'

interface Setting {
  readonly place: PlaceFixture
  /** Two backups. The second includes all SSTables of the first. */
  readonly ids: readonly string[]
  /** The SSTables of both, largest first. */
  readonly tables: readonly TableInfo[]
}

function setting(): Setting {
  const world = new SimWorld(1)
  const place = new PlaceFixture(world)
  const store = new StoreFixture({ world, tableBytes: 512 * 1024, memtableBytes: 4 * 1024 * 1024 })
  store.open()
  const ids = [1, 2].map((index) => {
    for (let i = 0; i < 400 / index; i++) store.store.put(`${index} ${i}`, world.random.bytes(1_000))
    store.store.endEntry(index, 1)
    store.flush(index)
    const source = backupSource(store)
    const { target, clock } = place.user()
    const { id } = place.wait<TakenBackup>((done) => takeBackup({ source, target, clock }, done))
    source.release()
    world.runFor(1_000)
    return id
  })
  const file = `${PLACE}/${ids[0]}.backup`
  const { tables } = decodeBackup(place.disk.peek(file) ?? Buffer.alloc(0), file)
  return { place, ids, tables: tables.toSorted((a, b) => b.size - a.size) }
}

function verify(place: PlaceFixture, id: string | null = null): Verified {
  const { target } = place.user()
  return place.wait<Verified>((done) => verifyBackups({ target, id }, done))
}

/** 'offset what' of each damage. */
function places({ damages }: Verified): string[] {
  return damages.map(({ offset, what }) => `${offset} ${what}`)
}

test('whole backups have no damage, and all of them is read', () => {
  const { place, ids } = setting()
  const { target } = place.user()
  const progress: [number, number][] = []
  const onProgress = (read: number, total: number): void => void progress.push([read, total])
  const all = place.wait<Verified>((done) => verifyBackups({ target, id: null, onProgress }, done))
  assert.deepEqual(all.backups, ids)
  assert.deepEqual(all.damages, [])
  assert.deepEqual(progress.at(-1), [all.bytes, all.bytes])
  const first = verify(place, ids[0])
  assert.deepEqual(first.backups, [ids[0]])
  assert.ok(first.tables < all.tables && first.bytes < all.bytes)
  assert.throws(() => verify(place, '20260101T000000Z-9-01234567-00000000'), { code: 'ENOENT' })
})

test('each damaged block and part of a table is told, with the backups that need it', () => {
  const { place, ids, tables } = setting()
  const [table] = tables as [TableInfo]
  const path = `${PLACE}/${tableObject(table)}`
  const bytes = place.disk.peek(path) ?? Buffer.alloc(0)
  const layout = decodeFooter(bytes.subarray(-FOOTER_SIZE), path, table.size)
  const index = new TableIndex(bytes.subarray(layout.indexOffset, layout.summaryOffset))
  const blocks = [0, 7, 8, index.count - 1]
  for (const block of blocks) place.disk.flipBit(path, index.offset(block) + 5)
  place.disk.flipBit(path, layout.filterOffset)
  const found = verify(place)
  assert.deepEqual(places(found), [
    `${layout.filterOffset} filter checksum`,
    ...blocks.map((block) => `${index.offset(block)} block checksum`),
  ])
  for (const { file, backups } of found.damages) {
    assert.equal(file, path)
    assert.deepEqual(backups, ids)
  }
  place.disk.flipBit(path, layout.indexOffset + 5)
  assert.deepEqual(places(verify(place)), [
    `${layout.filterOffset} filter checksum`,
    `${layout.indexOffset} index checksum`,
  ])
  place.disk.flipBit(path, table.size - FOOTER_SIZE + 17)
  assert.deepEqual(places(verify(place)), [`${table.size - FOOTER_SIZE} footer checksum`])
})

test('a table that is cut short, too long, unreadable or gone is told', () => {
  const { place, ids, tables } = setting()
  const [table] = tables as [TableInfo]
  const path = `${PLACE}/${tableObject(table)}`
  const whole = place.disk.peek(path) ?? Buffer.alloc(0)
  place.disk.damage(path, table.size, Buffer.from('more'))
  assert.deepEqual(places(verify(place)), [
    `${table.size} the file is too long: it should have ${table.size} bytes`,
  ])
  place.disk.cutShort(path)
  assert.deepEqual(places(verify(place)), [
    `${(table.size + 4) >> 1} the file is cut short: it should have ${table.size} bytes`,
  ])
  place.disk.damage(path, 0, whole)
  place.disk.lose(path)
  assert.deepEqual(places(verify(place)), ['0 the file is missing'])
  place.disk.lose(`${PLACE}/${ids[1]}.backup`)
  assert.deepEqual(verify(place).damages[0]?.backups, [ids[0]])
})

test('a damaged file of a backup does not hide the damage of others', () => {
  const { place, ids } = setting()
  place.disk.flipBit(`${PLACE}/${ids[0]}.backup`, 40)
  place.disk.cutShort(`${PLACE}/${ids[1]}.backup`)
  assert.deepEqual(
    verify(place).damages.map(({ file, backups }) => [file, backups]),
    ids.map((id) => [`${PLACE}/${id}.backup`, [id]]),
  )
})
