/** Tests of log relocation (M3), with a crash or a change of the log after each of its events. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hardState, LogFixture, textEntry } from '../../testing/storage/log-fixture.ts'
import { EntryCache } from './entry-cache.ts'

const TEXTS = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
const REPLICA = { generation: 3, isDeleted: false }

/** Group 1 has an entry in each of several segments that are otherwise obsolete. Its last entry is still cached. */
function sparseLog(seed = 1): LogFixture {
  const fixture = new LogFixture({ seed, segmentBytes: 8192, entryCacheBytes: 50 })
  fixture.open()
  fixture.sync((done) => fixture.log.setReplica(1, REPLICA, done))
  const busy = fixture.log.group(0)
  for (const [at, text] of TEXTS.entries()) {
    fixture.append([textEntry(1, at + 1, Buffer.alloc(3_000), 0)], hardState(1, at + 1), busy)
    busy.compact(at + 1)
    fixture.append([textEntry(1, at + 1, text)], hardState(1, 1, 7))
  }
  fixture.settle()
  return fixture
}

/** Calls `interrupt` after 0, 1, 2… events of a relocation, until the old segments are gone by then. */
function atEveryStage(interrupt: (fixture: LogFixture) => void, untilRetired = true): void {
  for (let events = 0, isOver = false; !isOver; events++) {
    assert.ok(events < 200, 'the relocation ends')
    const fixture = sparseLog(events + 1)
    const old = fixture.segments()[2] as string
    fixture.log.relocate(1)
    for (let i = 0; i < events; i++) fixture.world.step()
    isOver = untilRetired ? !fixture.segments().includes(old) : fixture.log.status().relocations > 0
    interrupt(fixture)
    assert.deepEqual([fixture.fatals, fixture.damage], [[], []])
  }
}

function crashAndCheck(fixture: LogFixture): void {
  fixture.crash()
  fixture.open()
  assert.deepEqual(fixture.texts(), TEXTS)
  assert.deepEqual(fixture.log.recovered(1).hardState, hardState(1, 1, 7))
  assert.deepEqual(fixture.log.replicas().get(1), REPLICA)
}

test('M3: only the group with the oldest entry blocks retirement, until it is relocated', () => {
  const fixture = sparseLog()
  const { log } = fixture
  assert.deepEqual([log.blocksRetirement(0), log.blocksRetirement(1)], [false, true])
  log.relocate(1)
  fixture.world.runFor(1_000)
  assert.equal(log.blocksRetirement(1), false)
  assert.deepEqual(fixture.texts(), TEXTS)
})

test('M3: a compaction does not restart a relocation, or a slow writer could prevent it forever', () => {
  const fixture = sparseLog()
  fixture.log.relocate(1)
  for (let i = 0; i < 3; i++) fixture.world.step()
  fixture.group.compact(1)
  fixture.world.runFor(1_000)
  assert.equal(fixture.log.status().relocations, 1)
})

test('M3: a crash at any stage of a relocation loses nothing', () => {
  atEveryStage(crashAndCheck)
})

test('M3: that test detects a copy that lacks the last entry', (t) => {
  t.mock.method(EntryCache.prototype, 'slice', () => [])
  assert.throws(() => atEveryStage(crashAndCheck), { actual: TEXTS.slice(0, -1) })
})

test('M3, R6: a copy that would grow its segment waits for disk space', () => {
  const fixture = sparseLog()
  const { log, disk, world } = fixture
  for (let i = 0; i < 5; i++) fixture.appendTexts(1, 'x'.repeat(3_000))
  fixture.settle()
  for (const [relocations, freeBytes] of [2_000, 100_000].entries()) {
    disk.setCapacity(disk.usedBytes() + freeBytes)
    log.relocate(1)
    world.runFor(1_000)
    assert.deepEqual([fixture.fatals, log.status().relocations], [[], relocations])
  }
})

const CHANGES: Record<string, [(fixture: LogFixture) => void, readonly string[]]> = {
  'a read': [(fixture) => assert.deepEqual(fixture.texts(), TEXTS), TEXTS],
  'an append': [(fixture) => fixture.appendTexts(1, 'h'), [...TEXTS, 'h']],
  'replaced entries': [
    (fixture) => fixture.append([textEntry(2, 2, 'a longer one'), textEntry(2, 3, 'y')], hardState(2, 1)),
    ['a', 'a longer one', 'y'],
  ],
  'a compaction': [(fixture) => fixture.group.compact(1), TEXTS.slice(1)],
  'a snapshot installation': [
    (fixture) => {
      fixture.group.install(
        { index: 3, term: 2, manifest: Buffer.from('manifest') },
        hardState(2, 3),
        () => {},
      )
      fixture.appendTexts(2, 'x', 'y')
    },
    ['x', 'y'],
  ],
  'a new replica': [
    (fixture) => {
      fixture.log.setReplica(1, { generation: 4, isDeleted: false }, () => {})
      fixture.appendTexts(1, 'x', 'y')
    },
    ['x', 'y'],
  ],
}

for (const [name, [change, expected]] of Object.entries(CHANGES)) {
  test(`M3: any stage of a relocation may overlap ${name}`, () => {
    atEveryStage((fixture) => {
      change(fixture)
      fixture.settle()
      assert.deepEqual(fixture.texts(), expected)
      fixture.crash()
      fixture.open()
      assert.deepEqual(fixture.texts(), expected)
    }, false)
  })
}
