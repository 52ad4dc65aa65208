/** A streaming reader of RDB lengths and strings. The engine's readers need the whole dump in memory. */
import { decompress } from '../../engine/values/any/rdb/lzf.ts'
import { limits } from '../../protocol/limits.ts'
import { BadInput } from '../bad-input.ts'
import type { ByteSource } from './byte-source.ts'
import { LENGTH_64 } from './rdb-codes.ts'

const LENGTH_14 = 0x40
const LENGTH_32 = 0x80
/** This byte and the next two mark strings encoded as integers of 1, 2 and 4 bytes. */
const INTEGER = 0xc0
const COMPRESSED = 0xc3
const MODULE_LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'
const ModuleField = { end: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 } as const

export function damaged(what: string): BadInput {
  return new BadInput(`the RDB data is corrupt: ${what}`, 'run redis-check-rdb for details')
}

export class RdbPrimitives {
  readonly source: ByteSource
  /** The size of a string that was skipped as too large for any command. The caller resets it to 0. */
  tooLong = 0

  constructor(source: ByteSource) {
    this.source = source
  }

  async length(given?: number): Promise<number> {
    const first = given ?? (await this.source.byte())
    if (first < LENGTH_14) return first
    if (first < LENGTH_32) return (first - LENGTH_14) * 256 + (await this.source.byte())
    if (first === LENGTH_32) return (await this.source.take(4)).readUInt32BE()
    if (first !== LENGTH_64) throw damaged(`invalid length prefix ${first}`)
    return Number((await this.source.take(8)).readBigUInt64BE())
  }

  /** Reads a length with full 64-bit precision. */
  async exact(): Promise<bigint> {
    const first = await this.source.byte()
    return first === LENGTH_64
      ? (await this.source.take(8)).readBigUInt64BE()
      : BigInt(await this.length(first))
  }

  async streamId(): Promise<string> {
    return `${await this.exact()}-${await this.exact()}`
  }

  async skipLengths(count: number): Promise<void> {
    for (let left = count; left > 0; left--) await this.length()
  }

  async string(): Promise<Buffer> {
    const { source } = this
    const first = await source.byte()
    if (first >= INTEGER && first < COMPRESSED) {
      const size = 1 << (first - INTEGER)
      return Buffer.from(`${(await source.take(size)).readIntLE(0, size)}`)
    }
    const stored = first < LENGTH_14 ? first : await this.length(first === COMPRESSED ? undefined : first)
    const size = first === COMPRESSED ? await this.length() : stored
    if (Math.max(size, stored) > limits.requestBytes) {
      await source.skip(stored)
      this.tooLong = size
      return Buffer.alloc(0)
    }
    const bytes = await source.take(stored)
    try {
      return first === COMPRESSED ? decompress(bytes, size) : bytes
    } catch {
      throw damaged('a compressed string cannot be decompressed')
    }
  }

  /** Skips a module's data and returns the name of its type. */
  async module(): Promise<string> {
    const id = await this.exact()
    await this.skipModuleFields()
    // The ID is nine 6-bit characters followed by a 10-bit version.
    return Array.from(
      { length: 9 },
      (_, at) => MODULE_LETTERS[Number((id >> BigInt(58 - 6 * at)) & 63n)],
    ).join('')
  }

  async skipModuleFields(): Promise<void> {
    for (let field = await this.length(); field !== ModuleField.end; field = await this.length()) {
      if (field === ModuleField.signed || field === ModuleField.unsigned) await this.length()
      else if (field === ModuleField.string) await this.string()
      else if (field > ModuleField.string) throw damaged('module data has no end marker')
      else await this.source.skip(field === ModuleField.float ? 4 : 8)
    }
    this.tooLong = 0
  }
}
