/**
 * Encryption format of backup objects (version 1): AES-256-GCM in chunks, which allows range reads. Each object has its
 * own key, derived from the destination's key, a salt and the object's name, so objects cannot be swapped. The last
 * chunk is authenticated as the last, so truncation is detected. Little-endian.
 *
 *    0  8  magic 'KVORUMEN'        8  4  format version
 *   12 16  random salt            28  8  key fingerprint, which reveals nothing about the key
 *   36  4  CRC-32 of the preceding bytes
 *   40  -  one or more chunks: 64 KiB of the object (less in the last one) and a 16-byte authentication tag
 *
 * Keys are derived with HKDF-SHA-256. A chunk's nonce holds its number and whether it is the last, so chunks cannot be
 * reordered.
 */
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'
import { readU32, writeU32, writeU64 } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import { CorruptError } from '../lsm/errors.ts'
import { DestinationError } from './destination-error.ts'

export const CHUNK_BYTES = 64 * 1024
export const TAG_BYTES = 16
export const HEAD_SIZE = 40
export const SALT_BYTES = 16
const FORMAT_VERSION = 1
const MAGIC = Buffer.from('KVORUMEN', 'latin1')
const FINGERPRINT_BYTES = 8
const CIPHER = 'aes-256-gcm'

/** The encryption key of a backup destination. */
export interface BackupKey {
  readonly secret: Buffer
  /** The fingerprint that identifies the key in object headers. */
  readonly mark: Buffer
}

/** `text` must be hard to guess, because no key stretching is applied. */
export function deriveBackupKey(text: string): BackupKey {
  const secret = derive(Buffer.from(text), '', 'kvorum backup key', 32)
  return { secret, mark: derive(secret, '', 'kvorum backup key mark', FINGERPRINT_BYTES) }
}

export function isEncrypted(bytes: Buffer): boolean {
  return bytes.subarray(0, MAGIC.length).equals(MAGIC)
}

export function encodeHead({ mark }: BackupKey, salt: Buffer): Buffer {
  const head = Buffer.alloc(HEAD_SIZE)
  MAGIC.copy(head)
  writeU32(head, 8, FORMAT_VERSION)
  salt.copy(head, 12)
  mark.copy(head, 28)
  writeU32(head, 36, crc32(head.subarray(0, 36)))
  return head
}

/** Checks a header and derives the object's key. `path` is for messages. Throws CORRUPT or WRONG_KEY. */
export function openHead(head: Buffer, key: BackupKey, name: string, path: string): Buffer {
  if (!isEncrypted(head))
    throw new CorruptError(path, 0, 'the file is not encrypted, or its header is damaged')
  if (head.length < HEAD_SIZE || crc32(head.subarray(0, 36)) !== readU32(head, 36))
    throw new CorruptError(path, 0, 'header checksum mismatch')
  const version = readU32(head, 8)
  if (version !== FORMAT_VERSION)
    throw new CorruptError(path, 8, `format version ${version} requires a newer version of Kvorum`)
  if (!head.subarray(28, 36).equals(key.mark))
    throw new DestinationError('WRONG_KEY', `${path} is encrypted with a different key`)
  return objectKey(key, head.subarray(12, 28), name)
}

export function objectKey({ secret }: BackupKey, salt: Buffer, name: string): Buffer {
  return derive(secret, salt, `kvorum backup object ${name}`, 32)
}

/** Encrypts a chunk and appends its authentication tag. */
export function sealChunk(key: Buffer, index: number, isLast: boolean, plain: Buffer): Buffer[] {
  const cipher = createCipheriv(CIPHER, key, nonce(index, isLast))
  return [cipher.update(plain), cipher.final(), cipher.getAuthTag()]
}

/** Decrypts a chunk. Returns null if authentication fails. */
export function openChunk(key: Buffer, index: number, isLast: boolean, sealed: Buffer): Buffer | null {
  const end = sealed.length - TAG_BYTES
  if (end < 0) return null
  const decipher = createDecipheriv(CIPHER, key, nonce(index, isLast), { authTagLength: TAG_BYTES })
  decipher.setAuthTag(sealed.subarray(end))
  const plain = decipher.update(sealed.subarray(0, end))
  try {
    decipher.final()
    return plain
  } catch {
    return null
  }
}

/** The plaintext size of an object, given its encrypted size. */
export function plainSize(size: number): number {
  const body = Math.max(0, size - HEAD_SIZE)
  return Math.max(0, body - TAG_BYTES * Math.ceil(body / (CHUNK_BYTES + TAG_BYTES)))
}

/** The nonce is unique for each chunk of an object. */
function nonce(index: number, isLast: boolean): Buffer {
  const bytes = Buffer.alloc(12)
  writeU64(bytes, 0, index)
  bytes[11] = isLast ? 1 : 0
  return bytes
}

function derive(secret: Buffer, salt: Buffer | string, purpose: string, size: number): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, salt, purpose, size))
}
