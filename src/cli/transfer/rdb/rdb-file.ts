/** The RDB file reader, for the format that Redis up to 7.4 saves and sends to replicas. */
import { BadInput, type RecordBatches, withInputPosition } from '../bad-input.ts'
import type { ImportInput } from '../files/input.ts'
import { approximateSize, type TransferKey } from '../keys/key-record.ts'
import { interruptedError, TransferStats, type TransferTask } from '../task.ts'
import { ByteSource } from './byte-source.ts'
import { CHECKSUM_BYTES } from './checksum.ts'
import { Opcode, RdbType } from './rdb-codes.ts'
import { damaged, RdbPrimitives } from './rdb-primitives.ts'
import { isKnownType, RdbValue } from './rdb-value.ts'

const NEWEST_VERSION = 12
const FIRST_WITH_CHECKSUM = 5
const BATCH_KEYS = 4_000
const BATCH_BYTES = 1024 * 1024
/** The EOF marker that Redis sends after a diskless snapshot. `redis-cli --rdb -` passes it through. */
export const END_MARK_BYTES = 40

/** The checksum is at the end, so a file that can be read twice is verified before any key is written. */
export async function* keysInRdbFile(task: TransferTask, input: ImportInput): RecordBatches<TransferKey> {
  if (input.size > 0 && !task.isDryRun) {
    for await (const _ of wholeFile(input, new TransferStats())) {
      if (task.stop.aborted) throw interruptedError()
      task.listener.progress('Checking', input.position, input.size)
    }
  }
  yield* wholeFile(input, task.tally)
}

async function* wholeFile(input: ImportInput, tally: TransferStats): RecordBatches<TransferKey> {
  const source = new ByteSource(input.chunks())
  yield* keysInRdb(source, tally)
  const isLonger = await source.has(END_MARK_BYTES + 1)
  const { offset } = source
  if (isLonger || !/^(?:[\da-f]{40})?$/.test((await source.take(source.buffered)).toString('latin1'))) {
    const what = 'there is more data after the end of the RDB data, as in an append-only file'
    throw new BadInput(what, 'run SAVE on the Redis server to create a complete RDB file', offset)
  }
}

/** Receives the file's auxiliary fields. */
type OnAuxField = (name: string, value: string) => void

/** Consumes `source` through the checksum. */
export async function* keysInRdb(
  source: ByteSource,
  tally: TransferStats,
  onAuxField: OnAuxField = () => {},
): RecordBatches<TransferKey> {
  let batch: (TransferKey | BadInput)[] = []
  let bytes = 0
  const reader = new FileReader(source, tally, onAuxField)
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
  readonly #onAuxField: OnAuxField
  #version = 0
  #database = 0
  /** The offset at which the current key began. */
  position = 0

  constructor(source: ByteSource, tally: TransferStats, onAuxField: OnAuxField) {
    this.#onAuxField = onAuxField
    this.#source = source
    this.#primitives = new RdbPrimitives(source)
    this.#tally = tally
  }

  async begin(): Promise<void> {
    this.#source.beginChecksum()
    const head = (await this.#source.has(9)) ? (await this.#source.take(9)).toString('latin1') : ''
    if (!/^(?:REDIS\d|VALKEY)\d{3}$/.test(head))
      throw new BadInput('not an RDB file: it does not start with REDIS')
    this.#version = Number(head.slice(-3))
    if (this.#version > NEWEST_VERSION) {
      const what = `RDB version ${this.#version} is not supported; the newest supported version is ${NEWEST_VERSION}`
      throw new BadInput(what, 'kvorum import redis://HOST --scan')
    }
  }

  /** Returns null after the last key. */
  async nextKey(): Promise<{ readonly code: number; readonly value: RdbValue } | null> {
    const source = this.#source
    let expiresAt = 0
    for (;;) {
      if (expiresAt === 0) this.position = source.offset
      const code = await source.byte()
      if (code === Opcode.end) return null
      if (isKnownType(code)) {
        const head = {
          position: this.position,
          database: this.#database,
          key: await this.#primitives.string(),
          expiresAt,
        }
        return { code, value: new RdbValue(this.#primitives, code, head) }
      }
      if (code === Opcode.expiryMs) expiresAt = expiryOf(Number((await source.take(8)).readBigInt64LE()))
      else if (code === Opcode.expirySeconds)
        expiresAt = expiryOf((await source.take(4)).readInt32LE() * 1000)
      else await this.#other(code)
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
      case Opcode.auxiliary:
        return this.#onAuxField(`${await words.string()}`, `${await words.string()}`)
      case Opcode.functions: {
        const name = /name=(\S+)/.exec((await words.string()).toString('utf8', 0, 200))?.[1] ?? '?'
        return this.#tally.warn('Redis functions are not imported', `library ${name}`)
      }
      case Opcode.moduleData:
        return this.#tally.warn('Module data is not imported', await words.module())
      case Opcode.frequency:
        return this.#source.skip(1)
      case Opcode.idleTime:
        return this.#skipLengths(1)
      case Opcode.sizes:
        return this.#skipLengths(2)
      case Opcode.slot:
        return this.#skipLengths(3)
      default:
        throw damaged(`unknown value type ${code}`)
    }
  }

  async #skipLengths(count: number): Promise<void> {
    for (let left = count; left > 0; left--) await this.#primitives.length()
  }
}

/** Clamps an expiry time to a positive safe integer, since 0 means no expiry. */
function expiryOf(ms: number): number {
  return Math.min(Math.max(ms, 1), Number.MAX_SAFE_INTEGER)
}
