/**
 * Port reservation. A stopped node's ports look free until it restarts, so ports are reserved in blocks: whoever
 * listens on the first port of a block owns the rest. The ranges are below the ephemeral ports, which the system hands
 * out to anyone.
 */
import { createServer, type Server } from 'node:net'

export interface PortRange {
  readonly lowest: number
  /** The number of blocks, and of ports in each. Everyone who uses the range must agree on them. */
  readonly blocks: number
  readonly size: number
}

export interface PortBlock {
  /** The first of `size - 1` consecutive loopback ports that were free when the block was reserved. */
  readonly first: number
  release(): Promise<void>
}

/** Reserves the first free block from number `start` on. The reservation does not keep the process alive. */
export async function reservePorts({ lowest, blocks, size }: PortRange, start: number): Promise<PortBlock> {
  for (let i = 0; i < blocks; i++) {
    const port = lowest + ((start + i) % blocks) * size
    const owner = await listen(port)
    if (owner === null) continue
    const others = await Promise.all(Array.from({ length: size - 1 }, (_, index) => listen(port + 1 + index)))
    await Promise.all(others.map(close))
    if (!others.includes(null)) return { first: port + 1, release: () => close(owner) }
    await close(owner)
  }
  throw new Error(`No block of ports is free between ${lowest} and ${lowest + blocks * size}`)
}

/** Resolves to null if the port is in use. */
function listen(port: number): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy())
    server.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(null) : reject(error),
    )
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => resolve(server.unref()))
  })
}

function close(server: Server | null): Promise<void> {
  return new Promise((resolve) => (server === null ? resolve() : server.close(() => resolve())))
}
