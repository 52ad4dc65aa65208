/**
 * Route definitions of the native API. One row registers a route, declares its parameters and describes it in
 * /openapi.json. There is no other list of routes.
 */
import type { ErrorCode } from '../../../protocol/errors.ts'
import type { ApiCall, HttpCall } from '../call.ts'
import type { NativeApiState } from './native.ts'

/** A JSON Schema (2020-12), as OpenAPI 3.1 has it. */
export type JsonSchema = { readonly [keyword: string]: unknown }

export interface ApiParameter {
  readonly name: string
  readonly in: 'path' | 'query' | 'header'
  readonly description: string
  readonly schema: JsonSchema
}

/** A body or a reply: schemas by media type. `example` is also run by the tests. */
export interface ApiContent {
  readonly description: string
  readonly media: Readonly<Record<string, JsonSchema>>
  readonly example?: unknown
}

export function json(description: string, schema: JsonSchema, example?: unknown): ApiContent {
  return { description, media: { 'application/json': schema }, ...(example === undefined ? {} : { example }) }
}

export type HttpMethod = 'GET' | 'PUT' | 'PATCH' | 'POST' | 'DELETE'

/** The documentation of a route of any API. */
export interface RouteDoc {
  readonly method: HttpMethod
  /** '{name}' is a parameter. A final '{key}' matches the rest of the path. */
  readonly path: string
  /** A unique id, from which client generators derive function names. */
  readonly id: string
  readonly summary: string
  readonly description: string
  readonly tag: string
  readonly parameters: readonly ApiParameter[]
  readonly body: ApiContent | null
  /** By status. */
  readonly replies: Readonly<Record<number, ApiContent>>
}

export type RouteHandler<Call> = (call: Call, native: NativeApiState) => Promise<void>

/** A multiplexed route takes and returns only JSON, needs no response headers, and is not an endless stream. */
export type ApiRoute = RouteRow &
  (
    | { readonly isMultiplexed?: false; readonly handle: RouteHandler<HttpCall> }
    | { readonly isMultiplexed: true; readonly handle: RouteHandler<ApiCall> }
  )

interface RouteRow extends RouteDoc {
  readonly tag: 'keys' | 'transactions' | 'leases' | 'watch' | 'cluster' | 'commands' | 'about'
  /** Its error codes, in addition to those of every route. */
  readonly problems: readonly ErrorCode[]
  /** The body size limit, or 0 if it takes no body. */
  readonly bodyBytes: number
  /** The required privilege, as in the route config of http/server.ts. The default is 'own'. */
  readonly privilege?: string
}

/** The names of a route's query parameters. */
export function queryNames(route: ApiRoute): ReadonlySet<string> {
  return new Set(route.parameters.filter((row) => row.in === 'query').map((row) => row.name))
}
