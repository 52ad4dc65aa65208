/** Encrypting wrapper for a backup destination. Callers read and write plaintext. */

import { errorCode } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import type { Callback } from '../disk.ts'
import { CorruptError } from '../lsm/errors.ts'
import { mapValue } from '../steps.ts'
import { isBackupFile } from './backup-file.ts'
import { decodeInto } from './decode-into.ts'
import { DestinationError } from './destination-error.ts'
import {
  type BackupKey,
  CHUNK_BYTES,
  encodeHead,
  HEAD_SIZE,
  objectKey,
  openChunk,
  openHead,
  plainSize,
  SALT_BYTES,
  sealChunk,
  TAG_BYTES,
} from './encryption.ts'
import { type BackupTarget, type ObjectWriter, pathIn, type StoredObject } from './types.ts'

const SEALED_BYTES = CHUNK_BYTES + TAG_BYTES

export function encryptedTarget(target: BackupTarget, key: BackupKey, random: Random): BackupTarget {
  return new EncryptedTarget(target, key, random)
}

class EncryptedTarget implements BackupTarget {
  readonly location: string
  readonly #target: BackupTarget
  readonly #key: BackupKey
  readonly #random: Random
  /** The key of the object that was read last. Most objects are read sequentially. */
  #cachedKey: { readonly name: string; readonly key: Buffer } = { name: '', key: Buffer.alloc(0) }

  constructor(target: BackupTarget, key: BackupKey, random: Random) {
    this.location = target.location
    this.#target = target
    this.#key = key
    this.#random = random
  }

  list(prefix: string, done: Callback<readonly StoredObject[]>): void {
    this.#target.list(
      prefix,
      mapValue(done, (objects) => objects.map(({ name, size }) => ({ name, size: plainSize(size) }))),
    )
  }

  read(name: string, offset: number, length: number, done: Callback<Buffer>): void {
    const { name: knownName, key } = this.#cachedKey
    if (knownName !== name) return this.#readWithHead(name, offset, length, done)
    this.#readChunks(name, key, offset, length, (...completion) => {
      if (errorCode(completion[0]) !== 'CORRUPT') return done(...completion)
      // Another writer may have rewritten the object with a different object key.
      this.#readWithHead(name, offset, length, done)
    })
  }

  write(name: string, done: Callback<ObjectWriter>): void {
    const salt = this.#random.bytes(SALT_BYTES)
    this.#target.write(name, (error, writer) => {
      if (error !== null) return done(error, writer)
      const head = encodeHead(this.#key, salt)
      done(null, new EncryptedWriter(writer, objectKey(this.#key, salt, name), head))
    })
  }

  remove(name: string, done: Callback): void {
    this.#target.remove(name, done)
  }

  removeUnfinished(beforeMs: number, done: Callback): void {
    this.#target.removeUnfinished(beforeMs, done)
  }

  #readWithHead(name: string, offset: number, length: number, done: Callback<Buffer>): void {
    const none = Buffer.alloc(0)
    this.#target.read(name, 0, HEAD_SIZE, (error, head) => {
      if (error !== null) return done(error, none)
      const path = pathIn(this, name)
      if (isBackupFile(head))
        return done(new DestinationError('WRONG_KEY', `${path} is not encrypted: omit the key file`), none)
      const open = (): Buffer => openHead(head, this.#key, name, path)
      decodeInto<Buffer>(open, (failure, key) => {
        if (failure !== null) return done(failure, none)
        this.#cachedKey = { name, key }
        this.#readChunks(name, key, offset, length, done)
      })
    })
  }

  #readChunks(name: string, key: Buffer, offset: number, length: number, done: Callback<Buffer>): void {
    const first = Math.floor(offset / CHUNK_BYTES)
    const end = Math.ceil((offset + length) / CHUNK_BYTES)
    const wanted = (Math.max(end, first + 1) - first) * SEALED_BYTES
    // One extra byte shows whether the object continues.
    this.#target.read(name, HEAD_SIZE + first * SEALED_BYTES, wanted + 1, (error, sealed) => {
      if (error !== null) return done(error, sealed)
      const isEnd = sealed.length <= wanted
      const open = (): Buffer =>
        this.#open(name, key, first, isEnd ? sealed : sealed.subarray(0, wanted), isEnd)
      decodeInto<Buffer>(open, (failure, plain) => {
        const start = offset - first * CHUNK_BYTES
        done(failure, failure === null ? plain.subarray(start, start + length) : Buffer.alloc(0))
      })
    })
  }

  /** Throws CORRUPT. */
  #open(name: string, key: Buffer, first: number, sealed: Buffer, isEnd: boolean): Buffer {
    const path = pathIn(this, name)
    const plain: Buffer[] = []
    if (sealed.length === 0 && first === 0) throw new CorruptError(path, 0, 'the file is truncated')
    for (let at = 0; at < sealed.length; at += SEALED_BYTES) {
      const index = first + plain.length
      const chunk = sealed.subarray(at, at + SEALED_BYTES)
      const isLast = isEnd && at + SEALED_BYTES >= sealed.length
      const opened = openChunk(key, index, isLast, chunk)
      if (opened === null) {
        const isCut = isLast && openChunk(key, index, false, chunk) !== null
        const offset = (index + (isCut ? 1 : 0)) * CHUNK_BYTES
        throw new CorruptError(
          path,
          offset,
          isCut ? 'the file is truncated' : 'the file is damaged or truncated',
        )
      }
      plain.push(opened)
    }
    return Buffer.concat(plain)
  }
}

/** Encrypts in chunks, and holds back the one that may be the last. */
class EncryptedWriter implements ObjectWriter {
  readonly #writer: ObjectWriter
  readonly #key: Buffer
  /** The header, which must be written first. */
  #head: Buffer[]
  #held: Buffer = Buffer.alloc(0)
  #chunks = 0

  constructor(writer: ObjectWriter, key: Buffer, head: Buffer) {
    this.#writer = writer
    this.#key = key
    this.#head = [head]
  }

  append(bytes: Buffer, done: Callback): void {
    const all = Buffer.concat([this.#held, bytes])
    const sealed = this.#head
    this.#head = []
    let at = 0
    for (; all.length - at > CHUNK_BYTES; at += CHUNK_BYTES)
      sealed.push(...this.#seal(all.subarray(at, at + CHUNK_BYTES), false))
    this.#held = all.subarray(at)
    this.#writer.append(Buffer.concat(sealed), done)
  }

  commit(done: Callback): void {
    const rest = Buffer.concat([...this.#head, ...this.#seal(this.#held, true)])
    this.#writer.append(rest, (error) => {
      if (error === null) this.#writer.commit(done)
      else this.#writer.abort(() => done(error))
    })
  }

  abort(done: () => void): void {
    this.#writer.abort(done)
  }

  #seal(plain: Buffer, isLast: boolean): Buffer[] {
    return sealChunk(this.#key, this.#chunks++, isLast, plain)
  }
}
