/**
 * Compatibility with the `postgres` container image: its environment variables become settings that every other source
 * overrides. They count only in our image, and only if the node has no password or insecure setting of its own.
 */
import { randomBytes } from 'node:crypto'
import type { NodeSettingName } from './config-settings.ts'
import {
  type ConfigDiagnostics,
  type ConfigSources,
  type GivenSetting,
  type GivenTexts,
  INITDB_VARIABLE,
  variableText,
} from './config-sources.ts'

/** The image sets KVORUM_DATA to this, so it does not count as the user's choice. */
const IMAGE_DATA = '/data'
const POSTGRES_HOME = '/var/lib/postgresql/'
const POSTGRES_DATA = `${POSTGRES_HOME}data`
/** The default of PGDATA in the images of PostgreSQL 18 and later. */
const VERSIONED = /^\/var\/lib\/postgresql\/\d+\/docker$/
/** A single node has no peers, so a secret that nobody knows closes its peer port. A reload must not change it. */
let unknownSecret: string | undefined

export interface PostgresImage {
  readonly user: string
  readonly database: string
  /** The PostgreSQL port asks for no password. */
  readonly isTrusting: boolean
  /** The directory with the SQL files that initialize a new cluster. */
  readonly initDirectory: string
}

export interface ImageSettings {
  readonly given: GivenTexts
  /** Null if the variables do not apply. */
  readonly image: PostgresImage | null
}

export function withPostgresImage(
  own: GivenTexts,
  sources: ConfigSources,
  { problems, warnings }: ConfigDiagnostics,
): ImageSettings {
  const { env } = sources
  const initDirectory = env[INITDB_VARIABLE] ?? ''
  const isTrusting = env.POSTGRES_HOST_AUTH_METHOD === 'trust'
  const isWanted = isTrusting || Boolean(env.POSTGRES_PASSWORD || env.POSTGRES_PASSWORD_FILE)
  if (initDirectory === '' || own.has('password') || own.has('insecure')) return { given: own, image: null }
  if (!isWanted) {
    if (Object.keys(env).some((name) => /^POSTGRES_(USER|PASSWORD|DB)(_FILE)?$/.test(name)))
      problems.push(
        'Set POSTGRES_PASSWORD to a value that is not empty, or set POSTGRES_HOST_AUTH_METHOD=trust',
      )
    return { given: own, image: null }
  }
  const read = (name: string, hasFile: boolean): GivenSetting | null => {
    try {
      return variableText(name, hasFile, sources, warnings)
    } catch (error) {
      problems.push((error as Error).message)
      return null
    }
  }
  const implied = (text: string): GivenSetting => ({ text, name: 'POSTGRES_*', from: 'POSTGRES_*' })
  const given = new Map(own)
  const offer = (name: NodeSettingName, setting: GivenSetting | null): void => {
    if (setting !== null && !given.has(name)) given.set(name, setting)
  }
  offer('password', read('POSTGRES_PASSWORD', true))
  offer('postgresPort', read('PGPORT', false) ?? implied('5432'))
  if (isTrusting) {
    offer('insecure', implied('true'))
    warnings.push(
      'POSTGRES_HOST_AUTH_METHOD=trust: anyone who can reach this node can read and change the data',
    )
  }
  if (!own.has('cluster') && !env.REPLICA_NODES) {
    unknownSecret ??= randomBytes(32).toString('hex')
    offer('clusterSecret', implied(unknownSecret))
  }
  if ((own.get('data')?.text ?? IMAGE_DATA) === IMAGE_DATA) {
    const asked = read('PGDATA', false)
    const data = dataDirectory(asked?.text, sources)
    given.set('data', data === asked?.text ? asked : implied(data))
  }
  const user = read('POSTGRES_USER', true)?.text ?? 'postgres'
  const database = read('POSTGRES_DB', true)?.text ?? user
  return { given, image: { user, database, isTrusting, initDirectory } }
}

/**
 * PostgreSQL's image declares a volume in its home, and ours only at /data. Without a mounted volume, a directory in
 * that home would be lost whenever the container is recreated.
 */
function dataDirectory(asked: string | undefined, { readFile }: ConfigSources): string {
  let mounts: string[]
  try {
    const lines = Buffer.from(readFile('/proc/self/mountinfo')).toString().split('\n')
    mounts = lines.map((line) => `${line.split(' ')[4]}`)
  } catch {
    return asked ?? POSTGRES_DATA
  }
  const isKept = (path: string): boolean =>
    !path.startsWith(POSTGRES_HOME) || mounts.some((mount) => `${path}/`.startsWith(`${mount}/`))
  const choices =
    asked === undefined ? [POSTGRES_DATA, ...mounts.filter((path) => VERSIONED.test(path))] : [asked]
  return choices.find(isKept) ?? IMAGE_DATA
}
