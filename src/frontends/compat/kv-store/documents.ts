/**
 * API documentation at the Django store's paths: /kv-store/schema/ for tools, docs/ and redoc/ for people. Anyone who
 * may call the API may read them. They are generated once, and the page runs no script.
 */
import type { FastifyInstance } from 'fastify'
import { DOCS_POLICY, htmlPage, routeSections } from '../../http/v1/docs-page.ts'
import { pathsOf, securitySchemes } from '../../http/v1/openapi.ts'
import { operations, schemas } from './description.ts'

const SCHEMA = '/kv-store/schema/'
const PAGES = ['/kv-store/docs/', '/kv-store/redoc/']
const TITLE = 'Kvorum: the kv-store API'

export function documentRoutes(app: FastifyInstance, version: string): void {
  // That store sent YAML by default, and JSON is valid YAML.
  const schema = JSON.stringify(schemaOf(version))
  const page = htmlPage(
    TITLE,
    `<p>You can send any request to any node. The OpenAPI document is at <a href="${SCHEMA}">${SCHEMA}</a>.
Kvorum's native API is described at <a href="/docs">/docs</a>.</p>
${routeSections(operations)}`,
  )
  const options = { config: { privilege: 'own' } }
  app.get(SCHEMA, options, (_request, reply) => reply.type('application/json; charset=utf-8').send(schema))
  for (const path of PAGES) {
    app.get(path, options, (_request, reply) => {
      reply.header('content-security-policy', DOCS_POLICY)
      return reply.type('text/html; charset=utf-8').send(page)
    })
  }
  // Every URL of that store ends with a slash.
  for (const path of [SCHEMA, ...PAGES]) {
    app.get(path.slice(0, -1), options, (_request, reply) => reply.redirect(path, 301))
  }
}

function schemaOf(version: string): Record<string, unknown> {
  return {
    openapi: '3.1.0',
    info: {
      title: TITLE,
      version,
      description:
        'Single-key, range and batch operations on text values. You can send any request to any node.',
    },
    servers: [{ url: '/', description: 'This node.' }],
    security: [{}, { bearer: [] }, { basic: [] }],
    paths: pathsOf(operations),
    components: { schemas, securitySchemes },
  }
}
