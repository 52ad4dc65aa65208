/** Internal commands that nodes use to serve blocked clients. */
import { look } from './look.ts'
import { putBack } from './put-back.ts'
import { streamStarts } from './stream-starts.ts'

export const waitingCommands = { look, putBack, streamStarts }
