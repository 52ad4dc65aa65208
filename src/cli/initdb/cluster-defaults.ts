/**
 * The defaults that TZ and POSTGRES_INITDB_ARGS give a new cluster. Kvorum has no settings for a whole cluster, so the
 * time zone is stored with the databases and roles that exist when the initialization ends.
 */
import { errorCode } from '../../lib/coded-error.ts'
import type { Logger } from '../../lib/logger.ts'
import type { PostgresImage } from '../../server/postgres-image.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { quoteLiteral } from '../../sql/functions/quotes.ts'
import type { OpenInitSession } from './sql-script.ts'

/** An option of initdb and its value, without quotes. */
const OPTION = /(?<=^|\s)(--[\w-]+|-\w)(?:=|\s*)(?!-)(\S*)/g
const TIME_ZONE = /^(?:-c|--set)=timezone=(.+)$/i
/** These ask for what Kvorum does in any case, or only affect the run of initdb. */
const FULFILLED = [
  /^(?:-E|--encoding)=(?:UTF-?8|unicode)$/i,
  /^--(?:locale|builtin-locale|lc-\w+)=(?:C|POSIX|C\.UTF-?8)$/i,
  /^(?:-A|--auth(?:-host|-local)?)=(?:scram-sha-256|md5)$/,
  /^(?:-k|-N|--data-checksums|--no-locale|--no-sync|--no-instructions)=$|^--locale-provider=(?:libc|builtin)$/,
  TIME_ZONE,
]
const UTC = /^(?:(?:Etc\/)?(?:UTC|GMT))?$/i
const INVALID_VALUE = '22023'

/** Returns the time zone, or '' for UTC. It names the options that have no effect, whose values may be secret. */
export async function readClusterDefaults(
  { timeZone, initArguments }: PostgresImage,
  connect: OpenInitSession,
  logger: Logger,
): Promise<string> {
  const options = [...initArguments.replace(/["']/g, '').matchAll(OPTION)].map(
    ([, name, value]) => `${name}=${value}`,
  )
  const ignored = options.filter((option) => !FULFILLED.some((pattern) => pattern.test(option)))
  if (ignored.length > 0)
    logger.warn(
      'These options in POSTGRES_INITDB_ARGS have no effect. Text is UTF-8, and sorts by its bytes',
      {
        event: 'initdb_arguments_ignored',
        options: ignored.map((option) => /^(?:(?:-c|--set)=)?[^=]*/.exec(option)?.[0]).join(' '),
      },
    )
  const zone =
    options.flatMap((option) => TIME_ZONE.exec(option)?.[1] ?? []).at(-1) ?? timeZone.replace(/^:/, '')
  if (UTC.test(zone)) return ''
  const session = await connect({ user: 'root', database: DEFAULT_DATABASE })
  try {
    await session.run(`SET timezone = ${quoteLiteral(zone)}`)
    return zone
  } catch (error) {
    if (errorCode(error) !== INVALID_VALUE) throw error
    logger.warn('The time zone is unknown, so sessions start in UTC', {
      event: 'initdb_time_zone_ignored',
      zone,
    })
    return ''
  } finally {
    session.close()
  }
}

/** Opens sessions in the time zone, unless a file has stored another one for them. */
export function inTimeZone(connect: OpenInitSession, zone: string): OpenInitSession {
  if (zone === '') return connect
  return async (target) => {
    const session = await connect(target)
    await session.run(
      `SELECT set_config('timezone', ${quoteLiteral(zone)}, false) WHERE current_setting('timezone') = 'UTC'`,
    )
    return session
  }
}

/** The default database has no settings, so each role gets one for it. What the files have stored stays in force. */
export async function storeTimeZone(connect: OpenInitSession, zone: string, logger: Logger): Promise<void> {
  if (zone === '') return
  const set = quoteLiteral(` SET timezone = ${quoteLiteral(zone)}`)
  const stored = `SELECT FROM pg_db_role_setting, unnest(setconfig) one WHERE one ILIKE 'timezone=%'`
  const query = `SELECT 'ALTER DATABASE ' || quote_ident(datname) || ${set} FROM pg_database d
    WHERE datname NOT IN ('${DEFAULT_DATABASE}', 'postgres', 'template0', 'template1')
      AND NOT EXISTS (${stored} AND setdatabase = d.oid AND setrole = 0)
    UNION ALL
    SELECT 'ALTER ROLE ' || quote_ident(rolname) || ' IN DATABASE ${DEFAULT_DATABASE}' || ${set} FROM pg_roles r
    WHERE rolcanlogin AND rolname <> 'root' AND NOT EXISTS (${stored} AND setrole = r.oid)`
  const session = await connect({ user: 'root', database: DEFAULT_DATABASE })
  try {
    const statements: string[] = []
    await session.run(query, undefined, (text) => statements.push(text))
    for (const statement of statements) await session.run(statement)
  } finally {
    session.close()
  }
  logger.info('Stored the time zone. Databases that are created later need ALTER DATABASE … SET timezone', {
    event: 'initdb_time_zone',
    zone,
  })
}
