/**
 * The node id stored in the data directory. A directory belongs to one node forever, so it supplies the default id: a
 * directory that was restored or moved to another machine needs no --node-id.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeIdentity, IDENTITY } from '../storage/data-directory.ts'
import type { ResolvedConfig } from './config.ts'

/** Uses the data directory's node id, unless an id was given or follows from a member list. */
export function withStoredNodeId(resolved: ResolvedConfig): ResolvedConfig {
  const { config, origins } = resolved
  if (origins.nodeId !== 'default' || config.cluster.length > 0) return resolved
  const nodeId = storedNodeId(config.data)
  if (nodeId === null || nodeId === config.nodeId) return resolved
  return { ...resolved, config: { ...config, nodeId }, origins: { ...origins, nodeId: config.data } }
}

/** Returns null if there is no id or it is unreadable; startup reports the latter. */
function storedNodeId(folder: string): string | null {
  try {
    return decodeIdentity(readFileSync(join(folder, IDENTITY)))?.node ?? null
  } catch {
    return null
  }
}
