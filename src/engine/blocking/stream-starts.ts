/**
 * Internal read that resolves the start ids of XREAD, in the order of its streams. A blocked client continues from
 * these ids, whatever '$' means later. The arguments are those of XREAD.
 */

import { arrayReply, bulkReply } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import { ORDERS_LEVEL } from '../history/versions.ts'
import { parseStreamRead, resolveStarts } from '../values/stream/read-options.ts'

export const streamStarts = internalCommand(52, 'internal|streamstarts', {
  syntax: 'word:string...',
  does: 'read',
  level: ORDERS_LEVEL,
  summary: 'Returns the IDs after which streams are read.',
  execute: (context, args) => {
    const read = parseStreamRead(args)
    const ids = Buffer.isBuffer(read) ? read : resolveStarts(context, read)
    return Buffer.isBuffer(ids) ? ids : arrayReply(ids.map(bulkReply))
  },
})

/** Whether any id is relative to the current end of its stream ('$' or '+'). */
export function hasRelativeIds(ids: readonly Buffer[]): boolean {
  return ids.some((id) => id.length === 1 && (id[0] === 0x24 || id[0] === 0x2b))
}
