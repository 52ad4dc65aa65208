/** FCALL and FCALL_RO. A function runs like a script, on a library that is as it was after loading. */

import { must } from '../../lib/assert.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, errorReply } from '../../protocol/reply.ts'
import { command } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { admitsScript, CACHE_FULL } from '../eviction/refusal.ts'
import { FUNCTIONS_LEVEL } from '../history/versions.ts'
import { RUN_FLAGS, refuseKeyCount, runScript } from '../scripts/eval.ts'
import { LIBRARY_CHUNK } from './load-library.ts'
import { libraryOfFunction, loadedLibrary } from './stored-libraries.ts'

const NOT_FOUND = errorReply('ERR Function not found')
const BAD_KEY_COUNT = errorReply('ERR Bad number of keys provided')
const MAY_WRITE = errorReply('ERR Can not execute a script with write flag using *_ro command.')
const DISK_FULL = errorCodeReply('DISK_FULL')

const row = {
  group: 'scripting',
  syntax: 'function:string numkeys:integer [key:key]... [arg:string]...',
  since: '7.0.0',
  runsCommands: true,
  level: FUNCTIONS_LEVEL,
  categories: ['@slow', '@scripting'],
} as const

export const fcall = command(1020, 'fcall', {
  ...row,
  does: 'write',
  summary: 'Calls a function of a library.',
  note: 'A library keeps no state between calls. A function that exceeds the cost limit is rolled back.',
  flags: RUN_FLAGS,
  execute: (context, args) => call(context, args, false),
})

export const fcallReadOnly = command(1021, 'fcall_ro', {
  ...row,
  does: 'read',
  summary: 'Calls a function that has the flag no-writes.',
  flags: ['readonly', ...RUN_FLAGS],
  execute: (context, args) => call(context, args, true),
})

function call(context: CommandContext, args: readonly Buffer[], isRead: boolean): Buffer {
  const [given, keyCount] = args as [Buffer, Buffer]
  if (given.length > limits.functionNameBytes) return NOT_FOUND
  const wanted = given.toString('latin1').toLowerCase()
  const library = libraryOfFunction(context, wanted)
  if (library === null) return NOT_FOUND
  const count = parseInteger(keyCount)
  if (count === null) return BAD_KEY_COUNT
  const refusal = refuseKeyCount(count, args)
  if (refusal !== null) return refusal
  const { functions, tables } = loadedLibrary(context, library)
  const { name, flags, callback } = must(functions.get(wanted), 'a stored function')
  const isReadOnly = flags.includes('no-writes')
  if (isRead && !isReadOnly) return MAY_WRITE
  // R6: as in Redis, a function that may write does not start, rather than fail halfway.
  if (context.growthRefused && !isReadOnly && !flags.includes('allow-oom')) return DISK_FULL
  if (!admitsScript(context, flags)) return CACHE_FULL
  const end = 2 + Number(count)
  return runScript(context, {
    name,
    main: callback,
    keys: args.slice(2, end),
    args: args.slice(end),
    isReadOnly,
    library: { chunk: LIBRARY_CHUNK, tables },
  })
}
