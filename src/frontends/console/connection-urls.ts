/** Connection strings for the console, from the node's advertised addresses. */
import type { ConnectionUrls } from '../../console/wire.ts'
import { formatHostPort, splitHostPort } from '../../lib/host-port.ts'
import type { HttpCall } from '../http/call.ts'
import { asSeenFrom } from '../replication.ts'
import { ROOT_USER } from '../security/tokens.ts'

export function connectionUrls({ frontend, request }: HttpCall, user: string): ConnectionUrls {
  const { postgresPort, hasPostgresTls, hasRedisTls, executor } = frontend
  const { redisAddress, httpAddress } = asSeenFrom(request.raw.socket.localAddress, executor.status())
  const login = encodeURIComponent(user)
  // The PostgreSQL port has no advertised address of its own.
  const { host } = splitHostPort(httpAddress)
  const path = hasPostgresTls ? 'postgres?sslmode=require' : 'postgres'
  // Without the colon, redis-cli would take the name for a password.
  const redisLogin = user === ROOT_USER.name ? '' : `${login}:@`
  return {
    postgres:
      postgresPort === null ? null : `postgres://${login}@${formatHostPort(host, postgresPort)}/${path}`,
    redis: `${hasRedisTls ? 'rediss' : 'redis'}://${redisLogin}${redisAddress}`,
    http: `${request.protocol}://${httpAddress}`,
  }
}
