/** The internal command that changes the placement (M5). The catalog log then carries it to the shards. */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { integerReply } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import { SHARDS_LEVEL } from '../history/versions.ts'
import { type Placement, readPlacement, writePlacement } from './placement.ts'

export const setPlacement = internalCommand(72, 'internal|setplacement', {
  syntax: 'placement:string',
  does: 'write',
  level: SHARDS_LEVEL,
  isNeverRefused: true,
  summary: 'Changes the nodes that hold each shard.',
  execute: ({ sharding }, [bytes]) => {
    const placement = readPlacement(new ByteReader(bytes as Buffer))
    if (!sharding.hasShards || placement.version !== sharding.placement.version) return integerReply(0)
    sharding.update({ placement: { ...placement, version: sharding.version + 1 } })
    return integerReply(1)
  },
})

/** `placement` has the version of the one that it replaces, so that a former leader cannot undo a later change. */
export function placementCommand(placement: Placement): Pick<DecodedCommand, 'code' | 'args'> {
  const writer = new ByteWriter()
  writePlacement(writer, placement)
  return { code: setPlacement.code, args: [writer.finish()] }
}
