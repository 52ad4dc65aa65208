/** The function libraries of an export. Only an RDB file of all keys has them, and other exports warn of them. */
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { quoteValue } from '../bad-input.ts'
import type { ExportOptions } from '../options.ts'
import { keyspaceTasksOf, type TransferTask } from '../task.ts'
import { isError, type JsonWord, KeyCommands } from './key-commands.ts'
import { bytesIn } from './key-listing.ts'

interface ListedLibrary {
  readonly library_name: string
  readonly library_code: JsonWord
}

/** Returns the code of each library to write. */
export async function exportedLibraries(
  task: TransferTask,
  options: ExportOptions,
  isRdb: boolean,
): Promise<Buffer[]> {
  const { tally } = task
  const isSelection = [options.match, options.database, options.type].some((flag) => flag !== undefined)
  const libraries = new Map<string, Buffer>()
  for (const { link } of await keyspaceTasksOf(task, options)) {
    const commands = new KeyCommands(link)
    const listed = await listLibraries(commands).catch((error: Error) => {
      if (error instanceof CliError && error.exitCode === exitCodes.forbidden) return { error: error.message }
      throw error
    })
    if (isError(listed) && isRdb && !isSelection) tally.warn(`Functions were not exported (${listed.error})`)
    for (const { library_name: name, library_code } of isError(listed) ? [] : listed) {
      const [code, known] = [bytesIn(library_code), libraries.get(name)]
      if (known === undefined) libraries.set(name, code)
      else if (!known.equals(code))
        tally.warn('The shards have different code for a library, and the first counts', quoteValue(name))
    }
  }
  if (isRdb && !isSelection) return [...libraries.values()]
  const warning = isRdb
    ? 'Functions are not exported if keys are selected'
    : 'Functions are exported only to RDB files'
  for (const name of libraries.keys()) tally.warn(warning, `library ${quoteValue(name)}`)
  return []
}

async function listLibraries(
  commands: KeyCommands,
): Promise<readonly ListedLibrary[] | { readonly error: string }> {
  return (await commands.tryRead(0, ['FUNCTION', 'LIST', 'WITHCODE'])) as readonly ListedLibrary[]
}
