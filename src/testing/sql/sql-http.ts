/** Keep-alive client for POST /v1/api/sql: sends statements to a node and parses KalamDB's response envelope. */

import { Agent, request } from 'node:http'
import type { RecordAnswer } from './run-records.ts'

interface Envelope {
  readonly results: readonly {
    readonly schema?: readonly { readonly data_type: unknown }[]
    readonly rows?: readonly (readonly unknown[])[]
  }[]
  readonly error?: { readonly message: string } | null
}

export class SqlHttp {
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 16 })
  readonly #port: number

  constructor(port: number) {
    this.#port = port
  }

  close(): void {
    this.#agent.destroy()
  }

  async ask(sql: string, namespace: string): Promise<RecordAnswer> {
    const body = JSON.stringify({ sql, namespace_id: namespace })
    const { results, error } = JSON.parse(await this.#post(body)) as Envelope
    if (error !== undefined && error !== null) return { kind: 'error', message: error.message }
    const last = results.at(-1)
    const types = last?.schema?.map((column) => column.data_type) ?? []
    return { kind: 'done', types, rows: last?.rows ?? [] }
  }

  #post(body: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const options = {
        agent: this.#agent,
        host: '127.0.0.1',
        port: this.#port,
        path: '/v1/api/sql',
        method: 'POST',
        headers: { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) },
      }
      const call = request(options, (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('end', () => resolve(Buffer.concat(chunks).toString()))
        response.on('error', reject)
      })
      call.on('error', reject)
      call.end(body)
    })
  }
}
