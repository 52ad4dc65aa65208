/**
 * What a route of the native API is: one row, which registers it, says which parameters it knows, and describes it in
 * /openapi.json. Nothing else lists the routes.
 */
import type { ErrorCode } from '../../../protocol/errors.ts'
import type { Call } from '../call.ts'
import type { Native } from './native.ts'

/** A JSON Schema (2020-12), as OpenAPI 3.1 has it. */
export type Schema = { readonly [keyword: string]: unknown }

export interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query' | 'header'
  readonly description: string
  readonly schema: Schema
}

/** A body or a reply: schemas by media type. `example` is also run by the tests. */
export interface Content {
  readonly description: string
  readonly media: Readonly<Record<string, Schema>>
  readonly example?: unknown
}

export function json(description: string, schema: Schema, example?: unknown): Content {
  return { description, media: { 'application/json': schema }, ...(example === undefined ? {} : { example }) }
}

export type Method = 'GET' | 'PUT' | 'PATCH' | 'POST' | 'DELETE'

/** What documentation tells of a route, of this API or of another. */
export interface RouteText {
  readonly method: Method
  /** '{name}' stands for a parameter; '{key}' at the end for everything that is left. */
  readonly path: string
  /** Unique; generators of clients make function names of it. */
  readonly id: string
  readonly summary: string
  readonly description: string
  readonly tag: string
  readonly parameters: readonly Parameter[]
  readonly body: Content | null
  /** By status. */
  readonly replies: Readonly<Record<number, Content>>
}

export interface ApiRoute extends RouteText {
  readonly tag: 'keys' | 'transactions' | 'leases' | 'watch' | 'cluster' | 'commands' | 'about'
  /** What it may refuse with, besides what every route may. */
  readonly problems: readonly ErrorCode[]
  /** How many bytes its body may have; 0: it takes none. */
  readonly bodyBytes: number
  /** As the configuration of a route has it (http/server.ts); left out: 'own'. */
  readonly right?: string
  readonly handle: (call: Call, native: Native) => Promise<void>
}

/** The parameters of a row that stand in the query. */
export function queryNames(route: ApiRoute): ReadonlySet<string> {
  return new Set(route.parameters.filter((row) => row.in === 'query').map((row) => row.name))
}
