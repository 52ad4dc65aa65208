/**
 * Compatibility with the `postgres` container image: its environment variables become settings that every other source
 * overrides. They count only in our image, and only if the node has no password or insecure setting of its own.
 * A volume for PostgreSQL's data counts even then.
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
import { IMAGE_DATA, imageDataDirectory } from './postgres-data.ts'

/** A single node has no peers, so a secret that nobody knows closes its peer port. A reload must not change it. */
let unknownSecret: string | undefined

export function unknownClusterSecret(): string {
  unknownSecret ??= randomBytes(32).toString('hex')
  return unknownSecret
}

/** PostgreSQL and Redis have only one port, so the others must not stop a container that shares its network. */
export interface ImagePorts {
  /** The client ports that the operator has neither set nor advertised. They move if they are taken. */
  readonly movable: readonly ('redisPort' | 'httpPort')[]
  /** The ports that the node does not open. */
  readonly closed: readonly ('httpPort' | 'peerPort')[]
}

export interface PostgresImage {
  readonly user: string
  readonly database: string
  /** The PostgreSQL port asks for no password. */
  readonly isTrusting: boolean
  /** The directory with the files that initialize a new cluster. */
  readonly initDirectory: string
  /** TZ and POSTGRES_INITDB_ARGS, which only a new cluster reads. */
  readonly timeZone: string
  readonly initArguments: string
  /** D16: the locale of a new cluster, or '' for the order of bytes. */
  readonly locale: string
  readonly ports: ImagePorts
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
  if (initDirectory === '') return { given: own, image: null }
  if (own.has('password') || own.has('insecure')) {
    if (isWanted)
      warnings.push(
        'The POSTGRES_* variables and the initialization files are ignored, because the node has its own password or insecure setting',
      )
    const isDefault = own.get('data')?.text === IMAGE_DATA && own.get('data')?.from === 'KVORUM_DATA'
    const data = isDefault
      ? imageDataDirectory(env.PGDATA || undefined, false, sources, warnings)
      : IMAGE_DATA
    return { given: data === IMAGE_DATA ? own : new Map(own).set('data', implied(data)), image: null }
  }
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
  const isSingle = !own.has('cluster') && !env.REPLICA_NODES
  if (isSingle) offer('clusterSecret', implied(unknownClusterSecret()))
  if ((own.get('data')?.text ?? IMAGE_DATA) === IMAGE_DATA) {
    const asked = read('PGDATA', false)
    const data = imageDataDirectory(asked?.text, true, sources, warnings)
    given.set('data', data === asked?.text ? asked : implied(data))
  }
  const user = read('POSTGRES_USER', true)?.text ?? 'postgres'
  const database = read('POSTGRES_DB', true)?.text ?? user
  const { TZ: timeZone = '', POSTGRES_INITDB_ARGS: initArguments = '' } = env
  // Only the images that replace PostgreSQL's set PG_MAJOR.
  const locale = env.PG_MAJOR ? env.LC_ALL || env.LC_COLLATE || env.LANG || 'en_US.utf8' : ''
  const isDefault = (...names: NodeSettingName[]): boolean => !names.some((name) => own.has(name))
  const ports: ImagePorts = {
    movable: [
      ...(isDefault('addr', 'redisPort', 'advertiseRedis') ? (['redisPort'] as const) : []),
      ...(isDefault('addr', 'httpPort', 'advertiseHttp') ? (['httpPort'] as const) : []),
    ],
    closed: isSingle && isDefault('clusterSecret', 'peerPort') ? ['peerPort'] : [],
  }
  return {
    given,
    image: { user, database, isTrusting, initDirectory, timeZone, initArguments, locale, ports },
  }
}

function implied(text: string): GivenSetting {
  return { text, name: 'POSTGRES_*', from: 'POSTGRES_*' }
}
