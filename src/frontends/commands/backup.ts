/**
 * KVORUM BACKUP: streams a consistent snapshot to `kvorum backup`, first the manifest and then the SSTables in chunks,
 * as fast as the client reads and the node can afford.
 */
import { errorCode } from '../../lib/coded-error.ts'
import { type ErrorCode, errors } from '../../protocol/errors.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { limits } from '../../protocol/limits.ts'
import {
  arrayReply,
  bulkReply,
  errorCodeReply,
  errorReply,
  integerReply,
  OK_REPLY,
  textReply,
} from '../../protocol/reply.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import type { FrontendContext } from '../context.ts'
import { blockUntilReply, localCommand, type RedisClient } from '../local-command.ts'

const HELP = errorReply('ERR usage: KVORUM BACKUP BEGIN | READ id table offset length | END id | LIST')
const NO_CONNECTION = errorReply('ERR KVORUM BACKUP is not available over HTTP; use the Redis port')
const BAD_LENGTH = errorReply(`ERR length must be between 1 and ${limits.backupReadBytes} bytes`)

export const backup = localCommand('kvorum|backup', {
  group: 'server',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  categories: ['@admin', '@slow', '@dangerous'],
  syntax: '( BEGIN | READ id:integer table:string offset:integer length:integer | END id:integer | LIST )',
  inTransaction: 'refuse',
  summary:
    'Reads a consistent snapshot as files, for use by kvorum backup. LIST returns the contents of the --backup-to destination as JSON.',
  run: (client, [subcommand, ...args], frontend) => {
    if (subcommand?.toString().toUpperCase() === 'LIST' && args.length === 0) return list(client, frontend)
    // Without a connection nobody could read or end the backup, and it would pin its SSTables for a while.
    if (client.speaks === 'http') return NO_CONNECTION
    switch (`${subcommand?.toString().toUpperCase()} ${args.length}`) {
      case 'BEGIN 0':
        return begin(client, frontend)
      case 'READ 4':
        return read(client, args, frontend)
      case 'END 1':
        return end(client, args, frontend)
      default:
        return HELP
    }
  },
})

/** Replies with the backup's id, its header as JSON, and the manifest that lists its SSTables. */
function begin(client: RedisClient, frontend: FrontendContext): null {
  const answer = blockUntilReply(client)
  frontend.backups.begin(client, (error, begun) => {
    if (error !== null) return answer(refusal(error))
    const { id, head, manifest } = begun
    // An older `kvorum backup` finds no header, and reports an unsupported format rather than a damaged manifest.
    const fields = head.shards === undefined ? head : { sharded: head }
    answer(arrayReply([integerReply(id), textReply(JSON.stringify(fields)), bulkReply(manifest)]))
  })
  return null
}

function read(client: RedisClient, args: readonly Buffer[], frontend: FrontendContext): Buffer | null {
  const table = args[1]?.toString() ?? ''
  const [id, offset, length] = [args[0], args[2], args[3]].map(natural)
  if (id === undefined || offset === undefined || length === undefined) return HELP
  if (length < 1 || length > limits.backupReadBytes) return BAD_LENGTH
  const answer = blockUntilReply(client)
  frontend.backups.read(client, id, { table, offset, length }, (error, bytes) => {
    if (error instanceof CorruptError) {
      answer(errorCodeReply('CORRUPT', `${table} at offset ${error.offset}: ${error.what}`))
    } else answer(error === null ? bulkReply(bytes) : refusal(error))
  })
  return null
}

function end(client: RedisClient, [number]: readonly Buffer[], frontend: FrontendContext): Buffer {
  const id = natural(number)
  if (id === undefined) return HELP
  const missing = frontend.backups.end(client, id)
  return missing === null ? OK_REPLY : refusal(missing)
}

function list(client: RedisClient, frontend: FrontendContext): null {
  const answer = blockUntilReply(client)
  frontend.backupList.read((listed) =>
    answer(listed instanceof Error ? refusal(listed) : textReply(JSON.stringify(listed))),
  )
  return null
}

function natural(word: Buffer | undefined): number | undefined {
  const value = word === undefined ? null : parseInteger(word)
  return typeof value === 'number' && value >= 0 ? value : undefined
}

/** Builds an error reply with the Redis prefix of the error's code. */
function refusal(error: Error): Buffer {
  const code = errorCode(error)
  const [prefix] = code in errors ? errors[code as ErrorCode].resp.split(' ', 1) : ['ERR']
  return errorReply(`${prefix} ${error.message}`)
}
