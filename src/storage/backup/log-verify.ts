/** Verification of one archive segment: reads every byte and reports all damage. */
import { errorCode } from '../../lib/coded-error.ts'
import type { OnDamage } from '../damage.ts'
import type { Callback } from '../disk.ts'
import { CorruptError } from '../store/errors.ts'
import { isDamage } from './check-table.ts'
import { PieceReader } from './log-piece-reader.ts'
import type { LogPiece } from './log-pieces.ts'
import { pathIn, type ReadablePlace } from './types.ts'

/**
 * `done` gets an error if the destination is unreadable, or ENOENT if the segment is gone. Damage, including an
 * unreadable file, goes only to `onDamage`.
 */
export function verifyPiece(
  target: ReadablePlace,
  piece: LogPiece,
  onDamage: OnDamage,
  done: Callback,
): void {
  const tell = ({ file, offset, what }: CorruptError): void => onDamage(file, offset, what)
  const reader = new PieceReader(target, piece, tell)
  const step = (): void =>
    reader.next((error, entries) => {
      if (error === null && entries.length > 0) return step()
      if (error === null || errorCode(error) === 'ENOENT' || !isDamage(error)) return done(error)
      if (error instanceof CorruptError) tell(error)
      else onDamage(pathIn(target, piece.name), 0, error.message)
      done(null)
    })
  step()
}
