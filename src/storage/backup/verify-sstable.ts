/** Verification of one SSTable or log tail at a backup destination. */

import { errorCode } from '../../lib/coded-error.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { OnDamage } from '../damage.ts'
import type { Callback } from '../disk.ts'
import { type SSTableToVerify, verifySSTable } from '../lsm/sstable-verify.ts'
import { isLogTail } from './names.ts'
import { READ_BYTES } from './read-backup.ts'
import type { ReadableTarget } from './types.ts'

const DAMAGE_CODES: ReadonlySet<string> = new Set([
  'CORRUPT',
  'ENOENT',
  'EISDIR',
  'LINK',
  'EIO',
  'EACCES',
  'EPERM',
])

/** Whether a read error concerns the file itself, which is then corrupt, missing or unreadable. */
export function isDamage(error: Error): boolean {
  return DAMAGE_CODES.has(errorCode(error))
}

export interface StoredSSTable extends SSTableToVerify {
  /** Its object name at the destination. */
  readonly name: string
  /** Called with the number of additional bytes read. */
  readonly onRead: (bytes: number) => void
}

/** `done` gets only errors that do not concern the SSTable itself. */
export function verifyStoredSSTable(
  target: ReadableTarget,
  table: StoredSSTable,
  onDamage: OnDamage,
  done: Callback,
): void {
  const { name, path, onRead } = table
  const check = isLogTail(name) ? verifyLogTail(table, onDamage) : verifySSTable(table, onDamage)
  const go = (step: ReturnType<typeof check.next>): void => {
    if (step.done) return done(null)
    const { offset, length, isNew } = step.value
    target.read(name, offset, length, (error, bytes) => {
      if (error === null) {
        if (isNew) onRead(bytes.length)
        return go(check.next(bytes))
      }
      if (!isDamage(error)) return done(error)
      if (errorCode(error) !== 'ENOENT') return go(check.next(error))
      onDamage(path, 0, 'the file is missing')
      done(null)
    })
  }
  go(check.next())
}

function* verifyLogTail(
  { path, size, crc }: SSTableToVerify,
  onDamage: OnDamage,
): ReturnType<typeof verifySSTable> {
  let sum = 0
  for (let offset = 0; offset < size; offset += READ_BYTES) {
    const length = Math.min(READ_BYTES, size - offset)
    const bytes = yield { offset, length, isNew: true }
    if (bytes instanceof Error) return onDamage(path, offset, bytes.message)
    if (bytes.length < length) return onDamage(path, offset + bytes.length, 'the file is truncated')
    sum = crc32(bytes, sum)
  }
  if (sum !== crc) onDamage(path, 0, 'the file does not match its checksum')
}
