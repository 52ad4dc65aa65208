/**
 * The command table of the Sentinel port. It has none of the executor's commands, so no data is reachable through it.
 * Most clients send no password to a Sentinel. Therefore everything but SENTINEL FAILOVER is open to unauthenticated
 * clients, unless --sentinel-auth is set, and must reveal no more than the topology.
 */
import { limits } from '../../protocol/limits.ts'
import { arrayReply, errorReply, textReply } from '../../protocol/reply.ts'
import { CommandIndex } from '../command-index.ts'
import { auth, sentinelHello } from '../commands/authentication.ts'
import { client } from '../commands/client.ts'
import { quit } from '../commands/connection.ts'
import { helpReply } from '../commands/help.ts'
import { ping } from '../commands/ping.ts'
import type { FrontendContext } from '../context.ts'
import { type LocalCommand, localCommand } from '../local-command.ts'
import type { Commands } from '../registry/commands.ts'
import { NOAUTH } from '../resp/errors.ts'
import { UNAUTHENTICATED } from '../security/unauthenticated.ts'
import { sentinelCommand } from './sentinel-command.ts'
import { sentinelInfo } from './sentinel-info.ts'
import type { TopologyWatcher } from './topology-watcher.ts'

/** The subcommands that concern only the caller's connection. */
const OWN_CONNECTION = ['client|id', 'client|getname', 'client|setname', 'client|setinfo']
const TOO_MANY = errorReply(
  `ERR too many subscriptions: the limit on the Sentinel port is ${limits.sentinelSubscriptions} per connection, ` +
    `with names of up to ${limits.sentinelChannelBytes} bytes, and ${limits.sentinelPatterns} patterns in all`,
)

export function sentinelPortCommands(frontend: FrontendContext, watcher: TopologyWatcher): Commands {
  const ownConnection = client.subcommands.filter(({ spec }) => OWN_CONNECTION.includes(spec.name))
  const clientHelp = localCommand('client|help', {
    summary: 'Lists the subcommands.',
    run: () => helpReply('client', ownConnection),
  })
  const discovery = [
    sentinelCommand(frontend, watcher),
    ...[
      sentinelInfo(watcher),
      role,
      ping,
      ...subscriptions('', 'channel'),
      ...subscriptions('p', 'pattern'),
    ].map(open),
    open({ ...client, subcommands: [...ownConnection, clientHelp].map(open) }),
  ]
  const guarded = frontend.config.sentinelAuth ? discovery.map(requiringLogin) : discovery
  return new CommandIndex([], [auth, sentinelHello, quit, ...guarded], frontend.loopClock, frontend.slow)
}

function open(command: LocalCommand): LocalCommand {
  return { ...command, isOpen: true }
}

/** Any user may run the command, whatever its ACL rules are, because every application must find the master. */
function requiringLogin(command: LocalCommand): LocalCommand {
  return {
    ...command,
    subcommands: command.subcommands.map(requiringLogin),
    run: (caller, args, frontend) =>
      caller.principal === UNAUTHENTICATED ? NOAUTH : command.run(caller, args, frontend),
  }
}

const role = localCommand('role', {
  summary: 'Returns `sentinel` and the name of the master.',
  run: (_client, _args, { config }) =>
    arrayReply([textReply('sentinel'), arrayReply([textReply(config.sentinelMasterName)])]),
})

/** Events are not in the log, so subscribing needs no read barrier and works without a leader. */
function subscriptions(prefix: '' | 'p', kind: 'channel' | 'pattern'): LocalCommand[] {
  return [
    localCommand(`${prefix}subscribe`, {
      syntax: `${kind}:string...`,
      summary: 'Subscribes to events.',
      run: (caller, names, { pushes: { sentinel } }) => {
        const count = (sentinel.subscriptions.of(caller)?.size ?? 0) + names.length
        const isTooMuch =
          count > limits.sentinelSubscriptions ||
          (kind === 'pattern' &&
            sentinel.subscriptions.totalOf(kind) + names.length > limits.sentinelPatterns) ||
          names.some(({ length }) => length > limits.sentinelChannelBytes)
        return isTooMuch ? TOO_MANY : sentinel.subscribe(caller, kind, names)
      },
    }),
    localCommand(`${prefix}unsubscribe`, {
      syntax: `[${kind}:string]...`,
      summary: 'Unsubscribes from events.',
      run: (caller, names, { pushes }) => pushes.sentinel.unsubscribe(caller, kind, names),
    }),
  ]
}
