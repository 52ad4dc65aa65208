/** Generates the OpenAPI 3.1 document of the native API from the route table and the error table. */

import { type ErrorCode, errors } from '../../../protocol/errors.ts'
import { topicOperations } from '../../compat/kalam/topics-description.ts'
import { PROBLEM_TYPE } from '../problem.ts'
import { sqlOperations, sqlSchemas } from '../sql/description.ts'
import type { ApiContent, ApiParameter, ApiRoute, JsonSchema, RouteDoc } from './api.ts'
import { minRevision } from './parameters.ts'
import { schemas } from './schemas.ts'

/** The errors of every route. */
const EVERY: readonly ErrorCode[] = [
  'BAD_REQUEST',
  'PROTOCOL',
  'UNAUTHENTICATED',
  'WRONG_PASSWORD',
  'DENIED',
  'REQUEST_TIMEOUT',
  'TOO_LARGE',
  'UNSUPPORTED_TYPE',
  'UNKNOWN_HOST',
  'OVERLOADED',
  'TOO_MANY_ATTEMPTS',
  'HEADERS_TOO_LARGE',
  'INTERNAL',
]
/** The errors of every route that executes a command in the cluster. */
const EXECUTED: readonly ErrorCode[] = ['NO_LEADER', 'NO_QUORUM', 'NOT_READY', 'SHUTTING_DOWN', 'UPGRADING']
const READ: readonly ErrorCode[] = [...EXECUTED, 'BEHIND']
const CHANGED: readonly ErrorCode[] = [...EXECUTED, 'CROSS_SITE', 'UNKNOWN_OUTCOME']

/** Builds the document. It includes the routes of SQL and topics, which have their own error formats. */
export function openApiOf(routes: readonly ApiRoute[], version: string): Record<string, unknown> {
  const others = [...sqlOperations, ...topicOperations]
  return {
    openapi: '3.1.0',
    info: {
      title: 'Kvorum',
      version,
      description: 'A replicated, durable database. You can send any request to any node.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: '/', description: 'This node.' }],
    security: [{}, { bearer: [] }, { basic: [] }],
    tags: [...new Set([...routes, ...others].map((route) => route.tag))].map((name) => ({ name })),
    paths: { ...pathsOf(routes, (route) => problems(codesOf(route))), ...pathsOf(others) },
    components: { schemas: { ...schemas, ...sqlSchemas }, securitySchemes },
  }
}

export const securitySchemes = {
  bearer: {
    type: 'http',
    scheme: 'bearer',
    description: 'The password, or a token from /v1/api/auth/login.',
  },
  basic: { type: 'http', scheme: 'basic', description: "The user name 'default' and the password." },
} as const

/** Builds the `paths` object. `further` adds responses to those in a route's row. */
export function pathsOf<R extends RouteDoc>(
  routes: readonly R[],
  further: (route: R) => Record<string, unknown> = () => ({}),
): Record<string, unknown> {
  const paths: Record<string, Record<string, unknown>> = {}
  for (const route of routes) {
    const item = paths[route.path] ?? {}
    paths[route.path] = item
    item[route.method.toLowerCase()] = operation(route, further(route))
  }
  return paths
}

function operation(route: RouteDoc, further: Record<string, unknown>): Record<string, unknown> {
  const { id, method, summary, description, tag, parameters, body } = route
  return {
    operationId: id,
    summary,
    ...(description === '' ? {} : { description }),
    tags: [tag],
    ...(parameters.length === 0 ? {} : { parameters: parameters.map(parameter) }),
    ...(body === null ? {} : { requestBody: { required: method === 'POST', ...content(body) } }),
    responses: { ...replies(route), ...further },
  }
}

/** Routes that this node answers alone have no cluster errors. */
function codesOf({ method, parameters, problems }: ApiRoute): readonly ErrorCode[] {
  const isRead = parameters.includes(minRevision)
  return [...EVERY, ...(isRead ? READ : []), ...(method === 'GET' ? [] : CHANGED), ...problems]
}

function parameter(row: ApiParameter): Record<string, unknown> {
  return { ...row, required: row.in === 'path' }
}

function content({ description, media, example }: ApiContent): Record<string, unknown> {
  const types = Object.entries(media).map(([type, schema]) => [
    type,
    example === undefined ? { schema } : { schema, example },
  ])
  return types.length === 0 ? { description } : { description, content: Object.fromEntries(types) }
}

function replies(route: RouteDoc): Record<string, unknown> {
  return Object.fromEntries(Object.entries(route.replies).map(([status, reply]) => [status, content(reply)]))
}

/** One reply per status, naming its codes. */
function problems(codes: readonly ErrorCode[]): Record<string, unknown> {
  const byStatus = new Map<number, Set<ErrorCode>>()
  for (const code of codes) {
    const known = byStatus.get(errors[code].http) ?? new Set()
    byStatus.set(errors[code].http, known.add(code))
  }
  return Object.fromEntries(
    [...byStatus].map(([status, names]) => [
      status,
      content({ description: [...names].join(', '), media: { [PROBLEM_TYPE]: reference('Problem') } }),
    ]),
  )
}

export function reference(name: keyof typeof schemas): JsonSchema {
  return { $ref: `#/components/schemas/${name}` }
}
