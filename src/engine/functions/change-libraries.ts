/**
 * The one change that FUNCTION LOAD, DELETE, FLUSH and RESTORE make: some libraries are removed and others are added.
 * All checks precede the first write, so a rejected change leaves everything as it was.
 */
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { errorReply } from '../../protocol/reply.ts'
import { accountKey, decodeAccount, ownerOf } from '../accounts/account.ts'
import type { CommandContext } from '../context.ts'
import { type LibraryUsage, usageOf } from './libraries.ts'
import { checkLimit, LibraryError } from './library-error.ts'
import { loadLibrary } from './load-library.ts'
import { libraryOfFunction, removeLibrary, type StoredLibrary, storeLibrary } from './stored-libraries.ts'

const EVERY_KEY = Buffer.alloc(0)
const REMEDY = '; remove unused libraries with FUNCTION DELETE'

/** `codes` are the libraries to add. Their names are distinct, and unused once `removed` are gone. */
export function changeLibraries(
  context: CommandContext,
  removed: readonly StoredLibrary[],
  codes: readonly Buffer[],
): void {
  if (removed.length === 0 && codes.length === 0) return
  const owner = callerOf(context)
  let { totals } = context.libraries
  for (const library of removed) {
    authorize(context, owner, library)
    totals = sum(totals, library.usage, -1)
  }
  const added = codes.map((code) => {
    const loaded = loadLibrary(code, context.meter)
    const { name, heapBytes, runCost } = loaded
    const functions = [...loaded.functions.values()]
    const usage = { libraries: 1, functions: functions.length, codeBytes: code.length, heapBytes, runCost }
    totals = sum(totals, usage, 1)
    checkTotals(totals)
    return { stored: { name, owner, usage, functions }, loaded, code }
  })
  checkFunctionNames(
    context,
    removed,
    added.flatMap(({ stored }) => stored.functions.map(({ name }) => name)),
  )
  for (const library of removed) removeLibrary(context, library)
  for (const { stored, loaded, code } of added) storeLibrary(context, stored, loaded, code)
  context.libraries.totals = totals
  context.touch()
}

function callerOf({ account, rows }: CommandContext): string {
  return account === '' ? '' : ownerOf(decodeAccount(account, must(rows.get(accountKey(account)), 'account')))
}

/**
 * A function runs with the privileges of its caller. Whoever replaces it can therefore reach every key that any caller
 * can, and only an account that may write all keys gains no keys by that.
 */
function authorize(
  { rules, findCommand }: CommandContext,
  caller: string,
  { name, owner }: StoredLibrary,
): void {
  if (rules === null || caller === owner || rules.covers(must(findCommand('set'), 'SET'), EVERY_KEY)) return
  const problem = `Library '${name}' was loaded by another user`
  throw new LibraryError(
    errorReply(`NOPERM ${problem}: replacing or deleting it requires write access to all keys`),
  )
}

function sum(totals: LibraryUsage, usage: LibraryUsage, sign: 1 | -1): LibraryUsage {
  return usageOf((name) => totals[name] + sign * usage[name])
}

function checkTotals({ libraries, functions, codeBytes, heapBytes, runCost }: LibraryUsage): void {
  checkLimit('there would be', libraries, 'libraries', limits.libraries, REMEDY)
  checkLimit('there would be', functions, 'functions', limits.functions, REMEDY)
  checkLimit('all libraries would have', codeBytes, 'bytes of code', limits.libraryTotalBytes, REMEDY)
  checkLimit('all libraries would take', heapBytes, 'bytes of memory', limits.libraryMemoryBytes, REMEDY)
  checkLimit('loading all libraries would cost', runCost, 'units', limits.libraryLoadCost, REMEDY)
}

function checkFunctionNames(
  context: CommandContext,
  removed: readonly StoredLibrary[],
  names: readonly string[],
): void {
  context.rows.needEach(names, (name) => libraryOfFunction(context, name))
  const freed = new Set(removed.map(({ name }) => name))
  const seen = new Set<string>()
  for (const name of names) {
    const holder = libraryOfFunction(context, name)
    if (seen.has(name.toLowerCase()) || (holder !== null && !freed.has(holder)))
      throw new LibraryError(`Function ${name} already exists`)
    seen.add(name.toLowerCase())
  }
}
