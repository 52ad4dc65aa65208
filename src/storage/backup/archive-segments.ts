/** Listing of the log archive's segments at a destination, and reading of their summaries. */

import type { Callback } from '../disk.ts'
import { CorruptError } from '../lsm/errors.ts'
import { mapValue } from '../steps.ts'
import {
  type ArchiveSegmentName,
  type ArchiveSummary,
  archivePrefix,
  decodeArchiveSummary,
  parseArchiveSegmentName,
  SUMMARY_SIZE,
  shortClusterId,
} from './archive-format.ts'
import { checkedListing } from './checked-listing.ts'
import { type BackupTarget, pathIn, type ReadableTarget, type StoredObject } from './types.ts'

export interface ArchiveSegment extends StoredObject, ArchiveSegmentName {}

/** Lists the segments of one cluster, or of all (null), by group and in log order. They may overlap. */
export function listArchiveSegments(
  target: BackupTarget,
  clusterId: string | null,
  done: Callback<readonly ArchiveSegment[]>,
): void {
  listBelow(target, clusterId === null ? 'log/' : archivePrefix(clusterId), done)
}

/** Lists the segments of one log. `group` is undefined without shards. */
export function listSegmentsOfLog(
  target: BackupTarget,
  { clusterId, group }: { readonly clusterId: string; readonly group?: number | undefined },
  done: Callback<readonly ArchiveSegment[]>,
): void {
  listBelow(target, archivePrefix(clusterId, group), done)
}

function listBelow(target: BackupTarget, prefix: string, done: Callback<readonly ArchiveSegment[]>): void {
  checkedListing(target, prefix, [], (error, objects) => {
    if (error !== null) return done(error, [])
    const segments = objects.flatMap((object) => {
      const name = parseArchiveSegmentName(object.name)
      return name === null ? [] : [{ ...object, ...name }]
    })
    done(
      null,
      segments.sort((a, b) => (a.name < b.name ? -1 : 1)),
    )
  })
}

/** The last segment of the gapless log after entry `index`, or null if there is none. */
export function endOfLog(segments: readonly ArchiveSegment[], index: number): ArchiveSegment | null {
  let end: ArchiveSegment | null = null
  for (const segment of segments) {
    const next = (end?.last ?? index) + 1
    if (segment.first <= next && segment.last >= next) end = segment
  }
  return end
}

/** Reads a segment's summary, and the stored checksum of the bytes before it. */
export function readCheckedSummary(
  target: ReadableTarget,
  segment: ArchiveSegment,
  done: Callback<{ readonly summary: ArchiveSummary; readonly crc: number }>,
): void {
  const offset = Math.max(0, segment.size - SUMMARY_SIZE)
  const fail = (error: Error): void => done(error, undefined)
  target.read(segment.name, offset, SUMMARY_SIZE, (error, bytes) => {
    if (error !== null) return fail(error)
    const found = decodeArchiveSummary(bytes)
    const file = pathIn(target, segment.name)
    if (found === null) return fail(new CorruptError(file, offset, 'the segment is truncated or damaged'))
    const { first, last, clusterId } = found.summary
    if (first !== segment.first || last !== segment.last || shortClusterId(clusterId) !== segment.cluster) {
      return fail(
        new CorruptError(
          file,
          offset,
          `it unexpectedly contains entries ${first} to ${last} of cluster ${clusterId}`,
        ),
      )
    }
    done(null, found)
  })
}

export function readSummary(
  target: BackupTarget,
  segment: ArchiveSegment,
  done: Callback<ArchiveSummary>,
): void {
  readCheckedSummary(
    target,
    segment,
    mapValue(done, (found) => found.summary),
  )
}
