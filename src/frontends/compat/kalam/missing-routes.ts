/**
 * Routes of KalamDB that nothing serves here: they say so in its envelope, and what serves instead. Strangers
 * are told as well.
 */
import type { FastifyInstance } from 'fastify'
import { takeRawBodies } from '../../http/call.ts'
import { refuse, sendFailure } from '../../http/sql/send-failure.ts'

/** By their paths: what is not there, and what to do. */
const MISSING: Readonly<Record<string, readonly [what: string, hint: string]>> = {
  '/v1/files/*': [
    'Files in tables are',
    'keep the file elsewhere and its address in a TEXT column, or small ones as BYTES',
  ],
  '/v1/exports/*': ['Exports are', 'FLUSH TABLE writes Parquet files'],
  '/v1/api/topics/*': ['Topics are', 'publish and subscribe on channels, as Redis clients do'],
}

export function missingRoutes(app: FastifyInstance): void {
  takeRawBodies(app)
  for (const [url, [what, hint]] of Object.entries(MISSING)) {
    app.route({
      method: ['GET', 'POST'],
      url,
      // Strangers may send them, and nobody reads them.
      bodyLimit: 16 * 1024,
      // Whoever has no password yet is to see the reason as well.
      config: { isLogin: true, refuse },
      handler: (_request, reply) => {
        const error = { code: 'UNSUPPORTED', message: `${what} not supported`, hint, effect: 'none' } as const
        sendFailure(reply, { status: 404, isRetryable: false, error }, 0)
      },
    })
  }
}
