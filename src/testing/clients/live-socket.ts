/** Test client for /v1/ws: undici's WebSocket, with a record of every message received. */
import { type CloseEvent, type MessageEvent, WebSocket } from 'undici'
import { eventually } from '../frontends/frontend-fixture.ts'

export interface LiveSocketMessage {
  readonly type: string
  readonly [member: string]: unknown
}

export class LiveSocket {
  /** The raw messages, in order of arrival. */
  readonly texts: string[] = []
  /** Code and reason, once it is closed. */
  closed: string | null = null
  readonly #socket: WebSocket
  #taken = 0

  private constructor(socket: WebSocket) {
    this.#socket = socket
    socket.addEventListener('message', ({ data }: MessageEvent) => this.texts.push(data as string))
    socket.addEventListener('close', ({ code, reason }: CloseEvent) => {
      this.closed = `${code} ${reason}`
    })
    socket.addEventListener('error', () => {})
  }

  /** Resolves once it is open or refused. */
  static async open(
    port: number,
    headers: Record<string, string> = {},
    protocols: string | string[] = [],
  ): Promise<LiveSocket> {
    const client = new LiveSocket(new WebSocket(`ws://127.0.0.1:${port}/v1/ws`, { headers, protocols }))
    await eventually(() => client.#socket.readyState !== WebSocket.CONNECTING)
    return client
  }

  /** Opens a socket and logs in. */
  static async in(port: number, password = ''): Promise<LiveSocket> {
    const client = await LiveSocket.open(port)
    client.send({ type: 'authenticate', method: 'basic', username: 'root', password })
    await client.next()
    return client
  }

  get isOpen(): boolean {
    return this.#socket.readyState === WebSocket.OPEN
  }

  send(message: object | string | Buffer): void {
    this.#socket.send(
      typeof message === 'string' || Buffer.isBuffer(message) ? message : JSON.stringify(message),
    )
  }

  subscribe(id: string, sql: string, options?: object): void {
    this.send({ type: 'subscribe', subscription: { id, sql, options } })
  }

  /** Waits for the next unread message. */
  async next(): Promise<string> {
    await eventually(() => this.texts.length > this.#taken || this.closed !== null)
    const text = this.texts[this.#taken]
    if (text === undefined) throw new Error(`It is closed: ${this.closed}`)
    this.#taken++
    return text
  }

  async nextMessage(): Promise<LiveSocketMessage> {
    return JSON.parse(await this.next())
  }

  /** Waits for the socket to close and returns the code and reason. */
  async end(): Promise<string> {
    await eventually(() => this.closed !== null)
    return this.closed as string
  }

  close(): void {
    this.#socket.close()
  }
}
