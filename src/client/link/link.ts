/**
 * The client library's connection to a cluster. It sends each call through the failover loop until there is an answer
 * or the timeout has passed, and reports a failure together with what is known of its outcome.
 */
import { closedError, KvorumError, networkError, refusalOf } from './error.ts'
import { Failures, type RequestKind } from './failover.ts'
import { Nodes } from './nodes.ts'
import { Scope } from './scope.ts'
import { authorizationOf, type CallOptions, type ClientSettings } from './settings.ts'

const TIMEOUT_MS = 10_000
/** A node that has not responded for this long is probed. */
const PROBE_AFTER_MS = 500
/** Temporary errors that outlast a call, or that every retry would prolong. */
const PERSISTENT_ERRORS = ['DISK_FULL', 'TOO_MANY_ATTEMPTS']

export interface LinkRequest {
  /** Defaults to GET, or to POST if there is a body. */
  readonly method?: 'DELETE' | 'POST'
  readonly path: string
  /** JSON. */
  readonly body?: string
  readonly kind: RequestKind
  /** Only this node can answer. */
  readonly address?: string
  /** Applies if neither the client nor the call sets a timeout. */
  readonly timeoutMs?: number
  /** Replaces JSON.parse() for a successful response. */
  readonly parse?: (text: string) => unknown
}

export interface LinkResponse<T> {
  readonly json: T
  readonly address: string
}

export class Link {
  readonly settings: ClientSettings
  readonly nodes: Nodes
  readonly #closeHooks = new Set<() => Promise<void>>()
  readonly #closing = new AbortController()
  /** Aborts when the client is closed. */
  readonly closed: AbortSignal = this.#closing.signal

  constructor(settings: ClientSettings) {
    this.settings = settings
    this.nodes = new Nodes(settings.addresses, (url, init) => this.fetch(url, init))
  }

  /** Registers a hook that may still start a request when the client closes. The result removes it. */
  beforeClosing(hook: () => Promise<void>): () => void {
    this.#closeHooks.add(hook)
    return () => this.#closeHooks.delete(hook)
  }

  async close(): Promise<void> {
    const begun = [...this.#closeHooks].map((hook) => hook())
    this.#closing.abort()
    await Promise.allSettled(begun)
  }

  /** Redirects are not followed: nodes send none on these routes, and credentials must go nowhere else. */
  fetch(url: string, init: RequestInit): Promise<Response> {
    // A browser's fetch throws if it is called as a method of another object.
    const send = this.settings.fetch ?? fetch
    return send(url, { ...init, redirect: 'manual' })
  }

  retries(error: KvorumError, address: string): void {
    try {
      this.settings.onRetry?.(error, address)
    } catch {
      // An error of the callback must not hide the outcome of a write.
    }
  }

  async ask<T>(request: LinkRequest, options: CallOptions = {}): Promise<T> {
    return (await this.answer<T>(request, options)).json
  }

  async answer<T>(request: LinkRequest, options: CallOptions = {}): Promise<LinkResponse<T>> {
    if (this.closed.aborted) throw closedError()
    const timeoutMs = options.timeoutMs ?? this.settings.timeoutMs ?? request.timeoutMs ?? TIMEOUT_MS
    const scope = new Scope(options.signal)
    const cancel = scope.abortAfter(timeoutMs, () => undefined)
    const failures = new Failures()
    try {
      return (await this.#send(request, scope.signal, failures)) as LinkResponse<T>
    } catch (error) {
      if (!(error instanceof KvorumError)) throw error
    } finally {
      cancel()
      scope.close()
    }
    const { last, outcome } = failures
    if (options.signal?.aborted) {
      throw new KvorumError('ABORTED', 'The call was aborted', { outcome, cause: options.signal.reason })
    }
    const retryable = outcome === 'none' && (last?.retryable ?? true)
    if (last !== undefined)
      throw new KvorumError(last.code, last.message, { ...last, outcome, retryable, cause: last.cause })
    throw new KvorumError('TIMEOUT', `No response within ${timeoutMs} ms`, { outcome, retryable })
  }

  #send(request: LinkRequest, signal: AbortSignal, failures: Failures): Promise<LinkResponse<unknown>> {
    const contentType = request.body === undefined ? {} : { 'content-type': 'application/json' }
    return this.nodes.failover.send<LinkResponse<unknown>>(failures, {
      kind: request.kind,
      node: request.address,
      attempt: async (address, headers) => {
        if (signal.aborted) return new KvorumError('ABORTED', '')
        return authorizationOf(this.settings, signal).then(
          (credentials) =>
            this.#attempt(address, request, { ...contentType, ...headers, ...credentials }, signal),
          (error: KvorumError) => error,
        )
      },
      shouldRetry: ({ retryable, code }) => retryable && !PERSISTENT_ERRORS.includes(code),
      beforeRetry: (failure, address) => {
        this.retries(failure, address)
        return this.nodes.pause(failures.count, signal)
      },
    })
  }

  async #attempt(
    address: string,
    { method, path, body, parse }: LinkRequest,
    headers: Record<string, string>,
    signal: AbortSignal,
  ): Promise<LinkResponse<unknown> | KvorumError> {
    const scope = new Scope(signal)
    const stopProbing = this.nodes.guard(address, PROBE_AFTER_MS, () =>
      scope.abort(new Error('the node is not ready')),
    )
    try {
      const init = body === undefined ? { method: method ?? 'GET' } : { method: 'POST', body }
      const response = await this.fetch(address + path, { ...init, headers, signal: scope.signal })
      if (!response.ok) return await refusalOf(response)
      return answerOf(address, await response.text(), parse)
    } catch (error) {
      if (signal.aborted) return new KvorumError('ABORTED', '', { outcome: 'unknown' })
      return networkError(address, error)
    } finally {
      stopProbing()
      scope.close()
    }
  }
}

function answerOf(
  address: string,
  text: string,
  parse: LinkRequest['parse'] = JSON.parse,
): LinkResponse<unknown> | KvorumError {
  try {
    return { json: text === '' ? null : parse(text), address }
  } catch {
    return new KvorumError('BAD_ANSWER', `The response from ${address} is not from a Kvorum node`, {
      outcome: 'unknown',
    })
  }
}
