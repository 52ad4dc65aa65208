/** TLS detection: distinguishes the start of a TLS connection (RFC 8446, 5.1) from Kvorum's plaintext protocols. */

const HANDSHAKE = 0x16
const MAJOR_VERSION = 3
const BYTES = 3

/**
 * Whether a connection that starts with `bytes` uses TLS, or null if more bytes are needed. The third byte of a TLS
 * record is 1 to 4. In a frame between nodes it is 0, because the u32 length of a hello is far below 64 KiB.
 */
export function isTls(bytes: Uint8Array): boolean | null {
  if (bytes.length === 0) return null
  if (bytes[0] !== HANDSHAKE) return false
  if (bytes.length < BYTES) return null
  return bytes[1] === MAJOR_VERSION && (bytes[2] as number) > 0
}
