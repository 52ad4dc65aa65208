/** Internal command that ends live queries on any node. Like PUBLISH, it changes no state and takes no revision. */

import { integerReply } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import { ACCOUNTS_LEVEL } from '../history/versions.ts'

const DONE = integerReply(1)

export const killLive = internalCommand(46, 'internal|killlive', {
  syntax: 'id:string',
  does: 'write',
  level: ACCOUNTS_LEVEL,
  summary: 'Terminates live queries.',
  execute: (context, [id]) => {
    context.effects.kill((id as Buffer).toString())
    return DONE
  },
})
