/** One attempt of a call at one node: over the multiplexed connection if possible, and otherwise over HTTP. */
import { CALL_WINDOW, MESSAGE_CHARACTERS } from '../../protocol/multiplex.ts'
import { Connections } from './connections.ts'
import type { CallResult, MultiplexedConnection, RawResponse } from './multiplexed-connection.ts'
import { openNodeSocket } from './node-socket.ts'
import { limited } from './request-limit.ts'
import type { Scope } from './scope.ts'
import type { ClientSettings } from './settings.ts'
import type { SlotLease } from './slots.ts'
import { type OpenWire, openBrowserWire } from './wire.ts'

/** See request-limit.ts. */
const BROWSER_REQUESTS = 5
const READY_PATH = '/readyz'

export interface RawRequest {
  /** Defaults to GET, or to POST if there is a body. */
  readonly method?: 'DELETE' | 'POST'
  readonly path: string
  /** JSON without line breaks, or a form with files. */
  readonly body?: string | (() => string) | FormData
  /** The result is the response itself, with its body unread. */
  readonly isDownload?: boolean
  /** The same request as a short call, whose response has another shape. Returns undefined if there is none. */
  readonly short?: ((idempotencyKey: string) => string | undefined) | undefined
  /** It must not wait for other calls. */
  readonly isUrgent?: boolean
  /** Chooses the connection, in place of `usual`. Undefined means HTTP. */
  readonly route?: (usual: () => MultiplexedConnection | undefined) => MultiplexedConnection | undefined
}

interface HttpAttempt {
  readonly method: string
  readonly path: string
  readonly body: string | FormData
  readonly isDownload: boolean
}

export interface Credentials {
  /** The Authorization header, or ''. */
  readonly authorization: string
  readonly idempotencyKey?: string | undefined
}

function hasNodeModules(): boolean {
  return globalThis.process?.getBuiltinModule !== undefined
}

/** A page or one of its workers. */
function isBrowser(): boolean {
  return 'XMLHttpRequest' in globalThis && !hasNodeModules()
}

/** Returns undefined if calls must use HTTP. Outside browsers, a standard WebSocket would keep the process alive. */
function wireOpener({ fetch, webSocket = true }: ClientSettings): OpenWire | undefined {
  // Edge runtimes, which have one of these globals, do not let requests share a connection.
  if (fetch || 'WebSocketPair' in globalThis || 'EdgeRuntime' in globalThis) return undefined
  if (hasNodeModules()) return openNodeSocket
  return webSocket && isBrowser() ? openBrowserWire : undefined
}

export class Transport {
  readonly #settings: ClientSettings
  readonly #connections: Connections
  readonly #requestLimit: number

  constructor(settings: ClientSettings) {
    this.#settings = settings
    this.#connections = new Connections(wireOpener(settings))
    this.#requestLimit = isBrowser() && settings.addresses.length > 1 ? BROWSER_REQUESTS : CALL_WINDOW
  }

  close(): void {
    this.#connections.close()
  }

  /** Returns undefined unless a connection to the node has been open. */
  takeSlot(address: string): SlotLease | undefined {
    return this.#connections.at(address)?.slots?.take()
  }

  /** Redirects are not followed: nodes send none on these routes, and credentials must go nowhere else. */
  fetch(url: string, init: RequestInit): Promise<Response> {
    // A browser's fetch throws if it is called as a method of another object.
    const send = this.#settings.fetch ?? fetch
    return send(url, { ...init, redirect: 'manual' })
  }

  /** Rejects with the error of a failed fetch. */
  send(address: string, request: RawRequest, credentials: Credentials, scope: Scope): Promise<CallResult> {
    const short = request.short?.(credentials.idempotencyKey ?? '-')
    const inFull = (): Promise<CallResult> => this.#sendInFull(address, request, credentials, scope)
    return this.#call(address, short, request, credentials, scope, inFull)
  }

  #sendInFull(
    address: string,
    request: RawRequest,
    credentials: Credentials,
    scope: Scope,
  ): Promise<CallResult> {
    const { path, isDownload = false, body: given = '', method = given === '' ? 'GET' : 'POST' } = request
    const body = typeof given === 'function' ? given() : given
    // Files travel only over HTTP.
    const isText = typeof body === 'string' && !isDownload
    const text = isText ? `${method} ${path} ${credentials.idempotencyKey ?? '-'} ${body}` : undefined
    const overHttp = (): Promise<RawResponse> =>
      this.#overHttp(address, { method, path, body, isDownload }, credentials, scope)
    return this.#call(address, text, request, credentials, scope, () =>
      path === READY_PATH ? overHttp() : limited(address, this.#requestLimit, scope, overHttp),
    )
  }

  #call(
    address: string,
    text: string | undefined,
    { isUrgent = false, route }: RawRequest,
    { authorization }: Credentials,
    scope: Scope,
    otherwise: () => Promise<CallResult>,
  ): Promise<CallResult> {
    const fits =
      text && authorization.length + text.length <= MESSAGE_CHARACTERS && !authorization.includes('\n')
    const connection =
      fits && (route ? route(() => this.#connections.at(address)) : this.#connections.at(address))
    return connection ? connection.call({ authorization, text, isUrgent, otherwise }, scope) : otherwise()
  }

  /** Whether the node is ready. A probe may wait behind large responses, so a node that sends those counts as ready. */
  async probe(address: string, scope: Scope): Promise<boolean> {
    const sinceMs = Date.now()
    const connection = this.#connections.at(address)
    const wasOpen = connection?.isOpen
    const request = { path: READY_PATH, isUrgent: true }
    const result = await this.send(address, request, { authorization: '' }, scope).catch(
      () => 'lost' as const,
    )
    if (typeof result !== 'string') return result.status === 200
    return scope.aborted && wasOpen === true && (connection?.heardMs ?? 0) > sinceMs
  }

  async #overHttp(
    address: string,
    { method, path, body, isDownload }: HttpAttempt,
    { authorization, idempotencyKey }: Credentials,
    { signal }: Scope,
  ): Promise<RawResponse> {
    const headers = {
      ...(body && typeof body === 'string' && { 'content-type': 'application/json' }),
      ...(idempotencyKey && { 'idempotency-key': idempotencyKey }),
      ...(authorization && { authorization }),
    }
    try {
      const response = await this.fetch(address + path, { method, headers, signal, ...(body && { body }) })
      if (isDownload && response.ok) return { status: response.status, text: '', download: response }
      // The status of an error is informative even without its body.
      const text = response.ok ? response.text() : response.text().catch(() => '')
      return { status: response.status, text: await text }
    } catch (error) {
      if (!signal.aborted) this.#connections.unreachable(address)
      throw error
    }
  }
}
