/** The WebSocket paths without an accepted upgrade: explains the route, or why the upgrade was rejected. */

import type { IncomingMessage } from 'node:http'
import type { FastifyContextConfig, FastifyInstance } from 'fastify'
import { MULTIPLEX_PATH } from '../../protocol/multiplex.ts'
import { EDITOR_SESSION_PATH } from '../../protocol/sql-editor.ts'
import { isCrossSiteChange } from '../http/request-checks.ts'
import { refuse, sendFailure } from '../http/sql/failures.ts'

/** What a client without WebSockets can use instead, by path. */
const HINTS: ReadonlyMap<string, string> = new Map([
  ['/v1/ws', 'use GET /v1/live to receive the same messages as server-sent events'],
  [MULTIPLEX_PATH, 'send each call as an HTTP request instead'],
  [EDITOR_SESSION_PATH, 'only the console may connect here; use POST /v1/api/sql instead'],
])

/** Clients log in later, by a message. */
export const socketConfig: FastifyContextConfig = {
  isLogin: true,
  privilege: 'own',
  isForOwnPages: true,
  refuse,
}

export function socketRoute(app: FastifyInstance): void {
  for (const [path, hint] of HINTS)
    app.get(path, { config: socketConfig }, (_request, reply) => {
      const message = 'This endpoint requires a WebSocket connection'
      const error = {
        code: 'INVALID_INPUT',
        message,
        hint,
        effect: 'none',
      } as const
      reply.header('upgrade', 'websocket').header('connection', 'upgrade')
      sendFailure(reply, { status: 426, isRetryable: false, error }, 0)
    })
}

export function isWebSocketUpgrade(request: IncomingMessage): boolean {
  const { method, headers } = request
  // A cookie is all that authenticates the editor, so not even the sites in --cors-origins may open it.
  if (pathOf(request) === EDITOR_SESSION_PATH && (!headers.origin || isCrossSiteChange('POST', headers)))
    return false
  return method === 'GET' && HINTS.has(pathOf(request)) && headers.upgrade?.toLowerCase() === 'websocket'
}

export function pathOf({ url = '' }: IncomingMessage): string {
  return url.split('?', 1)[0] as string
}
