/** Socket addresses in Redis' 'address:port' format, for CLIENT LIST, logs and the slow log. */
import type { Socket } from 'node:net'

/** The client's address, or '?' if the socket is already closed. */
export function peerOf(socket: Socket): string {
  return endOf(socket.remoteAddress, socket.remotePort)
}

/** This node's address. */
export function localOf(socket: Socket): string {
  return endOf(socket.localAddress, socket.localPort)
}

function endOf(address = '?', port = 0): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`
}
