/** A socket's remote address as 'host:port', for logs. */
import type { Socket } from 'node:net'
import { formatHostPort, plainHost } from '../../lib/host-port.ts'

/** An IPv4-mapped address is shown as plain IPv4. */
export function remoteOf({ remoteAddress = '', remotePort = 0 }: Socket): string {
  return formatHostPort(plainHost(remoteAddress), remotePort)
}
