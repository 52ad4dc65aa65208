/** Tests of log inspection (R5): it finds what startup would reject, and continues after the damage. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { LogError } from '../../storage/wal/errors.ts'
import { SEGMENT_HEADER_SIZE } from '../../storage/wal/format.ts'
import { hardState, LOG_DIRECTORY, LogFixture, textEntry } from '../../testing/storage/log-fixture.ts'
import { type InspectedDisk, InspectionFindings } from './findings.ts'
import { inspectLog, type LogReport } from './log-inspection.ts'

const GROUP = 1

function inspected({ disk }: LogFixture): { facts: LogReport; findings: InspectionFindings } {
  const findings = new InspectionFindings('/data')
  const files: InspectedDisk = Object.assign(disk.jobDisk(), {
    list: (folder: string) => disk.folders.list(folder),
  })
  const work = inspectLog(files, LOG_DIRECTORY, findings, GROUP)
  for (;;) {
    const step = work.next()
    if (step.done === true) return { facts: step.value, findings }
  }
}

/** A log over several segments, and the bytes that are used of each. */
function manySegments(): { fixture: LogFixture; used: { path: string; end: number }[] } {
  const fixture = new LogFixture()
  fixture.open()
  for (let i = 1; i <= 40; i++) fixture.append([textEntry(1, i, `${i} `.repeat(400))], hardState(1, i - 1))
  fixture.close()
  const used = fixture.segments().flatMap((path) => {
    const end = must(fixture.disk.peek(path), 'segment').findLastIndex((byte) => byte !== 0) + 1
    return end > SEGMENT_HEADER_SIZE ? [{ path, end }] : []
  })
  assert(used.length >= 3)
  return { fixture, used }
}

test('a whole log: what it holds', () => {
  const { fixture } = manySegments()
  const { facts, findings } = inspected(fixture)
  assert.deepEqual(findings.list, [])
  const { firstIndex, lastIndex, lastTerm, hardState: state, isWhole, isTorn } = facts
  assert.deepEqual([firstIndex, lastIndex, lastTerm, state.commitIndex], [1, 40, 1, 39])
  assert.deepEqual([isWhole, isTorn], [true, false])
})

test('R5: whatever is damaged, it finds first what a start refuses, or nothing where a start goes on', () => {
  const random = new SeededRandom(7)
  const outcomes = { refused: 0, accepted: 0 }
  for (let round = 0; round < 150; round++) {
    const { fixture, used } = manySegments()
    for (let flips = 1 + random.below(3); flips > 0; flips--) {
      const { path, end } = must(used[random.below(used.length)], 'segment')
      // Half of the flips hit the last kilobytes, where a torn write is harmless.
      const from = random.below(2) === 0 ? 0 : Math.max(0, end - 2_000)
      fixture.disk.flipBit(path, from + random.below(end - from), random.below(8))
    }
    const { facts, findings } = inspected(fixture)
    const error = fixture.tryOpen()
    if (error === null) {
      outcomes.accepted++
      assert.deepEqual(findings.list, [])
      assert.equal(facts.lastIndex, fixture.group.lastIndex())
    } else {
      outcomes.refused++
      assert(error instanceof LogError, `refused, not ${error}`)
      const first = must(findings.list[0], `finding for ${error.message}`)
      assert.equal(`/data/${first.file} at offset ${first.offset}: ${first.what}`, error.message)
      assert.equal(facts.isWhole, false)
    }
    fixture.kill()
  }
  assert.ok(outcomes.refused > 20 && outcomes.accepted > 5, JSON.stringify(outcomes))
})

test('R5: it reports a segment that was cut off, which a start refuses', () => {
  const { fixture, used } = manySegments()
  const { path, end } = must(used.at(-1), 'segment')
  must(fixture.disk.folders.find(path), 'file').truncate(end - 1)
  assert.equal(inspected(fixture).findings.list[0]?.offset, end - 1)
  assert.notEqual(fixture.tryOpen(), null)
})

test('damage in several segments is told of in each, once', () => {
  const { fixture, used } = manySegments()
  const [first, second, third] = used.map(({ path }) => path)
  fixture.disk.flipBit(must(first, 'first'), SEGMENT_HEADER_SIZE + 100)
  fixture.disk.flipBit(must(second, 'second'), 20)
  fixture.disk.flipBit(must(third, 'third'), SEGMENT_HEADER_SIZE + 100)
  const { facts, findings } = inspected(fixture)
  const positions = findings.list.map(({ file, offset, kind }) => `${kind} ${file} ${offset}`)
  assert.deepEqual(positions, [
    `damaged log/log-0000000001.seg ${SEGMENT_HEADER_SIZE}`,
    'damaged log/log-0000000002.seg 0',
    `damaged log/log-0000000003.seg ${SEGMENT_HEADER_SIZE}`,
  ])
  assert.equal(facts.lastIndex, 0, 'nothing before the first damage')
})
