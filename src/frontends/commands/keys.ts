/**
 * KEYS: lists the keys that match a pattern. Outside a transaction it collects SCAN pages, so it can list more keys
 * than one step may visit. A key that exists throughout is listed exactly once, but the list is not a snapshot. Inside
 * a transaction it is a single step (engine/values/any/scan.ts).
 */
import { commandTable } from '../../engine/commands/command-table.ts'
import { CURSOR_END } from '../../engine/values/any/scan.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { arrayReply, errorReply, isErrorReply } from '../../protocol/reply.ts'
import { arrayElements, bulkOf } from '../../protocol/reply-elements.ts'
import { type DeferredReply, localCommand, type RedisClient } from '../local-command.ts'

const FIRST_PAGE = Buffer.from(CURSOR_END)
const COUNT = [Buffer.from('COUNT'), Buffer.from(String(limits.scanRows))]
const MATCH = Buffer.from('MATCH')
const TOO_MANY = errorReply(`ERR the matching keys exceed ${limits.replyQueueBytesMax} bytes; use SCAN`)
const spec = must(commandTable.get('keys'), 'KEYS')
const scanSpec = must(commandTable.get('scan'), 'SCAN')

export const keys = localCommand('keys', {
  ...spec,
  remote: { spec, finish: (reply) => reply },
  run: (client, args) => {
    const listing = new Listing(client, Buffer.from(args[0] as Buffer))
    // Later commands on the connection must not change the keys that later pages list.
    client.block()
    listing.ask(FIRST_PAGE)
    return null
  },
})

/** One KEYS command in progress. */
class Listing {
  readonly #client: RedisClient
  readonly #answer: DeferredReply
  readonly #database: number
  readonly #options: readonly Buffer[]
  readonly #found: Buffer[] = []
  #bytes = 0

  constructor(client: RedisClient, pattern: Buffer) {
    this.#client = client
    this.#answer = client.deferReply()
    this.#database = client.database
    this.#options = [MATCH, pattern, ...COUNT]
  }

  /** Requests the page at `cursor`. */
  ask(cursor: Buffer): void {
    const command = { spec: scanSpec, database: this.#database, args: [cursor, ...this.#options] }
    this.#client.ask(command, (reply) => {
      if (isErrorReply(reply)) return this.#end(reply)
      const [next, page] = must(arrayElements(reply), 'page of SCAN') as [Buffer, Buffer]
      this.#found.push(...must(arrayElements(page), 'keys of a page'))
      this.#bytes += page.length
      if (this.#bytes > limits.replyQueueBytesMax) return this.#end(TOO_MANY)
      const further = must(bulkOf(next), 'cursor of SCAN')
      if (further.equals(FIRST_PAGE) || this.#client.session.closed) this.#end(arrayReply(this.#found))
      else this.ask(further)
    })
  }

  #end(reply: Buffer): void {
    this.#answer.answer(reply)
    this.#client.unblock()
  }
}
