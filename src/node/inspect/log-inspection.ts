/**
 * Log inspection: reads a log as crash recovery does (storage/wal/recovery.ts, R5), but changes nothing and continues
 * after damage, to find everything that startup could reject. The log's state is known up to the first damage.
 */
import { errorCode } from '../../lib/coded-error.ts'
import { LogError } from '../../storage/wal/errors.ts'
import {
  COMMIT_SIZE,
  type FoundCommit,
  SEGMENT_HEADER_SIZE,
  type SegmentHeader,
  segmentNumber,
} from '../../storage/wal/format.ts'
import { LogGroupState } from '../../storage/wal/group-state.ts'
import { readHeader } from '../../storage/wal/recovery.ts'
import { LogReplay } from '../../storage/wal/replay.ts'
import { findLaterCommit, isUntouched, nextBatch } from '../../storage/wal/scan.ts'
import type { FoundGroup } from '../../storage/wal/types.ts'
import type { InspectedDisk, Inspection, InspectionFindings } from './findings.ts'

/** Larger than any segment can have grown (one batch that fits nowhere else). */
const SEGMENT_BYTES_MAX = 1024 * 1024 * 1024

export interface LogReport extends FoundGroup {
  /** The same for any group. */
  readonly found: (group: number) => FoundGroup
  readonly segments: number
  readonly engineLevel: number
  /** A write was in progress when the node stopped. Startup drops it; it was never acknowledged. */
  readonly isTorn: boolean
  /** False if the log continues after `lastIndex` with data that cannot be used. */
  readonly isWhole: boolean
}

/** Reports on the entries of `group`. */
export function* inspectLog(
  disk: InspectedDisk,
  folder: string,
  findings: InspectionFindings,
  group = 0,
): Inspection<LogReport> {
  const walk = new LogWalk(findings)
  for (const name of namesIn(disk, folder, findings)) {
    const path = `${folder}/${name}`
    try {
      const bytes = readSegment(disk, path)
      walk.segment(path, segmentNumber(name), bytes)
      yield bytes.length
    } catch (error) {
      findings.addError('log', path, 0, error)
      walk.lose()
    }
  }
  return walk.finish(group)
}

/** The segment names in order; none if there is no log. */
function namesIn(disk: InspectedDisk, folder: string, findings: InspectionFindings): readonly string[] {
  try {
    return disk
      .list(folder)
      .filter((name) => segmentNumber(name) > 0)
      .toSorted()
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') findings.addError('log', folder, 0, error)
    return []
  }
}

function readSegment(disk: InspectedDisk, path: string): Buffer {
  const file = disk.open(path, 'read')
  try {
    const size = file.size()
    if (size > SEGMENT_BYTES_MAX)
      throw new LogError('CORRUPT', path, 0, `invalid segment size of ${size} bytes`)
    return file.read(0, size)
  } finally {
    file.close()
  }
}

class LogWalk {
  readonly #findings: InspectionFindings
  readonly #replay = new LogReplay()
  #segments = 0
  #hasBegun = false
  /** The sequence number and checksum of the last batch. */
  #sequence = 0
  #crc = 0
  /** Where the chain of batches ends. */
  #end: { readonly path: string; readonly offset: number } | null = null
  /** The next batch need not continue the chain: earlier data is lost, and that has been reported. */
  #isLost = false
  #isWhole = true
  #isTorn = false
  /** The newest batch that a segment header mentions. */
  #known = { sequence: 0, path: '' }

  constructor(findings: InspectionFindings) {
    this.#findings = findings
  }

  /** A segment cannot be read: batches of it may be missing. */
  lose(): void {
    this.#segments++
    this.#isLost = true
    this.#isWhole = false
  }

  segment(path: string, number: number, bytes: Buffer): void {
    const header = readHeader(path, number, bytes)
    if (header.lastSequence > this.#known.sequence) this.#known = { sequence: header.lastSequence, path }
    this.#replay.enter(path, number, header.engineLevel)
    const end = this.#batches(path, bytes, header)
    this.#segments++
    if (end > SEGMENT_HEADER_SIZE) this.#end = { path, offset: end }
    // Another segment may follow a torn tail, if the log continued there.
    this.#isTorn = !isUntouched(bytes, end)
  }

  finish(group: number): LogReport {
    const { sequence, path } = this.#known
    if (sequence > this.#sequence && !this.#isLost) {
      const what =
        `the log ends at batch ${this.#sequence}, ` +
        `but it had reached batch ${sequence} when this segment was prepared`
      this.#damaged(path, 0, `${what}: the next segment is missing or damaged`)
    }
    if (this.#isWhole) this.#guarded(path, 0, () => this.#replay.finish())
    const found = (id: number): FoundGroup =>
      (this.#replay.groups.get(id) ?? new LogGroupState(id)).found(this.#hasBegun)
    return {
      ...found(group),
      found,
      segments: this.#segments,
      engineLevel: this.#replay.engineLevel,
      isTorn: this.#isTorn,
      isWhole: this.#isWhole,
    }
  }

  /** Returns the offset at which the batches of this segment end. */
  #batches(path: string, bytes: Buffer, header: SegmentHeader): number {
    let start = SEGMENT_HEADER_SIZE
    for (;;) {
      const commit = nextBatch(bytes, start, header)
      if (commit !== null) {
        this.#batch(path, bytes, start, commit)
        start = commit.offset + COMMIT_SIZE
        continue
      }
      const later = findLaterCommit(bytes, start, header, this.#sequence + 1)
      if (later === null) return start
      const where = `with its commit frame at offset ${later.offset}`
      const what = `batch ${this.#sequence + 1} is damaged: batch ${later.sequence} was written after it, ${where}`
      this.#damaged(path, start, what)
      start = this.#resume(later, start)
    }
  }

  /** The offset at which to continue after damage at `start`. It is always greater than `start`. */
  #resume(later: FoundCommit, start: number): number {
    const begins = later.offset - later.batchBytes
    const isAhead = begins > start
    this.#sequence = isAhead ? later.sequence - 1 : later.sequence
    this.#crc = isAhead ? later.previousCrc : later.crc
    return isAhead ? begins : later.offset + COMMIT_SIZE
  }

  #batch(path: string, bytes: Buffer, start: number, commit: FoundCommit): void {
    const isOldest = this.#segments === 0 && start === SEGMENT_HEADER_SIZE
    const begins = isOldest && (commit.sequence > 1 || commit.previousCrc === 0)
    const follows = commit.sequence === this.#sequence + 1 && commit.previousCrc === this.#crc
    if (!begins && !follows && !this.#isLost) {
      const end = this.#end ?? { path, offset: start }
      const what = `batch ${this.#sequence + 1} is missing or damaged`
      this.#damaged(
        end.path,
        end.offset,
        `${what}: batch ${commit.sequence} follows at offset ${start} of ${path}`,
      )
    }
    this.#isLost = false
    this.#hasBegun = true
    if (this.#isWhole) this.#guarded(path, start, () => this.#replay.batch(bytes, start, commit.offset))
    this.#sequence = commit.sequence
    this.#crc = commit.crc
    this.#end = { path, offset: commit.offset + COMMIT_SIZE }
  }

  #damaged(path: string, offset: number, what: string): void {
    this.#findings.add('log', 'damaged', path, offset, what)
    this.#isWhole = false
  }

  /** Records that contradict each other stop the replay, by a LogError or an assertion. */
  #guarded(path: string, offset: number, replay: () => void): void {
    try {
      replay()
    } catch (error) {
      this.#findings.addError('log', path, offset, error)
      this.#isWhole = false
    }
  }
}
