/** FUNCTION: Kvorum has no functions. Listing and deleting act on an empty set; the rest is unsupported. */
import {
  EMPTY_ARRAY_REPLY,
  errorReply,
  integerReply,
  mapReply,
  NULL_REPLY,
  OK_REPLY,
  textReply,
} from '../../protocol/reply.ts'
import { localCommand } from '../local-command.ts'
import { wrongSubcommand } from '../resp/errors.ts'
import { helpOf } from './help.ts'
import { unsupportedSubcommands } from './unsupported.ts'

const FLUSH_OPTION = errorReply('ERR FUNCTION FLUSH only supports SYNC|ASYNC option')
const NO_LIBRARY = errorReply('ERR Library not found')
const NOT_BUSY = errorReply('NOTBUSY No scripts in execution right now.')
const NO_NAME = errorReply('ERR library name argument was not given')

const NO_FUNCTIONS = mapReply(
  ['libraries_count', 'functions_count'].flatMap((name) => [textReply(name), integerReply(0)]),
)
const STATS = mapReply([
  textReply('running_script'),
  NULL_REPLY,
  textReply('engines'),
  mapReply([textReply('LUA'), NO_FUNCTIONS]),
])

const row = { group: 'scripting', since: '7.0.0' }
/** The flags that the subcommands have in Redis, because clients route by them. */
const reads = { ...row, flags: ['noscript'], categories: ['@slow', '@scripting'] }
const writes = { ...row, flags: ['write', 'noscript'], categories: ['@write', '@slow', '@scripting'] }
const whileBusy = { ...row, flags: ['noscript', 'allow_busy'], categories: ['@slow', '@scripting'] }

const list = localCommand('function|list', {
  ...reads,
  syntax: '[LIBRARYNAME library-name-pattern:string] [WITHCODE]',
  summary: 'Returns an empty list, because functions are not supported.',
  run: (_client, args) => {
    const words = args.map((arg) => arg.toString('latin1'))
    // Each may be given once.
    const options = new Set(['libraryname', 'withcode'])
    for (let i = 0; i < words.length; i++) {
      const word = (words[i] as string).toLowerCase()
      if (!options.delete(word)) return errorReply(`ERR Unknown argument ${words[i]}`)
      if (word === 'libraryname' && ++i === words.length) return NO_NAME
    }
    return EMPTY_ARRAY_REPLY
  },
})

const flush = localCommand('function|flush', {
  ...writes,
  syntax: '[( ASYNC | SYNC )]',
  summary: 'Has no effect, because functions are not supported.',
  run: (_client, args) => {
    if (args.length > 1) return wrongSubcommand('function', 'flush')
    const option = args[0]?.toString('latin1').toLowerCase() ?? 'sync'
    return option !== 'sync' && option !== 'async' ? FLUSH_OPTION : OK_REPLY
  },
})

const stats = localCommand('function|stats', {
  ...whileBusy,
  summary: 'Returns empty statistics, because functions are not supported.',
  run: () => STATS,
})

const remove = localCommand('function|delete', {
  ...writes,
  syntax: 'library-name:string',
  summary: 'Returns an error, because functions are not supported.',
  note: 'Always returns an error, because functions are not supported.',
  run: () => NO_LIBRARY,
})

const kill = localCommand('function|kill', {
  ...whileBusy,
  summary: 'Returns an error, because functions are not supported.',
  run: () => NOT_BUSY,
})

export const functions = localCommand('function', {
  ...row,
  flags: [],
  categories: ['@slow'],
  summary: 'A container for function commands.',
  subcommands: [
    list,
    flush,
    stats,
    remove,
    kill,
    ...unsupportedSubcommands('function'),
    helpOf('function', '7.0.0', '@scripting'),
  ],
})
