/**
 * A minimal WebSocket client (RFC 6455) on the sockets of Node.js, Deno and Bun. Unlike the standard WebSocket, it does
 * not keep the process alive. It loads its modules at run time, so that bundlers for browsers do not see them.
 */
import type { Socket } from 'node:net'
import type { Wire, WireEvents } from './wire.ts'

const TEXT = 1
const CLOSE = 8
const PING = 9
const PONG = 10
const FINAL = 0x80
const MASKED = 0x80
/** The length fields that announce a length of two bytes and of eight. */
const MEDIUM = 126
const LONG = 127
/** Far more than a node sends in one message or in its handshake. */
const UNREAD_MAX = 64 * 1024 * 1024

/** Connects, and sends the handshake. */
function connectTo({ protocol, hostname, host, port, pathname }: URL): Socket {
  const net = process.getBuiltinModule('node:net')
  const isTls = protocol === 'https:'
  const address = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || (isTls ? 443 : 80)) }
  const name = net.isIP(address.host) ? {} : { servername: hostname }
  const socket = isTls
    ? process.getBuiltinModule('node:tls').connect({ ...address, ...name })
    : net.connect(address)
  const key = process.getBuiltinModule('node:crypto').randomBytes(16).toString('base64')
  socket.write(
    `GET ${pathname} HTTP/1.1\r\nHost: ${host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n` +
      `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${key}\r\n\r\n`,
  )
  return socket
}

export function openNodeSocket(url: string, { onText, onClose }: WireEvents): Wire {
  const { Buffer } = process.getBuiltinModule('node:buffer')
  const { randomInt } = process.getBuiltinModule('node:crypto')
  const socket = connectTo(new URL(url))
  let unread: Buffer = Buffer.alloc(0)
  let fragments: Buffer[] = []
  let isUpgraded = false

  /** Payloads are under 64 KiB. */
  function write(opcode: number, payload: Buffer): void {
    const { length } = payload
    const start = length < MEDIUM ? 6 : 8
    const frame = Buffer.allocUnsafe(start + length)
    frame[0] = FINAL | opcode
    frame[1] = MASKED | Math.min(length, MEDIUM)
    frame.writeUInt16BE(length, 2)
    frame.writeUInt32BE(randomInt(2 ** 32), start - 4)
    for (let at = 0; at < length; at++)
      frame[start + at] = (payload[at] as number) ^ (frame[start - 4 + (at & 3)] as number)
    socket.write(frame)
  }

  /** Consumes the handshake or a frame. Returns false if it is incomplete, or the connection has ended. */
  function read(): boolean {
    if (!isUpgraded) {
      const end = unread.indexOf('\r\n\r\n')
      if (end < 0) return false
      isUpgraded = unread.toString('latin1', 8, 13) === ' 101 '
      unread = unread.subarray(end + 4)
      if (!isUpgraded) socket.destroy()
      return isUpgraded
    }
    const short = unread[1] ?? 0
    const start = short < MEDIUM ? 2 : short < LONG ? 4 : 10
    if (unread.length < start) return false
    const end = start + (start === 2 ? short : start === 4 ? unread.readUInt16BE(2) : unread.readUInt32BE(6))
    if (unread.length < end) return false
    const first = unread[0] as number
    const opcode = first & 0x0f
    const payload = unread.subarray(start, end)
    unread = unread.subarray(end)
    if (opcode === CLOSE) socket.destroy()
    else if (opcode === PING) write(PONG, payload.subarray(0, MEDIUM - 1))
    else if (opcode <= TEXT && fragments.push(payload) && first & FINAL) {
      const message = fragments.length > 1 ? Buffer.concat(fragments) : payload
      fragments = []
      onText(message.toString())
    }
    return !socket.destroyed
  }

  socket.setNoDelay().unref()
  socket.on('error', onClose).on('close', onClose)
  socket.on('data', (chunk: Buffer) => {
    unread = unread.length === 0 ? chunk : Buffer.concat([unread, chunk])
    while (read());
    if (unread.length > UNREAD_MAX) socket.destroy()
  })
  return {
    send: (text) => write(TEXT, Buffer.from(text)),
    close: () => socket.destroy(),
    defer: (task) => process.nextTick(task),
  }
}
