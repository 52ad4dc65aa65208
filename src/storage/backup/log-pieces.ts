/** Listing of the log archive's segments at a destination, and reading of their summaries. */
import type { Callback } from '../disk.ts'
import { CorruptError } from '../store/errors.ts'
import { checkedListing } from './checked-listing.ts'
import {
  decodePieceSummary,
  type PieceName,
  type PieceSummary,
  parsePieceName,
  SUMMARY_SIZE,
  shortClusterId,
} from './log-format.ts'
import { type BackupTarget, pathIn, type ReadablePlace, type StoredObject } from './types.ts'

export interface LogPiece extends StoredObject, PieceName {}

/** Lists the segments of one cluster, or of all (null), in log order. They may overlap. */
export function logPieces(
  target: BackupTarget,
  clusterId: string | null,
  done: Callback<readonly LogPiece[]>,
): void {
  const prefix = clusterId === null ? 'log/' : `log/${shortClusterId(clusterId)}/`
  checkedListing(target, prefix, [], (error, objects) => {
    if (error !== null) return done(error, [])
    const pieces = objects.flatMap((object) => {
      const name = parsePieceName(object.name)
      return name === null ? [] : [{ ...object, ...name }]
    })
    done(
      null,
      pieces.sort((a, b) => (a.name < b.name ? -1 : 1)),
    )
  })
}

/** The last segment of the gapless log after entry `index`, or null if there is none. */
export function endOfLog(pieces: readonly LogPiece[], index: number): LogPiece | null {
  let end: LogPiece | null = null
  for (const piece of pieces) {
    const next = (end?.last ?? index) + 1
    if (piece.first <= next && piece.last >= next) end = piece
  }
  return end
}

/** Reads a segment's summary, and the stored checksum of the bytes before it. */
export function readCheckedSummary(
  target: ReadablePlace,
  piece: LogPiece,
  done: Callback<{ readonly summary: PieceSummary; readonly crc: number }>,
): void {
  const offset = Math.max(0, piece.size - SUMMARY_SIZE)
  const fail = (error: Error): void => done(error, undefined as never)
  target.read(piece.name, offset, SUMMARY_SIZE, (error, bytes) => {
    if (error !== null) return fail(error)
    const found = decodePieceSummary(bytes)
    const file = pathIn(target, piece.name)
    if (found === null) return fail(new CorruptError(file, offset, 'the piece is cut off or damaged here'))
    const { first, last, clusterId } = found.summary
    if (first !== piece.first || last !== piece.last || shortClusterId(clusterId) !== piece.cluster) {
      return fail(new CorruptError(file, offset, `it holds entries ${first} to ${last} of ${clusterId}`))
    }
    done(null, found)
  })
}

export function readSummary(target: BackupTarget, piece: LogPiece, done: Callback<PieceSummary>): void {
  readCheckedSummary(target, piece, (error, found) => done(error, found?.summary))
}
