/**
 * Authorization stamp: records in the log, next to a command (commands.ts), the account that it runs for. The command
 * takes effect only if the account has not changed since the command was authorized. Root's commands have no stamp
 * unless they are audited.
 *
 *   u8 format (1), text account ('' = root), u64 revision of the account, bytes note
 */
import { assert } from '../lib/assert.ts'
import { ByteReader } from '../lib/byte-reader.ts'
import { ByteWriter } from '../lib/byte-writer.ts'

const FORMAT = 1

export interface AuthStamp {
  /** '' = root. */
  readonly account: string
  readonly revision: number
  /** The audit record to write if the command changes something; empty = none. */
  readonly note: Buffer
}

export function encodeAuthStamp({ account, revision, note }: AuthStamp): Buffer {
  const writer = new ByteWriter()
  writer.u8(FORMAT)
  writer.text(account)
  writer.u64(revision)
  writer.bytes(note)
  return writer.finish()
}

/** The note is a view of `bytes`. */
export function decodeAuthStamp(bytes: Buffer): AuthStamp {
  const reader = new ByteReader(bytes)
  const format = reader.u8()
  assert(format === FORMAT, () => `Authorization stamp has unknown format ${format}`)
  const authStamp = { account: reader.text(), revision: reader.u64(), note: reader.bytes() }
  reader.end()
  return authStamp
}
