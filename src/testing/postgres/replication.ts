/** A minimal client of replication streams, and a notation for pgoutput's messages that has no OIDs or positions. */

import assert from 'node:assert/strict'
import { ByteReader } from '../../lib/byte-reader.ts'
import { copyData, query, transcript } from './messages.ts'
import type { WireClient, WireMessage } from './wire-client.ts'

export function startReplication(slot: string, from = '0/0', publication = 'everything'): Buffer {
  const options = `proto_version '1', publication_names '${publication}', messages`
  return query(`START_REPLICATION SLOT ${slot} LOGICAL ${from} (${options})`)
}

/** Reports `position` as written, flushed and applied. */
export function statusUpdate(position: number, wantsReply = false): Buffer {
  const message = Buffer.alloc(34, 0)
  message.write('r')
  for (const at of [1, 9, 17]) message.writeBigUInt64BE(BigInt(position), at)
  message.writeUInt8(Number(wantsReply), 33)
  return copyData(message)
}

export class StreamDecoder {
  /** The end of the last transaction, or the position of the last keepalive. */
  position = 0
  keepalives = 0
  /** The keepalives that have asked for a reply. */
  pings = 0
  readonly #names = new Map<number, string>()
  readonly #described = new Map<number, string>()
  #types: string[] = []

  /** Returns null for a keepalive, and for a description of a table that it already has. */
  decode(message: WireMessage): string | null {
    const { type, body } = message
    if (type !== 'd') return transcript([message])
    if (body[0] === 0x77) return this.#decode(body.subarray(25))
    this.position = Number(body.readBigUInt64BE(1))
    this.keepalives++
    this.pings += body.readUInt8(17)
    return null
  }

  #decode(bytes: Buffer): string | null {
    const reader = new ByteReader(bytes)
    const letter = (): string => String.fromCharCode(reader.u8())
    const int = (size: number): number => reader.raw(size).readIntBE(0, size)
    const string = (): string =>
      `${reader.raw(bytes.indexOf(0, reader.offset) - reader.offset + 1)}`.slice(0, -1)
    const many = (count: number, read: () => string): string => Array.from({ length: count }, read).join(', ')
    const nameOf = (oid: number): string => this.#names.get(oid) ?? `${oid}`
    const kind = letter()
    if (kind === 'B') return 'BEGIN'
    if (kind === 'C') {
      this.position = Number(bytes.readBigUInt64BE(10))
      return 'COMMIT'
    }
    if (kind === 'M') {
      const isTransactional = reader.raw(9)[0]
      return `M ${isTransactional} ${string()} ${reader.raw(int(4))}`
    }
    if (kind === 'T') {
      const [count, options] = [int(4), int(1)]
      return `T ${options} ${many(count, () => nameOf(int(4)))}`
    }
    const oid = int(4)
    if (kind === 'Y' || kind === 'R') this.#names.set(oid, `${string()}.${string()}`)
    let text = `${kind} ${nameOf(oid)}`
    if (kind === 'Y') {
      this.#types.push(text)
      return null
    }
    if (kind === 'R') {
      text += ` ${letter()} ${many(int(2), () => `${int(1) ? '*' : ''}${string()} ${nameOf(int(4))} ${int(4)}`)}`
      text = [...this.#types.splice(0), text].join('\n')
      const isKnown = this.#described.get(oid) === text
      this.#described.set(oid, text)
      return isKnown ? null : text
    }
    while (!reader.isAtEnd)
      text += ` ${letter()}(${many(int(2), () => (letter() === 't' ? `'${reader.raw(int(4))}'` : 'null'))})`
    return text
  }

  /** Reads up to and including the first message that begins with `last`, or to the end of the stream. */
  async read(client: WireClient, last: string): Promise<string[]> {
    const texts: string[] = []
    while (!texts.at(-1)?.startsWith(last) && texts.at(-1) !== 'Z') {
      const message = await client.next()
      if (message === null) break
      const text = this.decode(message)
      if (text !== null) texts.push(text)
    }
    return texts
  }
}

/** Returns the rows, or the tag if there are none. The statements must succeed. */
export async function mustRun(client: WireClient, text: string): Promise<string> {
  const answer = await client.query(text)
  assert.ok('rows' in answer, `${text}: ${JSON.stringify(answer)}`)
  return answer.rows.join(';') || answer.tag
}
