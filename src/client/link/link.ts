/**
 * Requests to a cluster: each is repeated, at whichever node answers, until it has an answer or its time is over. A
 * write carries one idempotency key through all its repeats, so it takes effect once (R13); what cannot have one is
 * sent again only when it surely did nothing.
 */
import { randomId } from './bytes.ts'
import { brokenLink, closedError, KvorumError, type Outcome, refusalOf } from './error.ts'
import { Nodes } from './nodes.ts'
import { Scope } from './scope.ts'
import { authorizationOf, type CallOptions, type Settings } from './settings.ts'

const TIMEOUT_MS = 10_000
/** A node that has not answered for so long is probed. */
const GUARD_MS = 500
/** Refusals that pass, but not within the time of a call, or not while somebody goes on asking. */
const LASTING = ['DISK_FULL', 'TOO_MANY_ATTEMPTS']

const WEIGHTS: readonly Outcome[] = ['none', 'partial', 'unknown', 'applied']

export interface Request {
  /** Unless given GET, or POST with a body. */
  readonly method?: 'DELETE' | 'POST'
  readonly path: string
  /** JSON. */
  readonly body?: string
  /** `read` changes nothing; `once` gets an idempotency key; `harmless` may be done twice; `risky` may not. */
  readonly kind: 'read' | 'once' | 'harmless' | 'risky'
  /** Only this node can answer. */
  readonly address?: string
  /** Unless client or call say it. */
  readonly timeoutMs?: number
}

export interface Answer<T> {
  readonly json: T
  readonly address: string
}

export class Link {
  readonly settings: Settings
  readonly nodes: Nodes
  readonly #lastWishes = new Set<() => Promise<void>>()
  readonly #closing = new AbortController()
  /** The client was closed. */
  readonly closed: AbortSignal = this.#closing.signal

  constructor(settings: Settings) {
    this.settings = settings
    this.nodes = new Nodes(settings.addresses, (url, init) => this.fetch(url, init))
  }

  /** `last` may still begin a request; the result takes it back. */
  beforeClosing(last: () => Promise<void>): () => void {
    this.#lastWishes.add(last)
    return () => this.#lastWishes.delete(last)
  }

  async close(): Promise<void> {
    const begun = [...this.#lastWishes].map((last) => last())
    this.#closing.abort()
    await Promise.allSettled(begun)
  }

  /** Nodes redirect nothing that is asked here, and a password goes nowhere else. */
  fetch(url: string, init: RequestInit): Promise<Response> {
    // Called as a method of another object a browser's fetch throws.
    const send = this.settings.fetch ?? fetch
    return send(url, { ...init, redirect: 'manual' })
  }

  retries(error: KvorumError, address: string): void {
    try {
      this.settings.onRetry?.(error, address)
    } catch {
      // It must not take the place of what is known of a write.
    }
  }

  async ask<T>(request: Request, options: CallOptions = {}): Promise<T> {
    return (await this.answer<T>(request, options)).json
  }

  async answer<T>(request: Request, options: CallOptions = {}): Promise<Answer<T>> {
    if (this.closed.aborted) throw closedError()
    const timeoutMs = options.timeoutMs ?? this.settings.timeoutMs ?? request.timeoutMs ?? TIMEOUT_MS
    const scope = new Scope(options.signal)
    const cancel = scope.abortAfter(timeoutMs, () => undefined)
    const failures = new Failures()
    try {
      const answer = await this.#repeat<T>(request, scope.signal, failures)
      if (answer !== null) return answer
    } finally {
      cancel()
      scope.close()
    }
    const outcome = request.kind === 'read' ? 'none' : failures.outcome
    const { last } = failures
    if (options.signal?.aborted) {
      throw new KvorumError('ABORTED', 'The call was aborted', { outcome, cause: options.signal.reason })
    }
    const retryable = outcome === 'none' && (last?.retryable ?? true)
    if (last !== undefined)
      throw new KvorumError(last.code, last.message, { ...last, outcome, retryable, cause: last.cause })
    throw new KvorumError('TIMEOUT', `No answer within ${timeoutMs} ms`, { outcome, retryable })
  }

  /** Null: it has failed for good, or the signal has ended it. */
  async #repeat<T>(request: Request, signal: AbortSignal, failures: Failures): Promise<Answer<T> | null> {
    const headers: Record<string, string> = {}
    if (request.body !== undefined) headers['content-type'] = 'application/json'
    if (request.kind === 'once') headers['idempotency-key'] = randomId()
    for (let tries = 1; !signal.aborted; tries++) {
      const address = request.address ?? this.nodes.current
      const result = await authorizationOf(this.settings, signal).then(
        (who) => this.#attempt(address, request, { ...headers, ...who }, signal),
        (error: KvorumError) => error,
      )
      if (!(result instanceof KvorumError)) return { json: result.json as T, address }
      failures.add(result)
      if (!result.retryable || LASTING.includes(result.code)) break
      this.nodes.pass(address)
      if (request.address !== undefined || (request.kind === 'risky' && result.outcome !== 'none')) break
      this.retries(result, address)
      await this.nodes.pause(tries, signal)
    }
    return null
  }

  async #attempt(
    address: string,
    { method, path, body }: Request,
    headers: Record<string, string>,
    signal: AbortSignal,
  ): Promise<{ readonly json: unknown } | KvorumError> {
    const scope = new Scope(signal)
    const letGo = this.nodes.guard(address, GUARD_MS, () => scope.abort(new Error('it is not ready')))
    try {
      const init = body === undefined ? { method: method ?? 'GET' } : { method: 'POST', body }
      const response = await this.fetch(address + path, { ...init, headers, signal: scope.signal })
      if (!response.ok) return await refusalOf(response)
      return answerOf(address, await response.text())
    } catch (error) {
      if (signal.aborted) return new KvorumError('ABORTED', '', { outcome: 'unknown' })
      return brokenLink(address, error)
    } finally {
      letGo()
      scope.close()
    }
  }
}

function answerOf(address: string, text: string): { readonly json: unknown } | KvorumError {
  try {
    return { json: text === '' ? null : JSON.parse(text) }
  } catch {
    return new KvorumError('BAD_ANSWER', `${address} answers, but not as a node of Kvorum does`, {
      outcome: 'unknown',
    })
  }
}

/** Of the tries of one call. */
class Failures {
  /** The last that a node or the network was the reason for. */
  last: KvorumError | undefined
  /** One try that may have been applied leaves the whole call unknown, whatever later ones were told. */
  outcome: Outcome = 'none'

  add(failure: KvorumError): void {
    if (failure.code !== 'ABORTED') this.last = failure
    if (WEIGHTS.indexOf(failure.outcome) > WEIGHTS.indexOf(this.outcome)) this.outcome = failure.outcome
  }
}
