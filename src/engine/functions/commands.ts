/** The commands of functions: the subcommands of FUNCTION, and the list that includes FCALL. */

import { arrayReply, bulkReply, errorReply, OK_REPLY, simpleReply, textReply } from '../../protocol/reply.ts'
import { type CommandRow, command, type Execute } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { FIRST_LEVEL, FUNCTIONS_LEVEL } from '../history/versions.ts'
import { NOT_BUSY } from '../scripts/eval.ts'
import { changeLibraries } from './change-libraries.ts'
import { fcall, fcallReadOnly } from './fcall.ts'
import { decodeLibraries, encodeLibraries } from './function-dump.ts'
import { functionStatistics, listLibraries } from './function-list.ts'
import { LibraryError } from './library-error.ts'
import { libraryNameOf } from './library-header.ts'
import { type StoredLibrary, storedCodes, storedLibraries, storedLibrary } from './stored-libraries.ts'

const row = { group: 'scripting', since: '7.0.0', level: FUNCTIONS_LEVEL } as const
/** Below FUNCTIONS_LEVEL, reads find no libraries. */
const reads = {
  ...row,
  does: 'read',
  aloneLevel: FIRST_LEVEL,
  flags: ['noscript'],
  categories: ['@slow', '@scripting'],
} as const
const writes = {
  ...row,
  does: 'write',
  flags: ['write', 'noscript'],
  categories: ['@write', '@slow', '@scripting'],
} as const
const grows = { ...writes, does: 'grow', flags: ['write', 'denyoom', 'noscript'] } as const

/** No option is longer. */
const OPTION_MAX = 16
const OWNERS =
  'Only the user who loaded a library, or one with write access to all keys, can replace or delete it.'

const HELP = [
  'FUNCTION <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'LOAD [REPLACE] <code>',
  '    Add a library to the cluster, or replace the one with the same name.',
  'DELETE <library>',
  '    Remove a library and its functions.',
  'LIST [LIBRARYNAME <pattern>] [WITHCODE]',
  '    List the libraries and their functions.',
  'STATS',
  '    Count the libraries and functions.',
  'KILL',
  '    Answers that no function is running: one that runs too long ends by itself, without effect.',
  'FLUSH [ASYNC|SYNC]',
  '    Remove all libraries.',
  'DUMP',
  '    Serialize all libraries for FUNCTION RESTORE.',
  'RESTORE <payload> [FLUSH|APPEND|REPLACE]',
  '    Add the libraries of a dump. FLUSH first removes all libraries, and REPLACE those with the same names.',
  'HELP',
  '    Print this help.',
]

const load = command(1022, 'function|load', {
  ...grows,
  syntax: '[REPLACE] function-code:string',
  summary: 'Adds a library of functions.',
  note: `Libraries are replicated. ${OWNERS}`,
  execute: replying((context, args) => {
    const code = args.at(-1) as Buffer
    const unknown = args.slice(0, -1).find((option) => optionOf(option) !== 'replace')
    if (unknown !== undefined) throw new LibraryError(`Unknown option given: ${unknown.toString('latin1')}`)
    const name = libraryNameOf(code)
    const old = storedLibrary(context, name)
    if (old !== null && args.length === 1) throw new LibraryError(`Library '${name}' already exists`)
    changeLibraries(context, old === null ? [] : [old], [code])
    return textReply(name)
  }),
})

const remove = command(1023, 'function|delete', {
  ...writes,
  syntax: 'library-name:string',
  summary: 'Removes a library and its functions.',
  note: OWNERS,
  execute: replying((context, [name]) => {
    const library = storedLibrary(context, (name as Buffer).toString('latin1'))
    if (library === null) throw new LibraryError('Library not found')
    changeLibraries(context, [library], [])
    return OK_REPLY
  }),
})

const flush = command(1024, 'function|flush', {
  ...writes,
  syntax: '[( ASYNC | SYNC )]',
  summary: 'Removes all libraries.',
  execute: replying((context, args) => {
    const refusal = refuseFlushOptions(args)
    if (refusal !== null) return refusal
    changeLibraries(context, storedLibraries(context), [])
    return OK_REPLY
  }),
})

const restore = command(1025, 'function|restore', {
  ...grows,
  syntax: 'serialized-value:string [( FLUSH | APPEND | REPLACE )]',
  summary: 'Adds the libraries of a dump.',
  execute: replying((context, args) => {
    if (args.length > 2) return tooManyArguments('restore')
    const policy = optionOf(args[1]) ?? 'append'
    if (!['flush', 'append', 'replace'].includes(policy))
      throw new LibraryError('Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.')
    const codes = decodeLibraries(context, args[0] as Buffer)
    changeLibraries(context, displacedBy(context, codes, policy), codes)
    return OK_REPLY
  }),
})

const dump = command(1026, 'function|dump', {
  ...reads,
  syntax: '',
  summary: 'Serializes all libraries, in the format of Redis.',
  execute: (context) => bulkReply(encodeLibraries(storedCodes(context, storedLibraries(context)))),
})

const list = command(1027, 'function|list', {
  ...reads,
  syntax: '[LIBRARYNAME library-name-pattern:string] [WITHCODE]',
  summary: 'Lists the libraries and their functions.',
  execute: replying(listLibraries),
})

const stats = command(1028, 'function|stats', {
  ...reads,
  syntax: '',
  summary: 'Counts the libraries and functions.',
  note: '`running_script` is always null.',
  flags: ['noscript', 'allow_busy'],
  execute: functionStatistics,
})

const kill = command(1029, 'function|kill', {
  ...reads,
  syntax: '',
  summary: 'Returns NOTBUSY, because a function that runs too long is stopped automatically.',
  note: 'Always returns `NOTBUSY`. A function that runs too long is stopped automatically.',
  flags: ['noscript', 'allow_busy'],
  execute: () => NOT_BUSY,
})

const help = command(1030, 'function|help', {
  ...reads,
  syntax: '',
  summary: 'Lists the subcommands of FUNCTION.',
  flags: ['loading', 'stale'],
  execute: () => arrayReply(HELP.map(simpleReply)),
})

export const functionCommands: readonly CommandRow[] = [
  fcall,
  fcallReadOnly,
  load,
  remove,
  flush,
  restore,
  dump,
  list,
  stats,
  kill,
  help,
]

/** The error reply for the arguments of FUNCTION FLUSH; null if they are valid. */
function refuseFlushOptions(args: readonly Buffer[]): Buffer | null {
  if (args.length > 1) return tooManyArguments('flush')
  const isKnown = ['sync', 'async'].includes(optionOf(args[0]) ?? 'sync')
  return isKnown ? null : errorReply('ERR FUNCTION FLUSH only supports SYNC|ASYNC option')
}

/** The stored libraries that must go for those of a dump. */
function displacedBy(context: CommandContext, codes: readonly Buffer[], policy: string): StoredLibrary[] {
  const names = new Set<string>()
  for (const name of codes.map(libraryNameOf)) {
    if (names.has(name)) throw new LibraryError(`Library '${name}' already exists`)
    names.add(name)
  }
  const displaced = storedLibraries(context).filter(({ name }) => policy === 'flush' || names.has(name))
  const [first] = displaced
  if (policy === 'append' && first !== undefined)
    throw new LibraryError(`Library ${first.name} already exists`)
  return displaced
}

function replying(execute: Execute): Execute {
  return (context, args) => {
    try {
      return execute(context, args)
    } catch (error) {
      if (error instanceof LibraryError) return error.reply
      throw error
    }
  }
}

function optionOf(word: Buffer | undefined): string | undefined {
  return word?.toString('latin1', 0, OPTION_MAX).toLowerCase()
}

function tooManyArguments(subcommand: string): Buffer {
  return errorReply(
    `ERR unknown subcommand or wrong number of arguments for '${subcommand}'. Try FUNCTION HELP.`,
  )
}
