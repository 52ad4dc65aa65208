/** A connection to the source Redis. It uses RESP2, which every version supports, and reads on demand. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { encodeWords } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'
import { beginConnection, describeSocketError } from '../../client/socket.ts'
import { formatServerUrl, parseServerUrl, type ServerUrl } from '../../client/url.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { tlsOptions } from '../../remote/target.ts'
import { quoteValue } from '../bad-input.ts'
import { Spool } from '../files/spool.ts'
import type { CommandArgs } from '../keys/key-commands.ts'
import type { ImportOptions } from '../options.ts'
import { ByteSource } from '../rdb/byte-source.ts'
import { unlessStopped } from '../task.ts'

const CONNECT_MS = 10_000
/** Redis pings its replicas every ten seconds, and every second while it creates a snapshot. */
const SILENCE_MS = 90_000
/** Redis' own limit for a string. */
const BULK_BYTES_MAX = 512 * 1024 * 1024
const DEPTH_MAX = 8

/** Errors never quote the text: in a malformed URL, any part could be the password. */
export function sourceUrl(text: string): ServerUrl {
  if (text.includes('@')) process.title = 'kvorum'
  try {
    if (!/[#?].*@/.test(text)) return parseServerUrl(text)
  } catch {
    // Reported below.
  }
  const form = 'redis[s]://[[user]:password@]host[:port][/database]'
  throw usageError(
    `Invalid source URL: expected ${form}`,
    'if the password contains special characters, put it in KVORUM_SOURCE_PASSWORD',
  )
}

export function sourceName(text: string): string {
  return formatServerUrl(sourceUrl(text))
}

export class RedisSource {
  readonly name: string
  readonly bytes: ByteSource
  /** Only for a replica, because Redis disconnects one that does not read promptly. */
  readonly spool: Spool | null
  readonly #socket: Socket
  /** The reply to the latest ask(). The next one is read after it. */
  #lastReply: Promise<unknown> = Promise.resolve()

  /** Connects and logs in. */
  static async open(
    url: ServerUrl,
    options: ImportOptions,
    isReplica: boolean,
    stop: AbortSignal,
  ): Promise<RedisSource> {
    const { sourceCacert = '', sourceCert = '', sourceKey = '' } = options
    const tls = tlsOptions({ cacert: sourceCacert, cert: sourceCert, key: sourceKey })
    const { socket, readyEvent } = beginConnection(url, tls)
    const source = new RedisSource(formatServerUrl(url), socket, isReplica)
    const timer = setTimeout(
      () => socket.destroy(new Error(`no response within ${CONNECT_MS} ms`)),
      CONNECT_MS,
    )
    try {
      const ready = once(socket, readyEvent).catch((error) => {
        const why = describeSocketError(error).replace('--cacert', '--source-cacert')
        throw new CliError(exitCodes.unreachable, `Cannot connect to ${source.name}: ${why}`)
      })
      await unlessStopped(
        ready.then(() => source.#logIn(url)),
        stop,
      )
      return source
    } catch (error) {
      source.close()
      throw error
    } finally {
      clearTimeout(timer)
    }
  }

  private constructor(name: string, socket: Socket, isReplica: boolean) {
    this.name = name
    this.#socket = socket.setNoDelay(true)
    const spool = isReplica ? new Spool() : null
    this.spool = spool
    socket.on('error', (error) => spool?.end(error))
    if (spool !== null) {
      socket.on('close', () => spool.end())
      socket.on('data', (chunk: Buffer) => {
        try {
          spool.write(chunk)
        } catch (error) {
          socket.destroy(error as Error)
        }
      })
    }
    const chunks = spool?.chunks() ?? socket[Symbol.asyncIterator]()
    this.bytes = new ByteSource({ next: () => this.#next(chunks) })
  }

  send(commands: readonly CommandArgs[]): void {
    if (this.#socket.writable) this.#socket.write(Buffer.concat(commands.map(encodeWords)))
  }

  /** Concurrent calls are pipelined. */
  ask(words: CommandArgs): Promise<Reply> {
    this.#socket.cork()
    process.nextTick(() => this.#socket.uncork())
    this.send([words])
    const reply = this.#lastReply.then(() => this.reply())
    this.#lastReply = reply
    return reply
  }

  async askAll(commands: readonly CommandArgs[]): Promise<Reply[]> {
    this.send(commands)
    const replies: Reply[] = []
    for (const _ of commands) replies.push(await this.reply())
    return replies
  }

  /** Returns a section of INFO, or '' if it is refused. */
  async info(section: string): Promise<string> {
    const reply = await this.ask(['INFO', section])
    return reply.kind === 'bulk' ? reply.bytes.toString() : ''
  }

  /** Skips empty lines, which are keepalives. */
  async line(): Promise<string> {
    for (;;) {
      const line = await this.bytes.line()
      if (line !== '') return line
    }
  }

  async reply(depth = 0): Promise<Reply> {
    const line = await this.line()
    const [kind, text] = [line[0], line.slice(1)]
    if (kind === '+' || kind === '-') return { kind: kind === '+' ? 'status' : 'error', text }
    const number = /^-?\d+$/.test(text) ? Number(text) : Number.NaN
    if (kind === ':') return { kind: 'integer', value: number }
    if (number === -1) return { kind: 'null' }
    if (kind === '$' && number >= 0 && number <= BULK_BYTES_MAX) {
      return { kind: 'bulk', bytes: (await this.bytes.take(number + 2)).subarray(0, number) }
    }
    if (kind !== '*' || !(number >= 0) || depth > DEPTH_MAX) {
      throw new CliError(
        exitCodes.failed,
        `${this.name} sent a reply that is not valid RESP: ${quoteValue(line)}`,
      )
    }
    const items: Reply[] = []
    while (items.length < number) items.push(await this.reply(depth + 1))
    return { kind: 'array', items }
  }

  /** Data that has already been received remains readable. */
  hangUp(): void {
    this.#socket.destroy()
  }

  close(): void {
    this.hangUp()
    this.spool?.close()
  }

  async #logIn({ user, ...url }: ServerUrl): Promise<void> {
    const password = url.password || (process.env.KVORUM_SOURCE_PASSWORD ?? '')
    const reply = await this.ask(
      password === '' ? ['PING'] : ['AUTH', ...(user === '' ? [] : [user]), password],
    )
    if (reply.kind !== 'error' || reply.text.startsWith('NOPERM')) return
    // A server that does not know AUTH echoes its arguments.
    const text = password === '' ? reply.text : reply.text.replaceAll(password, '***')
    const isLogin = password !== '' || text.startsWith('NOAUTH')
    const remedy = isLogin ? 'set KVORUM_SOURCE_PASSWORD to the password of the source' : ''
    throw new CliError(
      isLogin ? exitCodes.forbidden : exitCodes.failed,
      `${this.name} returned an error: ${text}`,
      remedy,
    )
  }

  /** Never reports the end of the stream, because a closed connection is always an error. */
  async #next(chunks: AsyncIterator<Buffer>): Promise<IteratorResult<Buffer>> {
    const timer = setTimeout(
      () => this.#socket.destroy(new Error(`no data received for ${SILENCE_MS} ms`)),
      SILENCE_MS,
    )
    try {
      const result = await chunks.next()
      if (result.done === true) throw new Error('closed by the server')
      return result
    } catch (error) {
      if (error instanceof CliError) throw error
      throw new CliError(
        exitCodes.unreachable,
        `Lost the connection to ${this.name}: ${(error as Error).message}`,
      )
    } finally {
      clearTimeout(timer)
    }
  }
}
