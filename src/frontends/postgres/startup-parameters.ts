/** The parameters of a startup message: the user, the database, and the settings of the session. */
import { SqlFailure } from '../../sql/errors/failure.ts'
import { physicalReplication } from '../../sql/parser/replication-commands.ts'
import { type MessageReader, protocolViolation } from './message-reader.ts'

/** A word of `options`, in which a backslash escapes the next character. */
const OPTION_WORD = /(?:\\.|[^\s\\])+/gs
const OPTION = /^(?:-c|--)([^=]+)=(.*)$/s
const IS_FALSE = /^(?:false|off|no|0)$/i

export interface StartupParameters {
  readonly user: string
  readonly database: string
  readonly settings: ReadonlyMap<string, string>
  /** D7: the client has asked for `replication=database`. */
  readonly isReplication?: boolean
  /** The protocol extensions that the client asked for. None is supported. */
  readonly extensions: readonly string[]
}

/** Reads the rest of the message after the protocol version. */
export function readStartupParameters(input: MessageReader): StartupParameters {
  const given = new Map<string, string>()
  for (let name = input.string(); name !== ''; name = input.string()) given.set(name, input.string())
  input.finish()
  const take = (name: string): string => {
    const value = given.get(name) ?? ''
    given.delete(name)
    return value
  }
  const user = take('user')
  if (user === '')
    throw new SqlFailure('LOGIN_REFUSED', ['no PostgreSQL user name specified in startup packet'])
  const database = take('database') || user
  const replication = take('replication') || 'false'
  const isReplication = replication === 'database'
  if (!isReplication && !IS_FALSE.test(replication)) throw physicalReplication()
  const extensions = [...given.keys()].filter((name) => name.startsWith('_pq_.'))
  for (const name of extensions) given.delete(name)
  const options = settingsIn(take('options'))
  return { user, database, isReplication, settings: new Map([...options, ...given]), extensions }
}

/** Parses `-c name=value` and `--name=value`. */
function settingsIn(options: string): [string, string][] {
  const words = (options.match(OPTION_WORD) ?? []).map((word) => word.replace(/\\(.)/gs, '$1'))
  const settings: [string, string][] = []
  for (let at = 0; at < words.length; at++) {
    const word = words[at] === '-c' ? `-c${words[++at] ?? ''}` : (words[at] as string)
    const [, name, value = ''] = OPTION.exec(word) ?? []
    if (name === undefined)
      throw protocolViolation(`invalid command-line argument for server process: ${word}`)
    settings.push([name.replaceAll('-', '_'), value])
  }
  return settings
}
