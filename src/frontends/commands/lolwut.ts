/** LOLWUT: prints a random maze of slashes and the version. */
import { randomBytes } from 'node:crypto'
import { must } from '../../lib/assert.ts'
import { NOT_AN_INTEGER } from '../../protocol/arguments.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { verbatimReply } from '../../protocol/reply.ts'
import { localCommand } from '../local-command.ts'
import { REDIS_VERSION } from '../version.ts'

const COLUMNS = 48
const ROWS = 8

export const lolwut = localCommand('lolwut', {
  syntax: '[VERSION version:integer]',
  flags: ['readonly', 'fast'],
  group: 'server',
  since: '5.0.0',
  categories: ['@read', '@fast'],
  summary: 'Displays computer art and the version.',
  run: (_client, args, frontend) => {
    // Redis picks a drawing by version; here the argument is only validated.
    const isVersion = args.length > 1 && args[0]?.toString('latin1').toLowerCase() === 'version'
    if (isVersion && parseInteger(must(args[1], 'a version')) === null) return NOT_AN_INTEGER
    const rows = Array.from({ length: ROWS }, () =>
      [...randomBytes(COLUMNS)].map((byte) => (byte < 128 ? '\u2571' : '\u2572')).join(''),
    )
    const { version } = frontend.executor.status()
    return verbatimReply(
      'txt',
      `${rows.join('\n')}\n\nKvorum ver. ${version} (Redis ver. ${REDIS_VERSION})\n`,
    )
  },
})
