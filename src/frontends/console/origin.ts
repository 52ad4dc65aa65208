/**
 * Whether a page can be this node's own. A program may name any address in Host and Origin: without this an account
 * could have a ticket made out to a site of its own, and from there log that site's visitors in under its name.
 */
import { isIP } from 'node:net'
import { parseHostPort, plainHost } from '../../lib/host-port.ts'
import type { Call } from '../http/call.ts'
import { bareHost } from '../http/safety.ts'

const LOOPBACK = ['127.0.0.1', '::1']

/** `origin` has the host of the request, so the entrance has judged it where it is a name. */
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
