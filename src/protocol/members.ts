/**
 * Cluster membership: node names, incarnations, addresses, and the Raft peer ids derived from them. Configuration
 * entries, the manifest and hellos carry these.
 */
import { crc32 } from '../lib/crc32.ts'

/** Valid node names. They are restricted because they become part of file names. */
export const NODE_NAME = /^[A-Za-z0-9._-]{1,64}$/

/** A Raft peer: a hash of (name, incarnation), 1 .. 2^48. A wiped node is another peer (R8). */
export type PeerId = number

export interface Member {
  readonly peerId: PeerId
  /** The operator's name of the node, e.g. 'node1': 1-64 of A-Z a-z 0-9 . _ - */
  readonly name: string
  /** 16 random bytes in hex, generated and synced when a data directory is first used. */
  readonly incarnation: string
  /** The host:port at which other nodes reach its peer listener. */
  readonly peerAddress: string
}

/** The peer id of (name, incarnation): 48 bits made of two checksums; never 0. */
export function peerIdOf(name: string, incarnation: string): PeerId {
  const bytes = Buffer.from(`${name}\0${incarnation}`)
  const id = (crc32(bytes, 0x6b766f72) % 2 ** 16) * 2 ** 32 + crc32(bytes)
  return id === 0 ? 1 : id
}
