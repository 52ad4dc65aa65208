/** What nodes ask and do for clients that wait, by the names that the program has for it. */
import { look } from './look.ts'
import { putBack } from './put-back.ts'
import { streamStarts } from './stream-starts.ts'

export const waitingCommands = { look, putBack, streamStarts }
