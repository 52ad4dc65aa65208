/**
 * Reader for an endless stream of JSON lines from a GET. Like a proper client, it resumes on the next node when the
 * connection or the node is lost.
 */
import assert from 'node:assert/strict'
import { type ClientRequest, get, type IncomingMessage } from 'node:http'
import { pause } from './wait.ts'

/** A node, or a proxy in front of several. */
export interface HttpEndpoint {
  readonly options: { readonly host: string; readonly httpPort: number }
}

export interface LineStreamOptions {
  readonly nodes: readonly HttpEndpoint[]
  /** The index of the node to start with. */
  readonly at: number
  /** Builds the request for each new connection. */
  readonly request: () => { readonly path: string; readonly headers?: Readonly<Record<string, string>> }
  /** Handles a line, and throws if it is invalid. */
  readonly line: (line: never) => void
}

const RETRY_MS = 20

export class LineStream {
  /** How often it resumed on another node. */
  resumed = 0
  /** The invalid line or refused login that has ended the stream, if any. */
  failure: Error | null = null
  readonly #options: LineStreamOptions
  #at: number
  #request: ClientRequest | null = null
  #isClosed = false
  #rest = ''

  constructor(options: LineStreamOptions) {
    this.#options = options
    this.#at = options.at
    void this.#run()
  }

  /** The node that it reads from, or tries to. */
  get node(): HttpEndpoint {
    const { nodes } = this.#options
    return nodes[this.#at % nodes.length] as HttpEndpoint
  }

  close(): void {
    this.#isClosed = true
    this.#request?.destroy()
  }

  /** Throws the error of an invalid line, if there was one. */
  check(): void {
    if (this.failure !== null) throw this.failure
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      try {
        await this.#readOne(this.node)
      } catch (error) {
        if (error instanceof assert.AssertionError) {
          this.failure = error
          return
        }
      }
      this.#at++
      this.resumed++
      await pause(RETRY_MS)
    }
  }

  /** Reads from one node until its connection ends. */
  #readOne({ options: { host, httpPort: port } }: HttpEndpoint): Promise<void> {
    this.#rest = ''
    return new Promise((resolve, reject) => {
      const request = get({ host, port, agent: false, ...this.#options.request() })
      this.#request = request
      request.on('error', reject)
      request.on('response', (response: IncomingMessage) => {
        if (response.statusCode !== 200) {
          response.resume()
          const message = `status ${response.statusCode}`
          // No other node would accept a refused login either.
          return reject(
            response.statusCode === 401 ? new assert.AssertionError({ message }) : new Error(message),
          )
        }
        response.setEncoding('utf8')
        response.on('data', (text: string) => {
          try {
            this.#take(text)
          } catch (error) {
            request.destroy(error as Error)
            reject(error)
          }
        })
        response.on('close', resolve)
      })
    })
  }

  #take(text: string): void {
    const lines = (this.#rest + text).split('\n')
    this.#rest = lines.pop() ?? ''
    for (const line of lines) if (line !== '') this.#options.line(JSON.parse(line) as never)
  }
}
