/** What a local command is: one that the node answers itself, by a function that sees the client and the door. */
import { AssertionError } from '../lib/assert.ts'
import { shapeOf } from '../protocol/commands.ts'
import type { LocalCommandOf, RemotePartOf } from './command-index.ts'
import type { Door } from './door.ts'

export type { Answer, Client } from './connection/client.ts'

export type LocalCommand = LocalCommandOf<Door>
export type RemotePart = RemotePartOf<Door>

type LocalOptions = {
  /** protocol/command-syntax.ts; left out: no arguments. */
  readonly syntax?: string
  /** Where it does not follow from the syntax. */
  readonly arity?: number
  readonly group?: string
  readonly since?: string
  readonly summary: string
  /** Where it differs from Redis so that a user could notice: a column of docs/compatibility.md. */
  readonly note?: string
  /** What it does with its keys, as CommandSpec has it. */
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
  /** Left out by a container without a command of its own. */
  readonly run?: LocalCommand['run']
}

/** The arity of a container wants a subcommand, and an unknown one is refused before. */
function refuseContainer(): never {
  throw new AssertionError('Cannot run a container of commands')
}

/** One row of the table of local commands. */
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
