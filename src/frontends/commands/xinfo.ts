/** XINFO: adds the unsupported consumer group subcommands to the executor's (engine/values/stream/info.ts). */
import { localCommand } from '../local-command.ts'
import { unsupportedSubcommands } from './unsupported.ts'

export const xinfo = localCommand('xinfo', {
  group: 'stream',
  since: '5.0.0',
  flags: [],
  categories: ['@slow'],
  summary: 'A container for stream introspection commands.',
  subcommands: unsupportedSubcommands('xinfo'),
})
