/**
 * Peer connections through a client port (transport/upgrade.ts): reads the upgrade request, accepts it and hands the
 * socket to the transport, whose handshake identifies the peer. Without `acceptPeer`, it is rejected.
 *
 * The request is recognized by its first line. A listener for the HTTP server's 'upgrade' event would receive every
 * request that has an Upgrade header, including those of `curl --http2`.
 */
import type { Socket } from 'node:net'
import { setPauseTolerantTimer } from '../lib/pause-tolerant-timer.ts'
import { readUpgradeHead, upgradeAgreed, upgradeRefused } from '../transport/upgrade.ts'
import type { FrontendContext } from './context.ts'

/** How long the head may take; it is one small packet. */
const HEAD_MS = 2_000

/** Takes a paused socket whose bytes were pushed back. Calls `leave` when it stops counting as a client. */
export function takePeer(frontend: FrontendContext, socket: Socket, leave: () => void): void {
  const { acceptPeer } = frontend
  let seen: Buffer = Buffer.alloc(0)
  const cut = setPauseTolerantTimer(frontend.clock, HEAD_MS, () => socket.destroy())
  const fail = (): void => {
    socket.destroy()
  }
  const data = (chunk: Buffer): void => {
    seen = Buffer.concat([seen, chunk])
    const head = readUpgradeHead(seen, 'accepts')
    if (head.kind === 'more') return
    cut.cancel()
    socket.removeListener('data', data)
    socket.removeListener('end', fail)
    if (head.kind === 'tooLarge' || !head.isUpgrade || acceptPeer === null || frontend.isClosing) {
      socket.end(upgradeRefused, () => socket.destroy())
      return
    }
    socket.removeListener('error', fail)
    socket.removeListener('close', cancel)
    socket.pause()
    if (head.rest.length > 0) socket.unshift(head.rest)
    socket.write(upgradeAgreed)
    leave()
    acceptPeer(socket)
    socket.resume()
  }
  const cancel = (): void => cut.cancel()
  socket.on('close', cancel)
  socket.on('error', fail)
  socket.on('end', fail)
  socket.on('data', data)
  socket.resume()
}
