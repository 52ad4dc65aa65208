/** The HELP subcommand of a container, generated from its other subcommands. */
import { displaySyntax } from '../../protocol/command-syntax.ts'
import { arrayReply, simpleReply } from '../../protocol/reply.ts'
import { type LocalCommand, localCommand } from '../local-command.ts'
import { supportedSubcommands } from '../registry/commands.ts'

/** Lists the subcommands that the container has at the time of the call. `further` adds ACL categories. */
export function helpOf(container: string, since: string, ...further: string[]): LocalCommand {
  return localCommand(`${container}|help`, {
    group: 'server',
    since,
    flags: ['loading', 'stale'],
    categories: ['@slow', ...further],
    summary: 'Lists the subcommands.',
    run: (_client, _args, frontend) => {
      const entry = frontend.commands.byName.get(container)
      return helpReply(container, entry === undefined ? [] : supportedSubcommands(entry))
    },
  })
}

export function helpReply(container: string, subcommands: readonly Pick<LocalCommand, 'spec'>[]): Buffer {
  const title = `${container.toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`
  const lines = subcommands.flatMap(({ spec }) => {
    const sub = spec.name.slice(spec.name.indexOf('|') + 1).toUpperCase()
    return [`${sub} ${displaySyntax(spec.syntax)}`.trimEnd(), `    ${spec.summary}`]
  })
  return arrayReply([title, ...lines].map(simpleReply))
}
