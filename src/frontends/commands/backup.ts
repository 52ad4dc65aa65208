/**
 * KVORUM BACKUP: the state of one moment, for `kvorum backup` to carry away: its manifest, then its tables piece by
 * piece, as fast as the client takes them and the node can spare.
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
import { CorruptError } from '../../storage/store/errors.ts'
import { type Client, localCommand } from '../client.ts'
import type { Door } from '../door.ts'

const HELP = errorReply('ERR wanted KVORUM BACKUP BEGIN | READ id table offset length | END id | LIST')
const NO_CONNECTION = errorReply(
  'ERR KVORUM BACKUP belongs to a connection, and a request has none: use the Redis port',
)
const BAD_LENGTH = errorReply(`ERR one read gives 1 to ${limits.backupReadBytes} bytes`)

export const backup = localCommand('kvorum|backup', {
  group: 'server',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  categories: ['@admin', '@slow', '@dangerous'],
  syntax: '( BEGIN | READ id:integer table:string offset:integer length:integer | END id:integer | LIST )',
  inTransaction: 'refuse',
  summary:
    'Reads the state of one moment as files, which is what kvorum backup does; LIST tells as JSON what lies in the place of --backup-to.',
  run: (client, [verb, ...args], door) => {
    if (verb?.toString().toUpperCase() === 'LIST' && args.length === 0) return list(client, door)
    // Nobody could read or end it, and it would keep its tables on this node's disk for a while.
    if (client.speaks === 'http') return NO_CONNECTION
    switch (`${verb?.toString().toUpperCase()} ${args.length}`) {
      case 'BEGIN 0':
        return begin(client, door)
      case 'READ 4':
        return read(client, args, door)
      case 'END 1':
        return end(client, args, door)
      default:
        return HELP
    }
  },
})

/** Replies the number of the backup, its head as JSON, and the manifest that names its tables. */
function begin(client: Client, door: Door): null {
  return later(client, (answer) =>
    door.backups.begin(client, (error, begun) => {
      if (error !== null) return answer(refusal(error))
      const { id, head, manifest } = begun
      answer(arrayReply([integerReply(id), textReply(JSON.stringify(head)), bulkReply(manifest)]))
    }),
  )
}

function read(client: Client, args: readonly Buffer[], door: Door): Buffer | null {
  const table = args[1]?.toString() ?? ''
  const [id, offset, length] = [args[0], args[2], args[3]].map(natural)
  if (id === undefined || offset === undefined || length === undefined) return HELP
  if (length < 1 || length > limits.backupReadBytes) return BAD_LENGTH
  return later(client, (answer) =>
    door.backups.read(client, id, { table, offset, length }, (error, bytes) => {
      if (error instanceof CorruptError) {
        answer(errorCodeReply('CORRUPT', `${table} at offset ${error.offset}: ${error.what}`))
      } else answer(error === null ? bulkReply(bytes) : refusal(error))
    }),
  )
}

function end(client: Client, [number]: readonly Buffer[], door: Door): Buffer {
  const id = natural(number)
  if (id === undefined) return HELP
  const missing = door.backups.end(client, id)
  return missing === null ? OK_REPLY : refusal(missing)
}

function list(client: Client, door: Door): null {
  return later(client, (answer) =>
    door.backupList.read((listed) =>
      answer(listed instanceof Error ? refusal(listed) : textReply(JSON.stringify(listed))),
    ),
  )
}

function natural(word: Buffer | undefined): number | undefined {
  const value = word === undefined ? null : parseInteger(word)
  return typeof value === 'number' && value >= 0 ? value : undefined
}

/** Commands behind this one are looked at once `work` has answered. */
function later(client: Client, work: (answer: (reply: Buffer) => void) => void): null {
  const promised = client.promise()
  client.block()
  work((reply) => {
    promised.answer(reply)
    client.unblock()
  })
  return null
}

/** With the first word that its kind has for Redis clients. */
function refusal(error: Error): Buffer {
  const code = errorCode(error)
  const [prefix] = code in errors ? errors[code as ErrorCode].resp.split(' ', 1) : ['ERR']
  return errorReply(`${prefix} ${error.message}`)
}
