/** Internal commands that nodes use to serve blocked clients. */
import { look, lookAtGroups } from './key-states.ts'
import { putBack } from './put-back.ts'
import { streamStarts } from './stream-starts.ts'

export const blockingCommands = { look, lookAtGroups, putBack, streamStarts }
