/** GET /v1/ws without an accepted upgrade: explains the route, or why the upgrade was rejected. */
import type { IncomingMessage } from 'node:http'
import type { FastifyContextConfig, FastifyInstance } from 'fastify'
import { refuse, sendFailure } from '../http/sql/failures.ts'

const SOCKET_PATH = '/v1/ws'

/** Clients log in later, by a message. */
export const socketConfig: FastifyContextConfig = {
  isLogin: true,
  privilege: 'own',
  isForOwnPages: true,
  refuse,
}

export function socketRoute(app: FastifyInstance): void {
  app.get(SOCKET_PATH, { config: socketConfig }, (_request, reply) => {
    const message = 'This endpoint requires a WebSocket connection'
    const error = {
      code: 'INVALID_INPUT',
      message,
      hint: 'use GET /v1/live to receive the same messages as server-sent events',
      effect: 'none',
    } as const
    reply.header('upgrade', 'websocket').header('connection', 'upgrade')
    sendFailure(reply, { status: 426, isRetryable: false, error }, 0)
  })
}

export function isWebSocketUpgrade({ method, url = '', headers }: IncomingMessage): boolean {
  const path = url.split('?', 1)[0]
  return method === 'GET' && path === SOCKET_PATH && headers.upgrade?.toLowerCase() === 'websocket'
}
