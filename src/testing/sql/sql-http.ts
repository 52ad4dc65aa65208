/** Keep-alive client for POST /v1/api/sql: sends statements to a node and parses KalamDB's response envelope. */

import { Agent } from 'node:http'
import { httpRequest } from '../clients/http-client.ts'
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
    const body = { sql, namespace_id: namespace }
    const options = { method: 'POST', body, agent: this.#agent, limitMs: 0 }
    const { results, error } = (await httpRequest(this.#port, '/v1/api/sql', options)).json<Envelope>()
    if (error !== undefined && error !== null) return { kind: 'error', message: error.message }
    const last = results.at(-1)
    const types = last?.schema?.map((column) => column.data_type) ?? []
    return { kind: 'done', types, rows: last?.rows ?? [] }
  }
}
