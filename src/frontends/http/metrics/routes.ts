/**
 * GET /metrics, on the HTTP port and the Redis port. If a password is set, it requires authentication unless
 * metrics-open is set (R19).
 */
import type { FastifyInstance } from 'fastify'
import type { FrontendContext } from '../../context.ts'
import { countOpenFiles } from '../../stats/runtime-monitor.ts'
import { families } from './families.ts'
import { contentType, formatFor, renderFamilies } from './text.ts'

export function metricsRoutes(app: FastifyInstance, frontend: FrontendContext): void {
  const config = { isOnEveryPort: true, isOpen: frontend.config.metricsOpen, privilege: 'info' }
  app.get('/metrics', { config }, async (request, reply) => {
    const openFiles = await countOpenFiles()
    const { executor } = frontend
    const scrape = { frontend, status: executor.status(), measured: executor.measurements(), openFiles }
    const format = formatFor(request.headers.accept)
    return reply.type(contentType(format)).send(renderFamilies(families, scrape, format))
  })
}
