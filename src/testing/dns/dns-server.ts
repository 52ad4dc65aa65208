/**
 * DNS server for tests: answers A, AAAA and SRV queries over UDP from a table that may change at any time. By default
 * it listens on an ephemeral loopback port.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv6 } from 'node:net'
import type { SimDnsRecords } from '../sim/dns.ts'

const TYPE = { a: 1, aaaa: 28, srv: 33 } as const
const CODE = { noError: 0, serverFailure: 2, noSuchName: 3 } as const
const HEADER = 12
/** A compression pointer to the name in the question. */
const SAME_NAME = Buffer.from([0xc0, HEADER])

export class DnsServer {
  readonly #socket: Socket
  readonly #records = new Map<string, SimDnsRecords>()
  /** Answers every query with SERVFAIL. */
  isFailing = false
  /** Answers nothing. */
  isSilent = false
  /** The names that were queried, each with its type number. */
  readonly questions: string[] = []

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('message', (message, from) => this.#answer(message, from))
  }

  static async start(host = '127.0.0.1', port = 0): Promise<DnsServer> {
    const socket = createSocket('udp4')
    socket.bind(port, host)
    await once(socket, 'listening')
    return new DnsServer(socket)
  }

  /** In the format of --dns-servers. */
  get address(): string {
    const { address, port } = this.#socket.address()
    return `${address}:${port}`
  }

  set(name: string, records: SimDnsRecords): void {
    this.#records.set(name, records)
  }

  close(): void {
    this.#socket.close()
  }

  #answer(message: Buffer, from: RemoteInfo): void {
    const { name, end } = nameAt(message, HEADER)
    const type = message.readUInt16BE(end)
    this.questions.push(`${name} ${type}`)
    if (this.isSilent) return
    const records = this.#records.get(name)
    const answers = records === undefined || this.isFailing ? [] : answersOf(records, type)
    const code = this.isFailing ? CODE.serverFailure : records === undefined ? CODE.noSuchName : CODE.noError
    const header = Buffer.from(message.subarray(0, HEADER))
    // Flags and counts: an authoritative response to one question, with no further sections.
    header.writeUInt16BE(0x8580 | code, 2)
    header.writeUInt16BE(answers.length, 6)
    header.writeUInt32BE(0, 8)
    const question = message.subarray(HEADER, end + 4)
    this.#socket.send(Buffer.concat([header, question, ...answers]), from.port, from.address)
  }
}

function nameAt(message: Buffer, start: number): { name: string; end: number } {
  const labels: string[] = []
  let at = start
  for (let length = message[at] ?? 0; length > 0; length = message[at] ?? 0) {
    labels.push(message.toString('latin1', at + 1, at + 1 + length))
    at += 1 + length
  }
  return { name: labels.join('.').toLowerCase(), end: at + 1 }
}

function answersOf({ hosts = [], services = [] }: SimDnsRecords, type: number): Buffer[] {
  if (type === TYPE.srv)
    return services.map(({ host, port }) =>
      record(type, Buffer.concat([numbers(0, 0, port), encodedName(host)])),
    )
  const isWanted = (host: string): boolean => (isIPv6(host) ? TYPE.aaaa : TYPE.a) === type
  return hosts
    .filter(isWanted)
    .map((host) => record(type, isIPv6(host) ? bytesOfIPv6(host) : bytesOfIPv4(host)))
}

/** A record for the queried name, with a TTL of 0. */
function record(type: number, data: Buffer): Buffer {
  return Buffer.concat([SAME_NAME, numbers(type, 1, 0, 0, data.length), data])
}

function numbers(...values: readonly number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]))
}

function encodedName(name: string): Buffer {
  const labels = name
    .split('.')
    .map((label) => Buffer.from(`${String.fromCharCode(label.length)}${label}`, 'latin1'))
  return Buffer.concat([...labels, Buffer.from([0])])
}

function bytesOfIPv4(address: string): Buffer {
  return Buffer.from(address.split('.').map(Number))
}

function bytesOfIPv6(address: string): Buffer {
  const [head = '', tail = ''] = address.split('::')
  const groups = (text: string): number[] =>
    text === '' ? [] : text.split(':').map((group) => parseInt(group, 16))
  const [first, last] = [groups(head), groups(tail)]
  return numbers(...first, ...new Array<number>(8 - first.length - last.length).fill(0), ...last)
}
