/**
 * Port allocator for tests that start real processes. Test files run in parallel, and a killed node's ports look free
 * until it restarts, so each process reserves blocks of ports until it exits. Listening on the first port of a block
 * reserves the block. All ports are below the ephemeral range.
 */
import { createServer, type Server } from 'node:net'

const LOWEST = 20_000
const HIGHEST = 32_000
const BLOCK = 100

/** The unallocated rest of the current block. */
let next = 0
let end = 0

/** Returns the first of `count` (less than 100) consecutive loopback ports that are all free now. */
export async function freePorts(count: number): Promise<number> {
  for (;;) {
    if (next + count > end) await takeBlock()
    const first = next
    next += count
    const ports = Array.from({ length: count }, (_, index) => first + index)
    const free = await Promise.all(ports.map(isFree))
    if (free.every(Boolean)) return first
  }
}

/** Starts at a random block, so that concurrent processes rarely try the same one. */
async function takeBlock(): Promise<void> {
  const blocks = (HIGHEST - LOWEST) / BLOCK
  const start = Math.floor(Math.random() * blocks)
  for (let i = 0; i < blocks; i++) {
    const first = LOWEST + ((start + i) % blocks) * BLOCK
    const owner = await listen(first)
    if (owner === null) continue
    owner.unref()
    next = first + 1
    end = first + BLOCK
    return
  }
  throw new Error(`No block of ports is free between ${LOWEST} and ${HIGHEST}`)
}

async function isFree(port: number): Promise<boolean> {
  const server = await listen(port)
  if (server === null) return false
  await new Promise((resolve) => server.close(resolve))
  return true
}

/** Resolves to null if the port is in use. */
function listen(port: number): Promise<Server | null> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(null))
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => resolve(server))
  })
}
