/**
 * HTTP Upgrade for peer connections on an HTTP port (RFC 9110, section 7.8). The dialler requests the upgrade, the
 * other side agrees, and both then exchange the frames of frame.ts as on a peer port. These functions are pure.
 */

/** The path of the request; nothing else is ever served there. */
export const UPGRADE_PATH = '/.kvorum/peer'
/** The size limit of an upgrade request's or response's header, in bytes. */
export const UPGRADE_HEAD_MAX = 4 * 1024

const TOKEN = 'kvorum-peer'
const HEAD_END = Buffer.from('\r\n\r\n')
/** The request line, which distinguishes an upgrade from other HTTP requests. */
const REQUEST_LINE = `GET ${UPGRADE_PATH} HTTP/1.1`
const AGREED = 'HTTP/1.1 101 '

/** Whether this is the request line of an upgrade, without its line ending. */
export function isUpgradeLine(line: Buffer): boolean {
  return line.length === REQUEST_LINE.length && line.toString('latin1') === REQUEST_LINE
}

/** What the dialler sends; `host` is 'host:port' as it was dialled. */
export function upgradeRequest(host: string): Buffer {
  return Buffer.from(`${REQUEST_LINE}\r\nHost: ${host}\r\nConnection: Upgrade\r\nUpgrade: ${TOKEN}\r\n\r\n`)
}

export const upgradeAgreed = Buffer.from(
  `${AGREED}Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${TOKEN}\r\n\r\n`,
)

const REFUSAL = 'This node accepts peer connections only on its peer port.\n'
/** The response of a node that has a separate peer port, and to a request that is not an upgrade. */
export const upgradeRefused = Buffer.from(
  `HTTP/1.1 404 Not Found\r\nContent-Type: text/plain\r\nContent-Length: ${REFUSAL.length}\r\n` +
    `Connection: close\r\n\r\n${REFUSAL}`,
)

/** `rest` holds the bytes after the header. */
export type UpgradeHead =
  | { readonly kind: 'more' }
  | { readonly kind: 'head'; readonly isUpgrade: boolean; readonly rest: Buffer }
  | { readonly kind: 'tooLarge' }

/** Reads the head of a request (`side` accepts) or of a response (`side` dialled) from the bytes so far. */
export function readUpgradeHead(bytes: Buffer, side: 'accepts' | 'dialled'): UpgradeHead {
  const end = bytes.indexOf(HEAD_END)
  if (end < 0) return { kind: bytes.length > UPGRADE_HEAD_MAX ? 'tooLarge' : 'more' }
  const [first = '', ...headers] = bytes.toString('latin1', 0, end).split('\r\n')
  const isAwaited = side === 'accepts' ? first === REQUEST_LINE : first.startsWith(AGREED)
  const isUpgrade = isAwaited && headers.some((header) => header.toLowerCase() === `upgrade: ${TOKEN}`)
  return { kind: 'head', isUpgrade, rest: bytes.subarray(end + HEAD_END.length) }
}
