/**
 * The idempotency wrapper: a command that makes another take effect once, however often it is sent. Arguments:
 *
 *   0   u32 length, idempotency key, u32 length, fingerprint of the request (see kv.ts)
 *   1   the encoded command (commands.ts)
 *
 * The reply is an array of two elements: 1 if it is the stored reply to an earlier request, else 0; then the inner
 * command's reply. An error from the cluster or about the idempotency key is not wrapped.
 */
import { ByteReader } from '../lib/byte-reader.ts'
import { ByteWriter } from '../lib/byte-writer.ts'
import { type Command, type DecodedCommand, decodeCommand, encodeCommand } from './commands.ts'
import type { KvIdempotency } from './kv.ts'
import { isErrorReply } from './reply.ts'

const FRESH = Buffer.from('*2\r\n:0\r\n')
const REPLAY = Buffer.from('*2\r\n:1\r\n')

export interface Once {
  readonly idempotency: KvIdempotency
  readonly command: DecodedCommand
}

export function encodeOnce(idempotency: KvIdempotency, command: Command): Buffer[] {
  return [encodeIdempotency(idempotency), encodeCommand(command.spec.code, command.database, command.args)]
}

/** The result holds views of `args`. */
export function decodeOnce([head, inner]: readonly Buffer[]): Once {
  return { idempotency: decodeIdempotency(head as Buffer), command: decodeCommand(inner as Buffer, 0) }
}

export function encodeIdempotency({ key, fingerprint }: KvIdempotency): Buffer {
  const writer = new ByteWriter()
  writer.bytes(key)
  writer.bytes(fingerprint)
  return writer.finish()
}

export function decodeIdempotency(bytes: Buffer): KvIdempotency {
  const reader = new ByteReader(bytes)
  const idempotency = { key: reader.bytes(), fingerprint: reader.bytes() }
  reader.end()
  return idempotency
}

export function encodeOnceReply(isReplay: boolean, reply: Buffer): Buffer {
  return Buffer.concat([isReplay ? REPLAY : FRESH, reply])
}

export function decodeOnceReply(bytes: Buffer): { readonly isReplay: boolean; readonly reply: Buffer } {
  if (isErrorReply(bytes)) return { isReplay: false, reply: bytes }
  const isReplay = bytes.subarray(0, REPLAY.length).equals(REPLAY)
  return { isReplay, reply: bytes.subarray(REPLAY.length) }
}
