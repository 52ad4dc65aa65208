/** Test client for the line-based protocols: sends bytes verbatim and returns the node's replies as text. */
import { connect, type Socket } from 'node:net'
import { until } from '../processes/wait.ts'

export class LinesClient {
  readonly #socket: Socket
  #received = ''
  #taken = 0
  #hasEnded = false

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.setNoDelay(true)
    socket.setEncoding('utf8')
    socket.on('data', (text: string) => {
      this.#received += text
    })
    socket.on('error', () => {
      this.#hasEnded = true
    })
    socket.on('end', () => {
      this.#hasEnded = true
    })
  }

  static connect(port: number): Promise<LinesClient> {
    return new Promise((resolve, reject) => {
      const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
      socket.once('error', reject)
      socket.once('connect', () => resolve(new LinesClient(socket)))
    })
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  send(bytes: string | Buffer): void {
    this.#socket.write(bytes)
  }

  /** Stops reading, so the node's replies back up. */
  pause(): void {
    this.#socket.pause()
  }

  /** Sends FIN, as nc does at the end of its input. */
  end(): void {
    this.#socket.end()
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Waits for the next reply line. Rejects if the connection ends first. */
  async line(): Promise<string> {
    const lineEnd = (): number => this.#received.indexOf('\n', this.#taken)
    await until('a reply line', (saw) => {
      saw(this.#received.slice(this.#taken))
      return lineEnd() >= 0 || this.#hasEnded
    })
    const end = lineEnd()
    if (end < 0) throw new Error(`The connection ended behind '${this.#received.slice(this.#taken)}'`)
    const line = this.#received.slice(this.#taken, end)
    this.#taken = end + 1
    return line
  }

  /** Sends one line and returns the reply line. */
  ask(line: string): Promise<string> {
    this.send(`${line}\n`)
    return this.line()
  }

  /** Waits for the node to close its end, then returns all unread text. */
  async rest(): Promise<string> {
    await until('the end of the connection', () => this.#hasEnded)
    return this.#received.slice(this.#taken)
  }
}

/** What `printf '…' | nc host port` prints. */
export async function exchangeLines(port: number, bytes: string | Buffer): Promise<string> {
  const client = await LinesClient.connect(port)
  client.send(bytes)
  client.end()
  const answer = await client.rest()
  client.close()
  return answer
}

/** Sends one line on a new connection and returns the reply line. */
export async function askLine(port: number, line: string): Promise<string> {
  const client = await LinesClient.connect(port)
  return client.ask(line).finally(() => client.close())
}
