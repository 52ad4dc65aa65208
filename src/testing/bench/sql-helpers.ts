/** Helpers for the SQL benchmarks: HTTP requests and result lines. */

import { httpRequest } from '../clients/http-client.ts'
import { machineInfo } from '../processes/statistics.ts'
import { encodeJsonPost } from './http-load.ts'
import type { Print } from './markdown-table.ts'

export interface SqlRow {
  readonly target: string
  readonly operation: string
  readonly connections: number
  readonly perSecond: number
  /** The median for Kvorum, the mean for PostgreSQL. */
  readonly ms: number
  /** The server's CPU time, in microseconds. */
  readonly serverCpuUs: number
  readonly load1: number
}

/** Returns a function that runs statements on the node at this HTTP port and throws on an error. */
export function runner(port: number): (text: string) => Promise<void> {
  return async (text) => {
    const { status, text: responseText } = await httpRequest(port, '/v1/api/sql', {
      method: 'POST',
      body: { sql: text },
    })
    if (status !== 200) throw new Error(`${text.slice(0, 80)}: ${responseText}`)
  }
}

/** The bytes of a request with one statement in the namespace `bench`. */
export function statement(sql: string, params: readonly unknown[]): Buffer {
  return encodeJsonPost('/v1/api/sql', { sql, params, namespace_id: 'bench' })
}

export function report(stats: Omit<SqlRow, 'load1'>, print: Print): SqlRow {
  const row = { ...stats, load1: machineInfo().load1 }
  const name = `${row.target} ${row.operation} c=${row.connections}`.padEnd(28)
  print(
    `${name} ${String(row.perSecond).padStart(8)}/s  ${row.ms} ms, ${row.serverCpuUs} us (load ${row.load1})`,
  )
  return row
}
