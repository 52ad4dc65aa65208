/** Registers the native API: every row of its route table, /openapi.json and /docs. */

import type { FastifyInstance } from 'fastify'
import type { FrontendContext } from '../../context.ts'
import type { MultiplexedRoutes } from '../../multiplex/routes.ts'
import { type ApiCall, type HttpCall, type HttpCalls, takeRawBodies } from '../call.ts'
import { ProblemError, refuseByProblem } from '../problem.ts'
import { type ApiRoute, queryNames, type RouteHandler } from './api.ts'
import { DOCS_POLICY, docsPage } from './docs-page.ts'
import { NativeApiState } from './native.ts'
import { openApiOf } from './openapi.ts'
import { dbOrShard, idempotencyKey } from './parameters.ts'
import { parseQuery } from './query.ts'
import { shardOf } from './request.ts'
import { fail } from './response.ts'
import { routes } from './routes.ts'

export function nativeRoutes(
  app: FastifyInstance,
  frontend: FrontendContext,
  calls: HttpCalls,
  multiplexed: MultiplexedRoutes,
): void {
  const native = new NativeApiState(frontend)
  takeRawBodies(app)
  for (const route of routes) register(app, calls, multiplexed, native, route)
  documents(app, frontend)
}

/** '{key}' -> '*', '{name}' -> ':name'. */
function routerPath(path: string): string {
  return path.replace(/\{key\}$/, '*').replace(/\{(\w+)\}/g, ':$1')
}

function register(
  app: FastifyInstance,
  calls: HttpCalls,
  multiplexed: MultiplexedRoutes,
  native: NativeApiState,
  route: ApiRoute,
): void {
  const known = queryNames(route)
  const hasShards = route.parameters.includes(dbOrShard)
  const checked =
    <Call extends ApiCall>(handle: RouteHandler<Call>) =>
    async (call: Call): Promise<void> => {
      call.query = parseQuery(call.request.originalUrl, known)
      if (hasShards) call.useShard(shardOf(call))
      if (!isTaken(call, route))
        throw new ProblemError('BAD_REQUEST', 'this route does not support Idempotency-Key')
      await handle(call, native)
    }
  const isEventStream = route.replies[200]?.media?.['text/event-stream'] !== undefined
  const config = {
    privilege: route.privilege ?? 'own',
    isEventStream,
    ...(route.method === 'PATCH' ? { patchTypes: Object.keys(route.body?.media ?? {}).join(', ') } : {}),
  }
  const row = { method: route.method, url: routerPath(route.path), config }
  if (route.isMultiplexed === true)
    multiplexed.add({ ...row, handle: checked(route.handle), fail, refuse: refuseByProblem })
  app.route({
    ...row,
    ...(route.bodyBytes > 0 ? { bodyLimit: route.bodyBytes } : {}),
    // HEAD makes no sense for an endless stream.
    exposeHeadRoute: !isEventStream,
    handler: calls.handler(checked<HttpCall>(route.handle), fail),
  })
}

/** An Idempotency-Key must not be silently ignored, except on reads, which need none. */
function isTaken(call: ApiCall, { method, parameters }: ApiRoute): boolean {
  return method === 'GET' || call.header('idempotency-key') === null || parameters.includes(idempotencyKey)
}

/** The documents are generated once, since the route table is constant. */
function documents(app: FastifyInstance, frontend: FrontendContext): void {
  const openApi = JSON.stringify(openApiOf(routes, frontend.executor.status().version))
  const page = docsPage(routes)
  const options = { config: { privilege: 'own' } }
  app.get('/openapi.json', options, (_request, reply) =>
    reply.type('application/json; charset=utf-8').send(openApi),
  )
  // For people who know only the address of a node.
  app.get('/', options, (_request, reply) => reply.redirect('/docs'))
  app.get('/docs', options, (_request, reply) => {
    reply.header('content-security-policy', DOCS_POLICY)
    return reply.type('text/html; charset=utf-8').send(page)
  })
}
