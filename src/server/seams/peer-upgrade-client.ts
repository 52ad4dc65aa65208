/** The client side of an HTTP upgrade (transport/upgrade.ts) on a connected socket. */
import type { Socket } from 'node:net'
import { readUpgradeHead, upgradeRequest } from '../../transport/upgrade.ts'

/**
 * Asks the HTTP port at the other end of `socket` to switch to the peer protocol. On success, `done` is called once
 * with null, and any bytes after the response are put back. It is not called if the socket ends first; the socket's
 * owner sees that.
 */
export function askForUpgrade(socket: Socket, host: string, done: (error: Error | null) => void): void {
  let seen: Buffer = Buffer.alloc(0)
  const data = (chunk: Buffer): void => {
    seen = Buffer.concat([seen, chunk])
    const head = readUpgradeHead(seen, 'dialled')
    if (head.kind === 'more') return
    socket.removeListener('data', data)
    socket.pause()
    if (head.kind === 'tooLarge' || !head.isUpgrade)
      return done(new Error(`${host} does not take other nodes at its HTTP port`))
    if (head.rest.length > 0) socket.unshift(head.rest)
    done(null)
  }
  socket.on('data', data)
  socket.write(upgradeRequest(host))
}
