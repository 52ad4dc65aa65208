/**
 * The list of a node's HTTP route plugins. Each registers its routes in its own fastify scope, so that its body parsers
 * and hooks affect no other.
 */

import type { FastifyInstance } from 'fastify'
import { authRoutes } from '../compat/kalam/authentication.ts'
import { clusterHealthRoutes } from '../compat/kalam/cluster-health.ts'
import { topicRoutes } from '../compat/kalam/topics.ts'
import { kvStoreRoutes } from '../compat/kv-store/routes.ts'
import { vikRoutes } from '../compat/vik/routes.ts'
import { clusterStatusRoutes } from '../compat/vik/status.ts'
import { outlineRoute } from '../console/outline.ts'
import { consoleRoutes } from '../console/routes.ts'
import type { FrontendContext } from '../context.ts'
import type { MultiplexedRoutes } from '../multiplex/routes.ts'
import { socketRoute } from '../websocket/route.ts'
import type { HttpCalls } from './call.ts'
import { downloadRoutes } from './files/download.ts'
import { healthRoutes, multiplexedProbe } from './health/health.ts'
import { metricsRoutes } from './metrics/routes.ts'
import { sqlRoutes } from './sql/routes.ts'
import { nativeRoutes } from './v1/index.ts'

export type RoutePlugin = (
  app: FastifyInstance,
  frontend: FrontendContext,
  calls: HttpCalls,
  multiplexed: MultiplexedRoutes,
) => void

export const routePlugins: readonly RoutePlugin[] = [
  healthRoutes,
  multiplexedProbe,
  metricsRoutes,
  nativeRoutes,
  sqlRoutes,
  downloadRoutes,
  authRoutes,
  clusterHealthRoutes,
  topicRoutes,
  socketRoute,
  kvStoreRoutes,
  vikRoutes,
  clusterStatusRoutes,
  consoleRoutes,
  outlineRoute,
]

/**
 * Under these paths the rest of the URL is a percent-encoded binary key, which the router must not decode. The router
 * sees `<prefix>*`, and the handler reads `request.originalUrl`.
 */
const KEY_PATHS = ['/v1/kv/', '/kv/', '/kv-store/v1/kv/'] as const

/** Rewrites a URL for the router. */
export function routedUrl(url: string): string {
  for (const prefix of KEY_PATHS) {
    if (!url.startsWith(prefix) || url.length === prefix.length) continue
    const query = url.indexOf('?', prefix.length)
    return query < 0 ? `${prefix}*` : `${prefix}*${url.slice(query)}`
  }
  return url
}

/** The methods of each path, for `Allow`, and its patch types. Used only for errors and OPTIONS. */
export class MethodTable {
  readonly #methods = new Map<string, Set<string>>()
  readonly #patchTypes = new Map<string, string>()

  /** `pattern` is in fastify's syntax: ':name' matches one segment, and a final '*' the rest. */
  add(pattern: string, methods: readonly string[], patchTypes = ''): void {
    if (patchTypes !== '') this.#patchTypes.set(pattern, patchTypes)
    const known = this.#methods.get(pattern) ?? new Set()
    for (const method of methods) known.add(method)
    this.#methods.set(pattern, known)
  }

  /** Whether any path supports the method. All support OPTIONS. */
  isKnown(method: string): boolean {
    return method === 'OPTIONS' || [...this.#methods.values()].some((methods) => methods.has(method))
  }

  /** Returns '' if the path accepts no patches. */
  patchTypes(path: string): string {
    return [...this.#patchTypes].find(([pattern]) => matches(pattern, path))?.[1] ?? ''
  }

  /** The methods of a path in alphabetical order, or none if the path is unknown. */
  allowed(path: string): string[] {
    const allowed = new Set<string>()
    for (const [pattern, methods] of this.#methods) {
      if (!matches(pattern, path)) continue
      for (const method of methods) allowed.add(method)
    }
    if (allowed.size > 0) allowed.add('OPTIONS')
    return [...allowed].sort()
  }
}

function matches(pattern: string, path: string): boolean {
  const patternParts = pattern.split('/')
  const parts = path.split('/')
  for (const [index, part] of patternParts.entries()) {
    if (part === '*') return parts.length > index
    const isParameter = part.startsWith(':')
    if (isParameter ? (parts[index] ?? '') === '' : parts[index] !== part) return false
  }
  return parts.length === patternParts.length
}
