/** The ACL command: users and their privileges. */
import { randomBytes } from 'node:crypto'
import { NOT_AN_INTEGER } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import {
  arrayReply,
  bulkReply,
  errorReply,
  integerReply,
  mapReply,
  OK_REPLY,
  textReply,
} from '../../../protocol/reply.ts'
import type { FrontendContext } from '../../context.ts'
import { localCommand } from '../../local-command.ts'
import { supportedSubcommands } from '../../registry/commands.ts'
import type { AclLogEntry } from '../../stats/acl-log.ts'
import { helpOf } from '../help.ts'
import { unsupportedSubcommands } from '../unsupported.ts'
import { adminRow, row } from './options.ts'
import { userCommands } from './users.ts'

const DEFAULT_COUNT = 10

const log = localCommand('acl|log', {
  ...adminRow,
  syntax: '[( count:integer | RESET )]',
  summary: 'Lists the ACL denials on this node, newest first. The default count is 10.',
  note: 'Denials inside scripts are not logged. `client-info` contains only the address and the user.',
  run: (_client, [word], { gate: { aclLog }, clock }) => {
    if (word?.toString('latin1').toLowerCase() === 'reset') {
      aclLog.clear()
      return OK_REPLY
    }
    const count = word === undefined ? DEFAULT_COUNT : parseInteger(word)
    if (count === null || count < 0) return NOT_AN_INTEGER
    const nowMs = clock.wallMs()
    return arrayReply(aclLog.entries.slice(0, Number(count)).map((entry) => entryReply(entry, nowMs)))
  },
})

/** As in Redis, GENPASS returns 256 bits by default and at most 4096. */
const PASSWORD_BITS = 256
const PASSWORD_BITS_MAX = 4096

const whoami = localCommand('acl|whoami', {
  ...row,
  summary: 'Returns the user name of this connection.',
  run: (client) => textReply(client.principal.name),
})

const cat = localCommand('acl|cat', {
  ...row,
  syntax: '[category:string]',
  summary: 'Lists the ACL categories, or the commands in one category.',
  note: 'Covers only the commands that Kvorum supports.',
  run: (_client, args, frontend) => {
    const [category] = args
    if (category === undefined) return arrayReply([...categoriesOf(frontend).keys()].sort().map(textReply))
    const name = category.toString('latin1').toLowerCase()
    const names = categoriesOf(frontend).get(name)
    if (names === undefined) return errorReply(`ERR Unknown category '${name}'`)
    return arrayReply(names.map(textReply))
  },
})

const genpass = localCommand('acl|genpass', {
  ...row,
  syntax: '[bits:integer]',
  summary: 'Generates a random password in hexadecimal. The default length is 256 bits.',
  run: (_client, args) => {
    const bits = args.length === 0 ? PASSWORD_BITS : parseInteger(args[0] as Buffer)
    if (bits === null) return NOT_AN_INTEGER
    if (bits <= 0 || bits > PASSWORD_BITS_MAX) {
      return errorReply(
        'ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096',
      )
    }
    const digits = Math.ceil(Number(bits) / 4)
    return textReply(
      randomBytes(Math.ceil(digits / 2))
        .toString('hex')
        .slice(0, digits),
    )
  },
})

export const acl = localCommand('acl', {
  ...row,
  flags: [],
  summary: 'A container for access control commands.',
  subcommands: [
    whoami,
    ...userCommands,
    log,
    cat,
    genpass,
    ...unsupportedSubcommands('acl'),
    helpOf('acl', '6.0.0'),
  ],
})

/** Command names by category, without '@'. */
function categoriesOf(frontend: FrontendContext): Map<string, string[]> {
  const found = new Map<string, string[]>()
  for (const { spec } of frontend.commands.supported.flatMap((entry) => [
    entry,
    ...supportedSubcommands(entry),
  ])) {
    for (const category of spec.categories) {
      const name = category.slice(1)
      found.set(name, [...(found.get(name) ?? []), spec.name])
    }
  }
  return found
}

function entryReply(entry: AclLogEntry, nowMs: number): Buffer {
  const { count, reason, context, object, user, peer, id, createdMs, updatedMs } = entry
  return mapReply([
    ...[textReply('count'), integerReply(count)],
    ...[textReply('reason'), textReply(reason)],
    ...[textReply('context'), textReply(context)],
    ...[textReply('object'), bulkReply(Buffer.from(object, 'latin1'))],
    ...[textReply('username'), textReply(user)],
    ...[textReply('age-seconds'), textReply(String((nowMs - updatedMs) / 1000))],
    ...[textReply('client-info'), textReply(`addr=${peer} user=${user}`)],
    ...[textReply('entry-id'), integerReply(id)],
    ...[textReply('timestamp-created'), integerReply(Math.floor(createdMs))],
    ...[textReply('timestamp-last-updated'), integerReply(Math.floor(updatedMs))],
  ])
}
