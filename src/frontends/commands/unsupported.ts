/** Unsupported Redis commands, whose error names an alternative. They are listed in redis-commands.ts. */
import { errorReply } from '../../protocol/reply.ts'
import { type LocalCommand, localCommand } from '../local-command.ts'
import { refusalText, refusedCommands } from '../registry/redis-commands.ts'

function refusal(name: string, reply: Buffer): LocalCommand {
  return localCommand(name, {
    syntax: '[argument:string]...',
    group: 'server',
    flags: ['noscript', 'stale'],
    categories: ['@slow'],
    refusal: reply,
    inTransaction: 'refuse',
    summary: 'Not supported.',
    run: () => reply,
  })
}

function refusalsBy(isSelected: (name: string) => boolean): LocalCommand[] {
  return refusedCommands.flatMap((row) =>
    row.names
      .split(' ')
      .filter(isSelected)
      .map((name) => refusal(name, errorReply(refusalText(name, row)))),
  )
}

/** The unsupported top-level commands. */
export const unsupportedCommands: readonly LocalCommand[] = refusalsBy((name) => !name.includes('|'))

/** The unsupported subcommands of a container. */
export function unsupportedSubcommands(container: string): LocalCommand[] {
  return refusalsBy((name) => name.startsWith(`${container}|`))
}
