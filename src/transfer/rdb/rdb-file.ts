/** The RDB file reader, for the format that Redis up to 8.12 and Valkey up to 9.2 save and send to replicas. */
import { NEWEST_REDIS_RDB, VALKEY_RDBS } from '../../engine/values/any/rdb/dump-format.ts'
import { BadInput, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import type { ImportInput } from '../files/input.ts'
import { WITHOUT_BLESSING } from '../keys/collection-pages.ts'
import { approximateSize, limitKeyTime, type TransferKey } from '../keys/key-record.ts'
import { interruptedError, TransferStats, type TransferTask } from '../task.ts'
import { ByteSource } from './byte-source.ts'
import { CHECKSUM_BYTES } from './checksum.ts'
import { Opcode, RdbType } from './rdb-codes.ts'
import { damaged, RdbPrimitives } from './rdb-primitives.ts'
import { isKnownType, RdbValue } from './rdb-value.ts'

const HEADER_BYTES = 9
const HEADER = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/
const COMPRESSED_FILE = 'VCS'
const SAVE_AGAIN =
  'set rdbcompression to yes in Valkey, and run SAVE, or BGREWRITEAOF for an append-only file'
const FIRST_WITH_CHECKSUM = 5
/** The name, version and flags of a class of key metadata. */
const METADATA_CLASS_BYTES = 4
const BATCH_KEYS = 4_000
const BATCH_BYTES = 1024 * 1024
/** The EOF marker that Redis sends after a diskless snapshot. `redis-cli --rdb -` passes it through. */
export const END_MARK_BYTES = 40

/** The checksum is at the end, so a file that can be read twice is verified before any key is written. */
export async function* keysInRdbFile(
  task: TransferTask,
  input: ImportInput,
  hooks: RdbHooks,
): RecordBatches<TransferKey> {
  if (input.size > 0 && !task.isDryRun) {
    for await (const _ of wholeFile(input, new TransferStats(), {})) {
      if (task.stop.aborted) throw interruptedError()
      task.listener.progress('Checking', input.position, input.size)
    }
  }
  yield* wholeFile(input, task.tally, hooks)
}

async function* wholeFile(
  input: ImportInput,
  tally: TransferStats,
  hooks: RdbHooks,
): RecordBatches<TransferKey> {
  const source = new ByteSource(input.chunks())
  yield* keysInRdb(source, tally, hooks)
  const isLonger = await source.has(END_MARK_BYTES + 1)
  const { offset } = source
  if (isLonger || !/^(?:[\da-f]{40})?$/.test((await source.take(source.buffered)).toString('latin1'))) {
    const what = 'there is more data after the end of the RDB data, as in an append-only file'
    throw new BadInput(what, 'run SAVE on the Redis server to create a complete RDB file', offset)
  }
}

/** Explains why the RDB version at the start of `source` cannot be read, or returns null. Consumes nothing. */
export async function versionProblem(source: ByteSource): Promise<string | null> {
  const [, redis, valkey] = HEADER.exec((await source.peek(HEADER_BYTES)).toString('latin1')) ?? []
  if (valkey === undefined ? Number(redis ?? 0) <= NEWEST_REDIS_RDB : VALKEY_RDBS.includes(Number(valkey)))
    return null
  const supported = `up to ${NEWEST_REDIS_RDB} (Redis 8.12), and ${VALKEY_RDBS.join(' and ')} (Valkey 9.2)`
  return `RDB version ${Number(redis ?? valkey)} is not supported; the supported versions are those ${supported}`
}

/** The receivers of what a file has besides keys. */
export interface RdbHooks {
  readonly onAuxField?: (name: string, value: string) => void
  readonly onLibrary?: (code: Buffer) => Promise<void>
}

/** Consumes `source` through the checksum. */
export async function* keysInRdb(
  source: ByteSource,
  tally: TransferStats,
  hooks: RdbHooks,
): RecordBatches<TransferKey> {
  let batch: (TransferKey | BadInput)[] = []
  let bytes = 0
  const reader = new FileReader(source, tally, hooks)
  try {
    await reader.begin()
    for (let key = await reader.nextKey(); key !== null; key = await reader.nextKey()) {
      const { value, code } = key
      for await (const record of code === RdbType.string ? [value.string()] : value.parts(tally)) {
        batch.push(record)
        bytes += record instanceof BadInput ? 0 : approximateSize(record)
        if (batch.length < BATCH_KEYS && bytes < BATCH_BYTES) continue
        yield batch
        batch = []
        bytes = 0
      }
    }
    await reader.end()
  } catch (error) {
    throw withInputPosition(error, reader.position)
  }
  yield batch
}

class FileReader {
  readonly #source: ByteSource
  readonly #primitives: RdbPrimitives
  readonly #tally: TransferStats
  readonly #hooks: RdbHooks
  readonly #templates = new Map<number, readonly Buffer[]>()
  #version = 0
  #database = 0
  /** The offset at which the current key began. */
  position = 0

  constructor(source: ByteSource, tally: TransferStats, hooks: RdbHooks) {
    this.#hooks = hooks
    this.#source = source
    this.#primitives = new RdbPrimitives(source)
    this.#tally = tally
  }

  async begin(): Promise<void> {
    this.#source.beginChecksum()
    const start = (await this.#source.peek(HEADER_BYTES)).toString('latin1')
    if (start.startsWith(COMPRESSED_FILE))
      throw new BadInput('Valkey has compressed the whole file with LZ4 or Zstandard', SAVE_AGAIN)
    const head = HEADER.exec(start)
    if (head === null) throw new BadInput('not an RDB file: it does not start with REDIS or VALKEY')
    const problem = await versionProblem(this.#source)
    if (problem !== null) {
      throw new BadInput(problem, 'load the file into its server, and run kvorum import redis://HOST')
    }
    this.#version = Number(head[1] ?? head[2])
    await this.#source.skip(HEADER_BYTES)
  }

  /** Returns null after the last key. */
  async nextKey(): Promise<{ readonly code: number; readonly value: RdbValue } | null> {
    const source = this.#source
    const isValkey = VALKEY_RDBS.includes(this.#version)
    let expiresAt = 0
    let warnings: Set<string> | undefined
    for (;;) {
      if (expiresAt === 0) this.position = source.offset
      const code = await source.byte()
      if (code === Opcode.end) return null
      if (isKnownType(code, isValkey)) {
        const head = {
          position: this.position,
          database: this.#database,
          key: await this.#primitives.string(),
          expiresAt,
        }
        for (const warning of warnings ?? []) this.#tally.warn(warning, `key ${quoteValue(head.key)}`)
        return { code, value: new RdbValue(this.#primitives, code, head, this.#templates) }
      }
      if (code === Opcode.expiryMs) expiresAt = limitKeyTime(Number((await source.take(8)).readBigInt64LE()))
      else if (code === Opcode.expirySeconds)
        expiresAt = limitKeyTime((await source.take(4)).readInt32LE() * 1000)
      else if (code === Opcode.noEviction && !isValkey) warnings = new Set(warnings).add(WITHOUT_BLESSING)
      else if (code === Opcode.hashTemplate) {
        if (isValkey)
          throw new BadInput('the snapshot of a forkless replication has commands among its keys', SAVE_AGAIN)
        await this.#readTemplate()
      } else if (code !== Opcode.keyMetadata) await this.#other(code)
      else if (isValkey) await this.#skipSlotImport()
      else {
        await this.#skipKeyMetadata()
        warnings = new Set(warnings).add('Key metadata of modules is not imported')
      }
    }
  }

  async end(): Promise<void> {
    const computed = this.#source.endChecksum()
    if (this.#version < FIRST_WITH_CHECKSUM) return
    const stored = await this.#source.take(CHECKSUM_BYTES)
    if (stored.every((byte) => byte === 0))
      this.#tally.warn('The RDB data has no checksum (rdbchecksum no), so it was not verified')
    else if (computed?.equals(stored) !== true) throw damaged('checksum mismatch')
  }

  async #other(code: number): Promise<void> {
    const words = this.#primitives
    switch (code) {
      case Opcode.database:
        this.#database = await words.length()
        return
      case Opcode.auxiliary: {
        const [name, value] = [await words.string(), await words.string()]
        return this.#hooks.onAuxField?.(`${name}`, `${value}`)
      }
      case Opcode.functions: {
        const library = await words.string()
        // One that is too long was read as empty, and is rejected as such.
        words.tooLong = 0
        return this.#hooks.onLibrary?.(library)
      }
      case Opcode.moduleData:
        return this.#tally.warn('Module data is not imported', await words.module())
      case Opcode.frequency:
        return this.#source.skip(1)
      case Opcode.idleTime:
        return words.skipLengths(1)
      case Opcode.sizes:
        return words.skipLengths(2)
      case Opcode.slot:
        return words.skipLengths(3)
      default:
        throw damaged(`unknown value type ${code}`)
    }
  }

  async #readTemplate(): Promise<void> {
    const words = this.#primitives
    const id = await words.length()
    const names: Buffer[] = []
    for (let left = await words.length(); left > 0; left--) names.push(Buffer.from(await words.string()))
    if (words.tooLong > 0)
      throw new BadInput(`the name of a hash field has ${words.tooLong} bytes`, 'delete its hashes')
    this.#templates.set(id, names)
  }

  async #skipKeyMetadata(): Promise<void> {
    for (let classes = await this.#primitives.length(); classes > 0; classes--) {
      await this.#source.skip(METADATA_CLASS_BYTES)
      await this.#primitives.skipModuleFields()
    }
  }

  /** A migration's name, and the slot ranges that this shard is receiving. */
  async #skipSlotImport(): Promise<void> {
    await this.#primitives.string()
    for (let ranges = await this.#primitives.length(); ranges > 0; ranges--) {
      this.#tally.warn(
        'The source was still receiving hash slots, so import their keys from the shard that owns them afterwards',
        `slots ${await this.#primitives.length()}-${await this.#primitives.length()}`,
      )
    }
  }
}
