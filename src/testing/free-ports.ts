/**
 * Port allocator for tests that start real processes. Test files run in parallel, and a killed node's ports look free
 * until it restarts, so each process reserves blocks of ports until it exits.
 */
import { randomInt } from 'node:crypto'
import { type PortRange, reservePorts } from '../embedded/ports.ts'

const RANGE: PortRange = { lowest: 20_000, blocks: 120, size: 100 }

/** The unallocated rest of the current block. */
let next = 0
let end = 0

/** Returns the first of `count` (less than 100) consecutive free loopback ports. */
export async function freePorts(count: number): Promise<number> {
  if (next + count > end) {
    // A random start, so that concurrent processes rarely try the same block.
    const { first } = await reservePorts(RANGE, randomInt(RANGE.blocks))
    next = first
    end = first + RANGE.size - 1
  }
  next += count
  return next - count
}
