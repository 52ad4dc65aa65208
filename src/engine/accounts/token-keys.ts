/**
 * Token signing keys, newest first. They are replicated, so a token is valid on every node and after a restart. An
 * older key still verifies tokens until the last one that it signed has expired.
 *
 *   0 u32 | 0x0a | 'tokens'   ─► keys, each u32 id, u64 creation time, 32 bytes
 */
import { bigEndian32 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'

const DAY_MS = 24 * 60 * 60 * 1000
const SECRET_SIZE = 32

export const TOKEN_KEYS = `${bigEndian32(0)}\x0atokens`
/** How long a key is used for signing. The first token issued after that rotates the key. */
export const KEY_SIGNS_MS = 30 * DAY_MS
/** The signing period plus twice the longest token TTL. */
const KEY_VERIFIES_MS = KEY_SIGNS_MS + 14 * DAY_MS

export interface TokenKey {
  readonly id: number
  /** Log time. */
  readonly madeMs: number
  readonly secret: Buffer
}

interface NewKey {
  /** The id of the newest key that the proposer knew; 0 = none. */
  readonly newest: number
  readonly secret: Buffer
  /** Revokes all older keys. */
  readonly isAlone: boolean
  readonly stampMs: number
}

/** Empty if there is no row. The keys hold no view of it. */
export function decodeTokenKeys(row: Buffer | null): TokenKey[] {
  if (row === null) return []
  const reader = new ByteReader(row)
  const keys = reader.list(() => ({
    id: reader.u32(),
    madeMs: reader.u64(),
    secret: Buffer.from(reader.raw(SECRET_SIZE)),
  }))
  reader.end()
  return keys
}

/** Returns the row with the new key, or unchanged if another key was added first. */
export function nextTokenKeys(row: Buffer | null, { newest, secret, isAlone, stampMs }: NewKey): Buffer {
  const before = decodeTokenKeys(row)
  const last = before[0]?.id ?? 0
  if (row !== null && last !== newest) return row
  const older = isAlone ? [] : before.filter(({ madeMs }) => madeMs + KEY_VERIFIES_MS > stampMs)
  const writer = new ByteWriter()
  writer.list([{ id: last + 1, madeMs: stampMs, secret }, ...older], (key) => {
    writer.u32(key.id)
    writer.u64(key.madeMs)
    writer.raw(key.secret)
  })
  return writer.finish()
}
