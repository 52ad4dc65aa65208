/** Local commands: commands that the node answers itself, with access to the client and the frontend context. */
import { AssertionError } from '../lib/assert.ts'
import { shapeOf } from '../protocol/commands.ts'
import type { LocalCommandOf, RemotePartOf } from './command-index.ts'
import type { RedisClient } from './connection/client.ts'
import type { FrontendContext } from './context.ts'

export type { DeferredReply, RedisClient } from './connection/client.ts'

export type LocalCommand = LocalCommandOf<FrontendContext>
export type RemotePart = RemotePartOf<FrontendContext>

type LocalOptions = {
  /** See protocol/command-syntax.ts. The default is no arguments. */
  readonly syntax?: string
  /** Needed only if it does not follow from the syntax. */
  readonly arity?: number
  readonly group?: string
  readonly since?: string
  readonly summary: string
  /** User-visible differences from Redis, shown in docs/reference/redis.md. */
  readonly note?: string
  /** How the command uses its keys, as in CommandSpec. */
  readonly uses?: string
  readonly flags?: readonly string[]
  readonly categories?: readonly string[]
  readonly inTransaction?: LocalCommand['inTransaction']
  readonly isOpen?: boolean
  readonly subcommands?: readonly LocalCommand[]
  readonly refusal?: Buffer
  readonly isForConnections?: boolean
  readonly remote?: RemotePart
  readonly runAtRead?: LocalCommand['runAtRead']
  /** Omitted for a container that has only subcommands. */
  readonly run?: LocalCommand['run']
}

/** Unreachable: a container's arity requires a subcommand, and unknown ones are rejected earlier. */
function refuseContainer(): never {
  throw new AssertionError('Cannot run a container of commands')
}

/** Defines a local command. */
export function localCommand(name: string, options: LocalOptions): LocalCommand {
  const shape = shapeOf(name, options.syntax ?? '')
  const arity = options.run === undefined && options.subcommands !== undefined ? -2 : shape.arity
  return {
    spec: {
      ...shape,
      name,
      code: 0,
      arity: options.arity ?? arity,
      kind: 'local',
      flags: options.flags ?? ['loading', 'stale'],
      categories: options.categories ?? ['@connection', '@fast'],
      group: options.group ?? 'connection',
      since: options.since ?? '1.0.0',
      summary: options.summary,
      note: options.note ?? '',
      uses: options.uses ?? '',
      level: 0,
    },
    run: options.run ?? refuseContainer,
    inTransaction: options.inTransaction ?? 'queue',
    isOpen: options.isOpen ?? false,
    subcommands: options.subcommands ?? [],
    refusal: options.refusal ?? null,
    isForConnections: options.isForConnections ?? false,
    remote: options.remote ?? null,
    runAtRead: options.runAtRead ?? null,
  }
}

/** Reserves a reply slot and blocks later commands on the connection until the returned function fills it. */
export function blockUntilReply(client: RedisClient): (reply: Buffer) => void {
  const slot = client.deferReply()
  client.block()
  return (reply) => {
    slot.answer(reply)
    client.unblock()
  }
}
