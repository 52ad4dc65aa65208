/** The URL of a PostgreSQL server to import from. Its password is kept apart from everything that may be shown. */
import { existsSync } from 'node:fs'
import { CliError, usageError } from '../../remote/cli-error.ts'
import { resolveParameters, type SourceParameters } from './source-parameters.ts'

export interface PostgresUrl {
  /** The server and database, for messages. */
  readonly name: string
  /** The URL for pg_dump. It has no password, and has the variables that an older libpq would ignore as parameters. */
  readonly text: string
  /** These include the host, port, user and dbname. */
  readonly parameters: SourceParameters
  /** If it is empty, PGPASSWORD and the password file apply. */
  readonly password: string
}

export function isPostgresUrl(text: string): boolean {
  return /^postgres(?:ql)?:\/\//i.test(text)
}

/** Keywords as in libpq, JDBC and .NET, or a URL with a password that follows other text. */
const CONNECTION_STRING = /(?:^|[\s;?&])(?:host|hostaddr|dbname|service|password)\s*=|.:\/\/.*:.*@/is

/** Such a text must not be taken for the name of a file, because errors would show its password. */
export function refuseConnectionString(text: string): void {
  if (!CONNECTION_STRING.test(text) || /^[\w+.-]{2,}:\//.test(text) || existsSync(text)) return
  throw usageError(
    'The source is not a file, and a connection string must be a URL',
    'kvorum import postgres://user@host:5432/database, with the password in KVORUM_SOURCE_PASSWORD',
  )
}

/** Errors never quote the text: in a malformed URL, any part could be the password. */
export function postgresUrl(text: string, env = process.env): PostgresUrl {
  // This hides the arguments from `ps`.
  if (/:.*:.*@|(?:password|secret|_key)=/.test(text)) process.title = 'kvorum'
  try {
    // After a password with one of these characters, its parts would be taken for the host and the database.
    if (!/^\w+:\/\/.*[/?#].*@|#/s.test(text)) return withoutPassword(new URL(text), env)
  } catch (error) {
    // What looks like the name of a parameter may be the rest of a password.
    if (error instanceof CliError)
      throw /[?&]password=.*&/s.test(text)
        ? usageError(
            'The source URL has a parameter that an import cannot use',
            'to see which, move the password from the URL to KVORUM_SOURCE_PASSWORD',
          )
        : error
  }
  throw usageError(
    'Invalid source URL: expected postgres://[user[:password]@]host[:port][/database][?sslmode=…]',
    'if the password contains special characters, put it in KVORUM_SOURCE_PASSWORD',
  )
}

function withoutPassword(url: URL, env: NodeJS.ProcessEnv): PostgresUrl {
  // URLSearchParams would turn a plus sign into a space, unlike libpq.
  const pairs = (url.search.slice(1).match(/[^&]+/g) ?? []).map((pair) => {
    const [name = '', ...value] = pair.split('=').map(decodeURIComponent)
    return [name, value.join('=')] as const
  })
  const password = pairs.findLast(([name]) => name === 'password')?.[1] ?? decodeURIComponent(url.password)
  const resolved = resolveParameters(
    pairs.filter(([name]) => name !== 'password'),
    env,
  )
  url.password = ''
  url.search = Array.from(resolved, ([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&')
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1')
  const parts = Object.entries({ host, port: url.port, user: url.username, dbname: url.pathname.slice(1) })
  return {
    name: `${url.protocol}//${url.host}${url.pathname}`,
    text: url.href,
    parameters: new Map([
      ...parts.map(([name, part]) => [name, decodeURIComponent(part)] as const),
      ...resolved,
    ]),
    password: password || (env.KVORUM_SOURCE_PASSWORD ?? ''),
  }
}
