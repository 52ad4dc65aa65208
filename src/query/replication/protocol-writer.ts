/** ProtocolWriter: builds a message of PostgreSQL's replication protocol, whose numbers are big-endian. */

import { ByteWriter } from '../../lib/byte-writer.ts'

/** The protocol counts microseconds from the year 2000. */
export const PROTOCOL_EPOCH_MS = 946_684_800_000

export class ProtocolWriter {
  readonly #writer = new ByteWriter()

  constructor(type: string) {
    this.letter(type)
  }

  letter(letter: string): this {
    return this.int8(letter.charCodeAt(0))
  }

  int8(value: number): this {
    this.#writer.u8(value)
    return this
  }

  int16(value: number): this {
    return this.int8(value >> 8).int8(value)
  }

  int32(value: number): this {
    return this.int16(value >> 16).int16(value)
  }

  int64(value: number): this {
    return this.int32(Math.floor(value / 2 ** 32)).int32(value)
  }

  time(wallMs: number): this {
    return this.int64(Math.round((wallMs - PROTOCOL_EPOCH_MS) * 1000))
  }

  /** Writes text with a terminator. A zero byte in it would end it early. */
  string(text: string): this {
    this.#writer.raw(Buffer.from(text.replaceAll('\0', '\ufffd')))
    return this.int8(0)
  }

  /** Writes text after its length in bytes. */
  sizedText(text: string): this {
    const writer = this.#writer
    const at = writer.size
    writer.text(text)
    writer.memory.writeUInt32BE(writer.size - at - 4, at)
    return this
  }

  sizedBytes(bytes: Buffer): this {
    this.int32(bytes.length).#writer.raw(bytes)
    return this
  }

  finish(): Buffer {
    return this.#writer.finish()
  }
}
