/** Tests of the backup scrub: each object is read once per round under any leader, and damage is reported. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32 } from '../lib/crc32.ts'
import type { Logger } from '../lib/logger.ts'
import { archiveSegmentName } from '../storage/backup/archive-format.ts'
import { sstableObjectName } from '../storage/backup/names.ts'
import { SimClock, SimTime } from '../testing/sim/clock.ts'
import { SimWorld } from '../testing/sim/world.ts'
import { MemoryTarget } from '../testing/storage/memory-target.ts'
import { BackupScrubber, isScrubDue, ROUND_MS } from './scrub.ts'

const TABLES = 20

class Fixture {
  readonly world = new SimWorld(1)
  readonly target: MemoryTarget
  readonly scrubber: BackupScrubber
  readonly names: readonly string[]
  readonly logged: string[] = []
  isLeading = true
  nowMs = 1_000

  constructor() {
    const process = this.world.spawn('leader')
    const note = (_: string, fields?: object): void => void this.logged.push(JSON.stringify(fields))
    const logger = { error: note, warn: note, info: note, debug: note } as unknown as Logger
    this.target = new MemoryTarget((fn) => this.world.schedule(1, 'place', fn))
    this.scrubber = new BackupScrubber({
      clock: new SimClock(process, new SimTime(this.world)),
      logger,
      leads: () => this.isLeading,
      destination: (done) => done(null, this.target),
    })
    this.names = Array.from({ length: TABLES }, (_, i) => {
      const bytes = Buffer.alloc(1_000, i)
      const name = sstableObjectName({ name: `t${i}.${i % 4 === 3 ? 'log' : 'tbl'}`, crc: crc32(bytes) })
      this.target.objects.set(name, bytes)
      return name
    })
    this.backup(0)
  }

  /** Simulates another backup, `laterMs` later. */
  backup(laterMs: number): void {
    this.nowMs += laterMs
    this.scrubber.tick(this.nowMs)
    this.world.runFor(60_000)
  }

  damage(name: string): void {
    this.target.objects.set(name, Buffer.alloc(1_000, 99))
  }
}

test('every name has its turn once a round, however the round is cut', () => {
  for (let i = 0; i < 50; i++) {
    let turns = 0
    for (let part = 0; part < 7; part++) {
      const sinceMs = 12_345 + (part * ROUND_MS) / 7
      if (isScrubDue(`tables/${i}`, sinceMs, sinceMs + ROUND_MS / 7)) turns++
    }
    assert.equal(turns, 1)
  }
})

test('damaged parts are found within a round, told once, and forgotten when they are whole or gone', () => {
  const fixture = new Fixture()
  const [whole = '', gone = ''] = fixture.names
  const bytes = fixture.target.objects.get(whole) as Buffer
  for (const name of fixture.names) fixture.damage(name)
  fixture.backup(ROUND_MS / 2)
  const found = fixture.scrubber.damaged.size
  assert.ok(found > 0 && found < TABLES, `${found} in half a round`)
  assert.equal(fixture.scrubber.wantsBackup, true)
  fixture.backup(ROUND_MS / 2)
  assert.deepEqual([...fixture.scrubber.damaged].sort(), [...fixture.names].sort())
  assert.equal(fixture.logged.length, TABLES)
  assert.match(fixture.logged.join(), /"file":"\/backups\/tables\/t0-\w{8}\.tbl","what":/)
  fixture.target.objects.set(whole, bytes)
  fixture.target.objects.delete(gone)
  fixture.scrubber.wantsBackup = false
  fixture.backup(1_000)
  assert.equal(fixture.scrubber.damaged.size, TABLES - 2)
  assert.equal(fixture.scrubber.wantsBackup, false, 'nothing new')
  assert.equal(fixture.logged.length, TABLES)
})

test('a piece of log that the disk cannot read is damaged, and hides nothing behind it', () => {
  const fixture = new Fixture()
  const pieces = [1, 10].map((first) => archiveSegmentName('0123456789abcdef', first, first + 8))
  for (const name of pieces) fixture.target.objects.set(name, Buffer.alloc(1_000))
  fixture.target.unreadable.add(pieces[0] as string)
  fixture.backup(ROUND_MS)
  assert.deepEqual([...fixture.scrubber.damaged], pieces)
  assert.match(fixture.logged.join(), /EIO/)
})

test('a place that fails is read when it works again, and nobody reads who does not lead', () => {
  const fixture = new Fixture()
  for (const name of fixture.names) fixture.damage(name)
  fixture.target.failure = new Error('the place is away')
  fixture.backup(ROUND_MS)
  fixture.target.failure = null
  fixture.isLeading = false
  fixture.backup(1_000)
  assert.equal(fixture.scrubber.damaged.size, 0)
  fixture.isLeading = true
  fixture.backup(1_000)
  assert.equal(fixture.scrubber.damaged.size, TABLES)
})
