/** Values derived from a node's settings: its low-water mark for disk space, and its hello message. */
import { draftOf, ENGINE_LEVEL } from '../engine/level.ts'
import type { Member } from '../protocol/members.ts'
import type { HelloInfo } from '../transport/types.ts'
import type { NodeSettings } from './node-options.ts'

/** R6's reserve. By default: two log segments, a flush and a compaction output as large, doubled for safety. */
export function lowSpaceBytes(settings: NodeSettings): number {
  if (settings.lowSpaceBytes > 0) return settings.lowSpaceBytes
  return 2 * (2 * settings.segmentBytes + 2 * settings.memtableBytes)
}

/** The hello with which a node introduces itself to its peers. */
export function helloOf(self: Member, bootId: string, clusterId: string, settings: NodeSettings): HelloInfo {
  const { redisAddress, httpAddress, engineLevel = ENGINE_LEVEL } = settings
  return {
    name: self.name,
    incarnation: self.incarnation,
    bootId,
    clusterId,
    redisAddress,
    httpAddress,
    peerAddress: self.peerAddress,
    engineLevel,
    engineDraft: draftOf(engineLevel),
    wallMs: 0,
  }
}
