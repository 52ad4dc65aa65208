/**
 * Closes all sockets from a worker thread while the event loop hangs (R4), like node.closeSockets(). The loop must not
 * resume afterwards: it would use descriptors that may belong to files by then.
 */
import { closeSync, readdirSync, readlinkSync } from 'node:fs'

const DESCRIPTORS = '/proc/self/fd'

/** Keeps the standard streams. Linux only: elsewhere the sockets close with the process. */
export function closeSockets(): void {
  for (const name of descriptors()) {
    try {
      const isSocket = readlinkSync(`${DESCRIPTORS}/${name}`).startsWith('socket:')
      if (isSocket && Number(name) > 2) closeSync(Number(name))
    } catch {
      // It was closed in the meantime.
    }
  }
}

function descriptors(): string[] {
  try {
    return readdirSync(DESCRIPTORS)
  } catch {
    return []
  }
}
