/** Connection pool for a cluster's HTTP ports: the client's failover over keep-alive connections. */
import { Agent } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { KvorumError } from '../client/link/error.ts'
import { Failover } from '../client/link/failover.ts'
import { type ExchangeOptions, HttpExchange } from './http-exchange.ts'
import type { SqlServer } from './sql/servers.ts'

/** Statuses of temporary failures: the request was refused for now, or (502, 504) its outcome is unknown. */
export const RETRYABLE_STATUSES: ReadonlySet<number> = new Set([408, 429, 502, 503, 504, 507])

export class ServerPool {
  readonly failover: Failover<SqlServer>
  readonly #plain = new Agent({ keepAlive: true })
  readonly #secure = new SecureAgent({ keepAlive: true })

  constructor(servers: readonly SqlServer[]) {
    this.failover = new Failover(servers)
  }

  /** Starts one attempt: a POST of JSON if there is a body, else a GET. */
  start({ url, tls, authorization }: SqlServer, path: string, options: ExchangeOptions): HttpExchange {
    const hasBody = options.body !== undefined
    return new HttpExchange(new URL(path, url), {
      ...options,
      ...(url.protocol === 'https:' ? { ...tls, agent: this.#secure } : { agent: this.#plain }),
      method: hasBody ? 'POST' : 'GET',
      headers: {
        ...(hasBody && { 'content-type': 'application/json', 'x-kvorum-non-finite': 'strings' }),
        ...(authorization !== '' && { authorization }),
        ...options.headers,
      },
    })
  }

  /** Also ends the requests in flight. */
  close(): void {
    this.#plain.destroy()
    this.#secure.destroy()
  }
}

/** A failed attempt that is worth repeating at the next server. */
export function retryableFailure({ url }: SqlServer, reason: string, mayBeApplied: boolean): KvorumError {
  const outcome = mayBeApplied ? 'unknown' : 'none'
  return new KvorumError('UNREACHABLE', `${url.host}: ${reason}`, { outcome, retryable: true })
}
