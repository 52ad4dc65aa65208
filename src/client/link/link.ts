/**
 * The client library's connection to a cluster. It sends each call through the failover loop until there is an answer
 * or the timeout has passed, and reports a failure together with what is known of its outcome.
 */
import { closedError, KvorumError, networkError, refusalIn } from './error.ts'
import { Failures, type RequestKind } from './failover.ts'
import type { RawResponse } from './multiplexed-connection.ts'
import { Nodes } from './nodes.ts'
import { Scope } from './scope.ts'
import { authorizationOf, type CallOptions, type ClientSettings } from './settings.ts'
import { currentToken, renewedToken } from './token.ts'
import { type Credentials, type RawRequest, Transport } from './transport.ts'

const TIMEOUT_MS = 10_000
/** A node that has not responded for this long is probed. */
const PROBE_AFTER_MS = 500
/** Temporary errors that outlast a call, or that every retry would prolong. */
const PERSISTENT_ERRORS = ['DISK_FULL', 'TOO_MANY_ATTEMPTS']

export interface LinkRequest extends RawRequest {
  readonly kind: RequestKind
  /** Only this node can answer. */
  readonly address?: string
  /** Applies if neither the client nor the call sets a timeout. */
  readonly timeoutMs?: number
  /** The request releases something in the cluster, so it is sent even if the client is closed. */
  readonly isCleanup?: boolean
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
  readonly #transport: Transport
  /** Undefined if a token function provides it. */
  readonly #authorization: string | undefined
  readonly #closeHooks = new Set<() => Promise<void>>()
  readonly #closing = new AbortController()
  /** Aborts when the client is closed. */
  readonly closed: AbortSignal = this.#closing.signal

  constructor(settings: ClientSettings) {
    this.settings = settings
    this.#transport = new Transport(settings)
    this.nodes = new Nodes(settings.addresses, (address, scope) => this.#transport.probe(address, scope))
    this.#authorization =
      typeof settings.token === 'function' ? undefined : authorizationOf(settings, settings.token)
  }

  /** Registers a hook that may still start a request when the client closes. The result removes it. */
  beforeClosing(hook: () => Promise<void>): () => void {
    this.#closeHooks.add(hook)
    return () => this.#closeHooks.delete(hook)
  }

  async close(): Promise<void> {
    const begun = [...this.#closeHooks].map((hook) => hook())
    this.#closing.abort()
    this.#transport.close()
    await Promise.allSettled(begun)
  }

  fetch(url: string, init: RequestInit): Promise<Response> {
    return this.#transport.fetch(url, init)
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
    if (this.closed.aborted && !request.isCleanup) throw closedError()
    const timeoutMs = options.timeoutMs ?? this.settings.timeoutMs ?? request.timeoutMs ?? TIMEOUT_MS
    const scope = new Scope(options.signal)
    const cancel = scope.abortAfter(timeoutMs, () => undefined)
    const failures = new Failures()
    const slot = request.kind === 'once' ? this.#transport.takeSlot(this.nodes.failover.current) : undefined
    try {
      const response = await this.#send(request, slot?.key, scope, failures)
      if (failures.count === 0) slot?.release()
      return response as LinkResponse<T>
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

  #send(
    request: LinkRequest,
    idempotencyKey: string | undefined,
    call: Scope,
    failures: Failures,
  ): Promise<LinkResponse<unknown>> {
    // A probe can be wrong, so each switch makes the call more patient, until even a slow one completes.
    const probe = { afterMs: PROBE_AFTER_MS }
    return this.nodes.failover.send<LinkResponse<unknown>>(failures, {
      kind: request.kind,
      node: request.address,
      idempotencyKey,
      attempt: async (address, headers) => {
        if (call.aborted) return new KvorumError('ABORTED', '')
        const send = (authorization: string): Promise<RawResponse | KvorumError> =>
          this.#attempt(
            address,
            request,
            { authorization, idempotencyKey: headers['idempotency-key'] },
            call,
            probe,
          )
        const result = await (this.#authorization === undefined
          ? this.#withToken(send, call.signal)
          : send(this.#authorization))
        return result instanceof KvorumError ? result : answerOf(address, request, result)
      },
      shouldRetry: ({ retryable, code }) => retryable && !PERSISTENT_ERRORS.includes(code),
      beforeRetry: (failure, address) => {
        this.retries(failure, address)
        return this.nodes.pause(failures.count, call.signal)
      },
    })
  }

  /** A request that is refused for its token has had no effect, so it is sent once more with the next token. */
  async #withToken(
    send: (authorization: string) => Promise<RawResponse | KvorumError>,
    signal: AbortSignal,
  ): Promise<RawResponse | KvorumError> {
    try {
      const token = await currentToken(this.settings, signal)
      const result = await send(authorizationOf(this.settings, token))
      if (result instanceof KvorumError || result.status !== 401) return result
      const next = await renewedToken(this.settings, token, refusalIn('', 401, result.text), signal)
      return next === undefined ? result : await send(authorizationOf(this.settings, next))
    } catch (error) {
      if (error instanceof KvorumError) return error
      throw error
    }
  }

  async #attempt(
    address: string,
    request: LinkRequest,
    credentials: Credentials,
    call: Scope,
    probe: { afterMs: number },
  ): Promise<RawResponse | KvorumError> {
    const attempt = new Scope()
    call.whenAborted(() => attempt.abort())
    // A transaction cannot move to another node, so it waits for its own to be ready again.
    const isBound = request.address !== undefined && request.route !== undefined
    const stopProbing = isBound
      ? undefined
      : this.nodes.guard(address, probe.afterMs, () => {
          probe.afterMs *= 2
          attempt.abort(new Error('the node is not ready'))
        })
    try {
      const result = await this.#transport.send(address, request, credentials, attempt)
      if (typeof result !== 'string') return result
      const cause = attempt.reason ?? new Error('the connection was closed')
      return failureOf(address, cause, call, result === 'unsent')
    } catch (error) {
      return failureOf(address, error, call, false)
    } finally {
      stopProbing?.()
    }
  }
}

function failureOf(address: string, cause: unknown, call: Scope, isUnsent: boolean): KvorumError {
  if (call.aborted) return new KvorumError('ABORTED', '', { outcome: isUnsent ? 'none' : 'unknown' })
  return networkError(address, cause, isUnsent)
}

function answerOf(
  address: string,
  { path, parse = JSON.parse }: LinkRequest,
  { status, text, download }: RawResponse,
): LinkResponse<unknown> | KvorumError {
  if (status < 200 || status > 299) return refusalIn(address + path, status, text)
  try {
    return { json: download ?? (text === '' ? null : parse(text)), address }
  } catch {
    return new KvorumError('BAD_ANSWER', `The response from ${address} is not from a Kvorum node`, {
      outcome: 'unknown',
    })
  }
}
