/** The replies of FUNCTION LIST and FUNCTION STATS. */
import { fromByteString } from '../../lib/bytes.ts'
import { globMatches } from '../../protocol/glob.ts'
import {
  arrayReply,
  bulkReply,
  integerReply,
  mapReply,
  NULL_REPLY,
  setReply,
  simpleReply,
  textReply,
} from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'
import { LibraryError } from './library-error.ts'
import type { FunctionInfo } from './loaded-library.ts'
import { storedCodes, storedLibraries } from './stored-libraries.ts'

const ENGINE = 'LUA'

export function listLibraries(context: CommandContext, args: readonly Buffer[]): Buffer {
  const { pattern, withCode } = parseOptions(args)
  const libraries = storedLibraries(context).filter(
    ({ name }) => pattern === null || globMatches(pattern, fromByteString(name.toLowerCase()), context.meter),
  )
  const codes = withCode ? storedCodes(context, libraries) : []
  return arrayReply(
    libraries.map(({ name, functions }, i) =>
      fieldsReply({
        library_name: textReply(name),
        engine: textReply(ENGINE),
        functions: arrayReply(functions.map(functionReply)),
        ...(withCode ? { library_code: bulkReply(codes[i] as Buffer) } : {}),
      }),
    ),
  )
}

/** No function can be running while this command executes. */
export function functionStatistics({ libraries: { totals } }: CommandContext): Buffer {
  const counts = fieldsReply({
    libraries_count: integerReply(totals.libraries),
    functions_count: integerReply(totals.functions),
  })
  return fieldsReply({ running_script: NULL_REPLY, engines: fieldsReply({ [ENGINE]: counts }) })
}

/** The pattern ignores case, so it is returned in lower case. */
function parseOptions(args: readonly Buffer[]): { pattern: Buffer | null; withCode: boolean } {
  let pattern: Buffer | null = null
  let withCode = false
  for (let i = 0; i < args.length; i++) {
    const word = (args[i] as Buffer).toString('latin1')
    if (!withCode && /^withcode$/i.test(word)) withCode = true
    else if (pattern === null && /^libraryname$/i.test(word)) {
      const given = args[++i]
      if (given === undefined) throw new LibraryError('library name argument was not given')
      pattern = fromByteString(given.toString('latin1').toLowerCase())
    } else throw new LibraryError(`Unknown argument ${word}`)
  }
  return { pattern, withCode }
}

function functionReply({ name, description, flags }: FunctionInfo): Buffer {
  return fieldsReply({
    name: textReply(name),
    description: description === null ? NULL_REPLY : bulkReply(fromByteString(description)),
    flags: setReply(flags.map(simpleReply)),
  })
}

function fieldsReply(fields: Readonly<Record<string, Buffer>>): Buffer {
  return mapReply(Object.entries(fields).flatMap(([name, value]) => [textReply(name), value]))
}
