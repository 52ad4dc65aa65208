/**
 * Unsupported KalamDB routes. They answer with an error and an alternative in KalamDB's envelope, without requiring
 * authentication.
 */
import type { FastifyInstance } from 'fastify'
import { takeRawBodies } from '../../http/call.ts'
import { refuse, sendFailure } from '../../http/sql/failures.ts'

/** The missing feature and its alternative, by path. */
const MISSING: Readonly<Record<string, readonly [what: string, hint: string]>> = {
  '/v1/exports/*': ['Exports are', 'use FLUSH TABLE to write Parquet files'],
  '/v1/api/topics/*': ['Topics are', 'use the Redis commands PUBLISH and SUBSCRIBE'],
}

export function missingRoutes(app: FastifyInstance): void {
  takeRawBodies(app)
  for (const [url, [what, hint]] of Object.entries(MISSING)) {
    app.route({
      method: ['GET', 'POST'],
      url,
      // Unauthenticated clients may send bodies, and nothing reads them.
      bodyLimit: 16 * 1024,
      // Clients without credentials should see the reason too.
      config: { isLogin: true, refuse },
      handler: (_request, reply) => {
        const error = { code: 'UNSUPPORTED', message: `${what} not supported`, hint, effect: 'none' } as const
        sendFailure(reply, { status: 404, isRetryable: false, error }, 0)
      },
    })
  }
}
