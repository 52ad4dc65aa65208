/**
 * Origin check of the web console. A client can put any address in Host and Origin. Without this check, a user could
 * get a ticket for their own site and use it to log that site's visitors in under the user's name (login CSRF).
 */
import { isIP } from 'node:net'
import { parseHostPort, plainHost } from '../../lib/host-port.ts'
import type { Call } from '../http/call.ts'
import { bareHost } from '../http/safety.ts'

const LOOPBACK = ['127.0.0.1', '::1']

/** `origin` has the request's host, so the request guard has already validated it if it is a name. */
export function isOwnOrigin({ door, request }: Call, origin: string): boolean {
  if (!URL.canParse(origin)) return false
  const url = new URL(origin)
  const host = bareHost(url.host)
  // A proxy has a port of its own.
  if (door.config.allowedHosts.some((name) => bareHost(name) === host)) return true
  const { localAddress = '', localPort } = request.raw.socket
  const advertised = parseHostPort(door.executor.status().httpAddress)
  const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80))
  const isOwnHost =
    isIP(host) === 0 || [...LOOPBACK, plainHost(localAddress), advertised?.host].includes(host)
  return isOwnHost && (port === localPort || port === advertised?.port)
}
