/** The table of the HTTP routes that a multiplexed connection serves. Route plugins add theirs as they register. */
import type { FastifyContextConfig } from 'fastify'
import type { ApiCall } from '../http/call.ts'
import type { CallReply } from '../http/exchange.ts'
import type { RequestRejection } from '../security/auth-failures.ts'

export interface MultiplexedRoute {
  /** As in fastify. The only parameter that it may have is a numeric ':id'. */
  readonly url: string
  readonly method: string
  readonly config: FastifyContextConfig
  handle(call: ApiCall): Promise<void>
  /** Answers what handle() throws. */
  fail(call: ApiCall, error: Error): void
  /** Answers a rejection from before the route. */
  refuse(reply: CallReply, refusal: RequestRejection): void
}

/** Also matches a literal ':id', which the route then rejects. */
const ID = /(?<=\/)(?:\d+|:id)/
const NO_PARAMS = {}

export class MultiplexedRoutes {
  readonly #routes = new Map<string, MultiplexedRoute[]>()

  add(route: MultiplexedRoute): void {
    this.#routes.set(route.url, [...(this.#routes.get(route.url) ?? []), route])
  }

  /** Returns null if the route is unknown, or available only over HTTP. */
  find(method: string, url: string): { readonly route: MultiplexedRoute; readonly params: object } | null {
    const mark = url.indexOf('?')
    const path = mark < 0 ? url : url.slice(0, mark)
    const id = ID.exec(path)?.[0]
    const routes = this.#routes.get(id === undefined ? path : path.replace(ID, ':id'))
    const route = routes?.find((one) => one.method === method)
    return route === undefined ? null : { route, params: id === undefined ? NO_PARAMS : { id } }
  }
}
