/** SCAN: gives clients numeric cursors, which this node maps to the engine's cursors (scan-cursors.ts). */
import { commandTable } from '../../engine/commands/command-table.ts'
import { CURSOR_END } from '../../engine/values/any/scan.ts'
import { must } from '../../lib/assert.ts'
import { arrayReply, isErrorReply, textReply } from '../../protocol/reply.ts'
import { arrayElements, bulkOf } from '../../protocol/reply-elements.ts'
import { localCommand, type RemotePart } from '../local-command.ts'

const CURSOR_DIGITS_MAX = 20
const spec = must(commandTable.get('scan'), 'SCAN')
/** A cursor that the engine rejects. */
const NO_CURSOR = Buffer.from('?')

export const scanRemote: Required<RemotePart> = {
  spec,
  /** An unknown or evicted cursor, or one of another database, is an error. The scan never restarts silently. */
  prepare: ({ session }, [text, ...options], { cursors }, database) => {
    const cursor = parseCursor(text as Buffer)
    if (cursor === 0) return [Buffer.from(CURSOR_END), ...options]
    const position = cursor === null ? null : cursors.find(cursor)
    const isOwn = position?.database === database && position.shard === session.shard
    return [isOwn ? position.resume : NO_CURSOR, ...options]
  },
  finish: (reply, { session: { shard }, principal }, { database }, { cursors }) => {
    if (isErrorReply(reply)) return reply
    const [next, keys] = must(arrayElements(reply), 'page of SCAN') as [Buffer, Buffer]
    const resume = must(bulkOf(next), 'cursor of SCAN')
    const isEnd = resume.toString('latin1') === CURSOR_END
    // Copied: the view would keep the whole page in memory.
    const cursor = isEnd ? 0 : cursors.keep({ database, shard, resume: Buffer.from(resume) }, principal)
    return arrayReply([textReply(String(cursor)), keys])
  },
}

export const scan = localCommand('scan', {
  ...spec,
  remote: scanRemote,
  run: (client, args, frontend) => {
    const { database } = client
    const answer = client.deferReply()
    const command = { spec, database, args: scanRemote.prepare(client, args, frontend, database) }
    client.ask(command, (reply) => answer.answer(scanRemote.finish(reply, client, command, frontend)))
    return null
  },
})

/** Returns null if it is not a number. Values above 2^53 are rounded, but no node issues those. */
function parseCursor(text: Buffer): number | null {
  const digits = text.toString('latin1')
  return digits.length <= CURSOR_DIGITS_MAX && /^[0-9]+$/.test(digits) ? Number(digits) : null
}
