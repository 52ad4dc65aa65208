/**
 * The line protocol of KV-Store (docs/migration/primary-secondary.md). SET, GET and DELETE are answered in JSON, and
 * only by the primary, which is the leader while it has a majority. Values are stored as sent and shown as JSON.
 */
import type { ExecuteResult, NodeStatus } from '../../../api/execute.ts'
import { parseJsonObject } from '../../../lib/json.ts'
import { type ErrorCode, errorMeaning } from '../../../protocol/errors.ts'
import { isErrorReply } from '../../../protocol/reply.ts'
import { UNAUTHENTICATED } from '../../security/unauthenticated.ts'
import { authenticate } from './authentication.ts'
import { commandOf } from './commands.ts'
import { jsonText } from './json-spacing.ts'
import { bulkBytes, errorText, type TextClient, type TextProtocol } from './protocol.ts'
import { commandNameOf, shownCommandName, splitWords, trim } from './words.ts'

const BRACE = 0x7b
/** Longer lines cannot be messages between that system's nodes. */
const MESSAGE_BYTES = 64 * 1024
const ONE_REMOVED = 0x31
const NULL = 'null'
/** There is no primary, and nothing was applied. */
const LEADERLESS: ReadonlySet<ErrorCode> = new Set(['NO_LEADER', 'NO_QUORUM', 'NOT_READY'])

type Handler = (client: TextClient, words: readonly Buffer[]) => void

export const jsonProtocol: TextProtocol = { name: 'json', repliesApart: true, line, failure }

function line(client: TextClient, bytes: Buffer, isWhole: boolean): void {
  const trimmed = trim(bytes)
  const words = splitWords(trimmed, 3)
  const [first] = words
  if (first === undefined) return client.reply(error('Empty command'))
  if (isNodeMessage(trimmed)) return client.reply(error('Unknown internal command'))
  const name = commandNameOf(first)
  if (name === 'AUTH') return authenticate(client, words, authReply)
  if (client.principal === UNAUTHENTICATED) return client.reply(failure('UNAUTHENTICATED'))
  const handler = handlers[`${name} ${words.length}`] ?? handlers[name]
  if (handler === undefined) return client.reply(error(`Unknown command: ${shownCommandName(first)}`))
  // A truncated line from a client that died must not be applied as if it were complete.
  if (!isWhole && (handler === set || handler === remove))
    return client.reply(error('The line does not end with a newline; the command was not applied'))
  const privilege = REQUIRED_PRIVILEGES[name]
  const isDenied = privilege !== undefined && client.frontend.authorize(client, privilege) !== null
  if (isDenied) client.reply(failure('FORBIDDEN'))
  else handler(client, words)
}

/** Commands that never reach the cluster are authorized as these equivalent Redis commands. */
const REQUIRED_PRIVILEGES: Readonly<Record<string, string>> = {
  STATUS: 'info',
  NODES: 'kvorum|status',
  SHUTDOWN: 'shutdown',
}

/** Keyed by command and word count, or by command alone if extra words are ignored. */
const handlers: Readonly<Record<string, Handler>> = {
  'SET 3': set,
  'GET 2': get,
  'DELETE 2': remove,
  PING: (client) => client.reply(ok({ message: 'PONG' })),
  STATUS: (client) => client.reply(ok(statusFields(client))),
  NODES: (client) => client.reply(ok({ nodes: nodes(client.status()) })),
  SHUTDOWN: shutdown,
}

function set(client: TextClient, words: readonly Buffer[]): void {
  if (isSecondary(client)) return client.reply(notPrimary('Writes'))
  const [, key, value] = words as [Buffer, Buffer, Buffer]
  client.run({
    command: commandOf(client.frontend, 'set', [key, value]),
    consistency: 'linearizable',
    answer: (result) => refusal(result) ?? ok({ message: `Key '${key}' set` }),
  })
}

function get(client: TextClient, words: readonly Buffer[]): void {
  if (isSecondary(client)) return client.reply(notPrimary('Reads'))
  const [, key] = words as [Buffer, Buffer]
  client.run({
    command: commandOf(client.frontend, 'get', [key]),
    consistency: 'linearizable',
    answer: (result) => refusal(result) ?? valueReply(key, bulkBytes(result.reply)),
  })
}

/** That system does not distinguish null from a missing key: a stored null is 'not found'. */
function valueReply(key: Buffer, value: Buffer | null): string {
  const json = value === null ? NULL : jsonText(value)
  return json === NULL ? error(`Key '${key}' not found`) : `{"status": "OK", "value": ${json}}`
}

function remove(client: TextClient, words: readonly Buffer[]): void {
  if (isSecondary(client)) return client.reply(notPrimary('Deletes'))
  const [, key] = words as [Buffer, Buffer]
  client.run({
    command: commandOf(client.frontend, 'del', [key]),
    consistency: 'linearizable',
    answer: (result) =>
      refusal(result) ?? (result.reply[1] === ONE_REMOVED ? ok({}) : object({ status: 'ERROR' })),
  })
}

function shutdown(client: TextClient): void {
  client.frontend.log('info', 'Client requested a shutdown', {
    event: 'shutdown_requested',
    client: client.peer,
  })
  client.reply(ok({ message: 'Server shutting down' }))
  client.closeAfterReplies()
  client.frontend.executor.shutdown(false)
}

function authReply(refused: ErrorCode | null): string {
  return refused === null ? ok({ message: 'Authenticated' }) : failure(refused)
}

/** A leader without a majority is not primary, so there are never two primaries. */
function isPrimary(client: TextClient): boolean {
  const { node, leader } = client.frontend.executor.position()
  return node === leader && client.status().quorum
}

/**
 * Whether another node is primary. If none is, the command waits for a leader as usual, or fails at once with the
 * reason if there is no majority.
 */
function isSecondary(client: TextClient): boolean {
  const { node, leader } = client.frontend.executor.position()
  return leader !== '' && leader !== node && client.status().quorum
}

function statusFields(client: TextClient): object {
  const { node, term } = client.frontend.executor.position()
  return { node_id: node, role: isPrimary(client) ? 'primary' : 'secondary', election_term: term }
}

/** An extension that lets a client find the primary. */
function nodes(status: NodeStatus): object[] {
  return status.peers.map(({ member, redisAddress }) => ({
    node_id: member.name,
    address: redisAddress,
    role: member.name === status.leader && status.quorum ? 'primary' : 'secondary',
  }))
}

/** That system replicated over the client port. Here no client may change a replica that way. */
function isNodeMessage(line: Buffer): boolean {
  if (line[0] !== BRACE || line.length > MESSAGE_BYTES) return false
  return parseJsonObject<{ type: unknown }>(line.toString())?.type !== undefined
}

/** Returns the error reply of a failed command, or null. That system's clients look for 'not primary'. */
function refusal({ error: code, reply }: ExecuteResult): string | null {
  if (code !== null && LEADERLESS.has(code)) {
    return failure(code, `This node is not primary: ${errorText(reply)}`)
  }
  if (code !== null) return failure(code, errorText(reply))
  return isErrorReply(reply) ? error(errorText(reply)) : null
}

/** `code` is an extension that tells applications what happened to the command. */
function failure(code: ErrorCode, text = errorMeaning(code)): string {
  return object({ status: 'ERROR', message: text, code })
}

function notPrimary(what: string): string {
  return error(`This node is not primary. ${what} not allowed.`)
}

function ok(fields: object): string {
  return object({ status: 'OK', ...fields })
}

function error(message: string): string {
  return object({ status: 'ERROR', message })
}

function object(fields: object): string {
  return jsonText(Buffer.from(JSON.stringify(fields)))
}
