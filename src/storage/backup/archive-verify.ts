/** Verification of one archive segment: reads every byte and reports all damage. */
import { errorCode } from '../../lib/coded-error.ts'
import type { OnDamage } from '../damage.ts'
import type { Callback } from '../disk.ts'
import { CorruptError } from '../lsm/errors.ts'
import { ArchiveSegmentReader } from './archive-segment-reader.ts'
import type { ArchiveSegment } from './archive-segments.ts'
import { pathIn, type ReadableTarget } from './types.ts'
import { isDamage } from './verify-sstable.ts'

/**
 * `done` gets an error if the destination is unreadable, or ENOENT if the segment is gone. Damage, including an
 * unreadable file, goes only to `onDamage`.
 */
export function verifyArchiveSegment(
  target: ReadableTarget,
  segment: ArchiveSegment,
  onDamage: OnDamage,
  done: Callback,
): void {
  const report = ({ file, offset, what }: CorruptError): void => onDamage(file, offset, what)
  const reader = new ArchiveSegmentReader(target, segment, report)
  const step = (): void =>
    reader.next((error, entries) => {
      if (error === null && entries.length > 0) return step()
      if (error === null || errorCode(error) === 'ENOENT' || !isDamage(error)) return done(error)
      if (error instanceof CorruptError) report(error)
      else onDamage(pathIn(target, segment.name), 0, error.message)
      done(null)
    })
  step()
}
