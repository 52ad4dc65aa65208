/**
 * The line protocol of simple-kv (docs/migration/simple-kv.md): OK, the value, DELETED, 'Key not found'. Any node
 * accepts any command. Reads are linearizable while a majority is reachable, and otherwise local (../freshness.ts).
 */
import type { Consistency, ExecuteResult } from '../../../api/execute.ts'
import type { Executor } from '../../../api/executor.ts'
import type { Listing, ListingEntry, ListingPage } from '../../../api/listing.ts'
import type { Command } from '../../../protocol/commands.ts'
import { type ErrorCode, errorMeaning } from '../../../protocol/errors.ts'
import { limits } from '../../../protocol/limits.ts'
import { isErrorReply } from '../../../protocol/reply.ts'
import { UNAUTHENTICATED } from '../../security/unauthenticated.ts'
import { bestConsistency, mayFallBack } from '../freshness.ts'
import { authenticate } from './authentication.ts'
import { commandOf } from './commands.ts'
import type { TextStream } from './protocol.ts'
import { bulkBytes, errorText, type TextClient, type TextProtocol, type TextRequest } from './protocol.ts'
import { commandNameOf, shownCommandName, splitWords, trim } from './words.ts'

const PAGE_BYTES = 256 * 1024
const FIRST_KEY = Buffer.alloc(0)
const NANOSECONDS = '000000'
const ID_PREFIX = '00000000-0000-0000-0000-'
/** SET has three words. A fourth shows that there are too many. */
const WORDS_MAX = 4
/** The suffix that that system's nodes appended when replicating. Some applications sent it too. */
const METADATA = /\|msg-id:[^|\s]*\|ts:\d+$/
const METADATA_BYTES = 256
const LF = 0x0a

type Handler = (client: TextClient, words: readonly Buffer[]) => void

export const plainProtocol: TextProtocol = { name: 'plain', repliesApart: false, line, failure }

function line(client: TextClient, bytes: Buffer, isWhole: boolean): void {
  const words = splitWords(trim(bytes), WORDS_MAX)
  const [first] = words
  if (first === undefined) return
  const name = commandNameOf(first)
  if (name === 'AUTH') return authenticate(client, words, authReply)
  if (client.principal === UNAUTHENTICATED) return client.reply(failure('UNAUTHENTICATED'))
  const handler = handlers[name]
  if (handler === undefined) return client.reply(`Unknown command: ${shownCommandName(first)}`)
  // A truncated line from a client that died must not be applied as if it were complete.
  if (!isWhole && (handler === set || handler === remove))
    return client.reply('Error: the line does not end with a newline; the command was not applied')
  handler(client, words)
}

const handlers: Readonly<Record<string, Handler>> = {
  SET: set,
  GET: get,
  DEL: remove,
  DELETE: remove,
  STATS: stats,
  SYNC: sync,
}

function set(client: TextClient, words: readonly Buffer[]): void {
  const [, key, value] = words
  if (key === undefined || value === undefined || words.length > 3)
    return client.reply('Usage: SET key value')
  write(client, commandOf(client.frontend, 'set', [key, withoutMetadata(value)]), 'OK')
}

function remove(client: TextClient, words: readonly Buffer[]): void {
  const [, key] = words
  if (key === undefined || words.length > 2) return client.reply('Usage: DEL key')
  write(client, commandOf(client.frontend, 'del', [withoutMetadata(key)]), 'DELETED')
}

function write(client: TextClient, command: Command, done: string): void {
  client.run({ command, consistency: 'linearizable', answer: (result) => refusal(result) ?? done })
}

function get(client: TextClient, words: readonly Buffer[]): void {
  const [, key] = words
  if (key === undefined || words.length > 2) return client.reply('Usage: GET key')
  const command = commandOf(client.frontend, 'get', [key])
  client.run(readRequest(client.frontend.executor, command, valueReply))
}

/** A reply is one line. A multi-line value stored through another frontend would look like several replies. */
function valueReply(reply: Buffer): string | Buffer {
  const value = bulkBytes(reply)
  if (value === null) return 'Key not found'
  return value.includes(LF)
    ? 'Error: the value contains a newline; read it with a Redis or HTTP client'
    : value
}

/** A linearizable read that cannot be confirmed is retried as a stale read. */
function readRequest(
  executor: Executor,
  command: Command,
  show: (reply: Buffer) => string | Buffer,
  consistency = bestConsistency(executor),
): TextRequest {
  return {
    command,
    consistency,
    answer: (result) => {
      if (consistency !== 'stale' && mayFallBack(executor, result.error))
        return readRequest(executor, command, show, 'stale')
      return refusal(result) ?? show(result.reply)
    },
  }
}

/** Counts after earlier commands have completed, so that pipelined writes are included. */
function stats(client: TextClient): void {
  const { frontend } = client
  client.run(
    readRequest(frontend.executor, commandOf(frontend, 'dbsize', []), (reply) => {
      const keys = Number(reply.toString('latin1', 1, reply.length - 2))
      return JSON.stringify({ processed_messages: frontend.executor.position().revision, total_keys: keys })
    }),
  )
}

function sync(client: TextClient, words: readonly Buffer[]): void {
  if (commandNameOf(words[1]) === 'REQUEST') return client.reply('SYNC requested from all peers')
  client.stream(sendSnapshot)
}

function authReply(refused: ErrorCode | null): string {
  return refused === null ? 'OK' : failure(refused)
}

/** Returns the error reply of a failed command, or null. */
function refusal({ error, reply }: ExecuteResult): string | null {
  if (error !== null) return failure(error, errorText(reply))
  return isErrorReply(reply) ? `Error: ${errorText(reply)}` : null
}

/** That system had no such errors. Here they all start with 'Error: '. */
function failure(code: ErrorCode, text = errorMeaning(code)): string {
  return `Error: ${text}`
}

function withoutMetadata(word: Buffer): Buffer {
  const from = Math.max(0, word.length - METADATA_BYTES)
  const found = METADATA.exec(word.toString('latin1', from))
  return found === null ? word : word.subarray(0, from + found.index)
}

/**
 * SYNC: writes 'SNAPSHOT:' and the data as one line of JSON. It is read page by page as the client consumes it, so at
 * most one page is in memory. If it cannot finish, it destroys the connection to show the truncation.
 */
function sendSnapshot(out: TextStream): void {
  openSnapshot(out, bestConsistency(out.client.frontend.executor))
}

/** Falls back to a stale snapshot if the read cannot be confirmed. */
function openSnapshot(out: TextStream, consistency: Consistency): void {
  const { frontend, principal } = out.client
  const session = frontend.executor.openSession()
  const options = frontend.gate.executeOptions(session, principal, frontend.clock.monotonicMs(), consistency)
  frontend.gate.openSnapshot(
    { ...options, database: 0 },
    { from: FIRST_KEY, to: null },
    (snapshot, error) => {
      frontend.executor.closeSession(session)
      if (snapshot !== null) {
        out.whenGone(() => snapshot.release())
        out.write('SNAPSHOT:\n{"data":{', () => sendPage(out, { snapshot, from: FIRST_KEY, isFirst: true }))
      } else if (consistency !== 'stale' && mayFallBack(frontend.executor, error)) openSnapshot(out, 'stale')
      else out.fail(error ?? 'NOT_READY')
    },
  )
}

interface Cursor {
  readonly snapshot: Listing
  readonly from: Buffer
  readonly isFirst: boolean
}

function sendPage(out: TextStream, { snapshot, from, isFirst }: Cursor): void {
  const page = {
    from,
    to: null,
    reverse: false,
    limit: limits.pageKeys,
    maxBytes: PAGE_BYTES,
    keysOnly: false,
  }
  snapshot.page(page, (found) => {
    if (typeof found === 'string') {
      snapshot.release()
      return out.cut()
    }
    const { next } = found
    const text = pageText(found, isFirst)
    if (next !== null) return out.write(text, () => sendPage(out, { snapshot, from: next, isFirst: false }))
    snapshot.release()
    out.write(`${text}}}\n`, () => out.end())
  })
}

function pageText({ entries }: ListingPage, isFirst: boolean): string {
  const text = entries.map(entryText).join(',')
  return isFirst || text === '' ? text : `,${text}`
}

/**
 * That system had nanoseconds and UUIDs; here they hold the time and the revision of the change. It had no hashes or
 * sets, so their data is null.
 */
function entryText({ key, item }: ListingEntry): string {
  const data = JSON.stringify(item.value?.toString() ?? null)
  const id = ID_PREFIX + item.modRevision.toString(16).padStart(12, '0')
  const entry = `{"data":${data},"timestamp":${item.updatedAt}${NANOSECONDS},"msg_id":"${id}"}`
  return `${JSON.stringify(key.toString())}:${entry}`
}
