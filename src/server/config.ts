/**
 * Resolves a node's configuration from four sources: flag > environment > file > default. All problems are reported at
 * once. Checks that involve several values are here too.
 */

import { isAbsolute, relative, resolve, sep } from 'node:path'
import { issuerProblems } from '../frontends/security/oidc/issuers.ts'
import { isLoopbackHost } from '../lib/host-port.ts'
import { applyCompatSettings, type CompatOutput, isRemote } from './config-compat.ts'
import { fitMemory } from './config-memory.ts'
import {
  envName,
  type NodeConfig,
  type NodeSettingName,
  type Setting,
  settingRows,
  type TableValues,
} from './config-settings.ts'
import {
  type ConfigDiagnostics,
  type ConfigSources,
  type GivenSetting,
  type GivenTexts,
  readSources,
} from './config-sources.ts'
import { dnsNameIn } from './config-values.ts'
import { checkExposure } from './exposure.ts'
import { type ImagePorts, type PostgresImage, withPostgresImage } from './postgres-image.ts'
import { withRedisImage } from './redis-image.ts'
import { isS3Url, prefixesOverlap, withoutUser } from './s3/s3-settings.ts'

export type { NodeConfig } from './config-settings.ts'
export type { ConfigSources } from './config-sources.ts'

/**
 * Control characters, unusual spaces and zero-width characters. They come from a Windows path in double quotes, where
 * \\t is a tab, and from text copied from a web page.
 */
const INVISIBLE = /\p{Cc}|\p{Cf}|(?! )\p{Z}/u

const BACKUP_OPTIONS = ['backupEvery', 'backupKeep', 'backupLog', 'backupKeyFile'] as const

/** An invalid configuration, with one problem per line, worded for the operator. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
  readonly problems: readonly string[]

  constructor(problems: readonly string[]) {
    super(problems.join('\n'))
    this.problems = problems
  }
}

export interface ResolvedConfig {
  readonly config: NodeConfig
  /** Settings that are allowed but probably unintended. */
  readonly warnings: readonly string[]
  /** The source of each value, e.g. 'k.toml:3' or 'default'. */
  readonly origins: Readonly<Record<NodeSettingName, string>>
  /** Present if the node replaces a container of PostgreSQL. */
  readonly image?: PostgresImage
  /** Present if it replaces one of Redis. */
  readonly redisImagePorts?: ImagePorts
}

export interface ExaminedConfig {
  /** null if a value cannot be parsed at all. */
  readonly resolved: ResolvedConfig | null
  /** If there are any, no node may run with this configuration. */
  readonly problems: readonly string[]
}

/** Returns the validated configuration, or throws a ConfigError with every problem found. */
export function resolveConfig(sources: ConfigSources): ResolvedConfig {
  const { resolved, problems } = examineConfig(sources)
  if (resolved === null || problems.length > 0) throw new ConfigError(problems)
  return resolved
}

/** Like resolveConfig(), but returns the problems instead of throwing. */
export function examineConfig(sources: ConfigSources): ExaminedConfig {
  const problems: string[] = []
  const warnings: string[] = []
  const diagnostics = { problems, warnings }
  const stated = readSources(sources, diagnostics)
  const { given: own, image } = withPostgresImage(stated, sources, diagnostics)
  const { given, redisImagePorts } = withRedisImage(own, sources, diagnostics)
  const values: Record<string, unknown> = {}
  for (const [name, setting] of settingRows()) {
    const text = given.get(name)
    values[name] = text === undefined ? setting.fallback : readValue(setting, text, diagnostics)
  }
  if (problems.length > 0) return { resolved: null, problems }
  const read = values as unknown as TableValues
  const readings = alternateDecodings(read, given)
  const fitted = fitMemory(read, given, sources.machine, diagnostics)
  const forms = applyCompatSettings(
    {
      values: { ...fitted.values, ...readings },
      isGiven: (name) => given.has(name),
      replicaNodes: sources.env.REPLICA_NODES ?? '',
    },
    problems,
  )
  const config = {
    ...forms.config,
    // Clients of a published port come from the container's gateway, even if only its host can reach that port.
    insecure: read.insecure || isLoopbackHost(read.publishedOn),
    mayDropPassword: read.insecure && stated.has('insecure'),
  }
  checkTogether(config, problems)
  if (image !== null && !config.hasPeerPort && config.cluster.length > 0)
    problems.push(
      'With POSTGRES_* variables, the HTTP port is closed until the cluster is initialized: set --peer-port',
    )
  warnings.push(
    ...forms.warnings,
    ...exposedSecrets(sources),
    ...emptySecrets(config, sources, given),
    ...warningsOf(config),
    ...unusedBackupSettings(config, (name) => given.get(name)?.name),
  )
  const derived = { ...forms.derived, ...fitted.derived }
  const origins = originsOf(given, derived, readings)
  const replaced = { ...(image !== null && { image }), ...(redisImagePorts !== null && { redisImagePorts }) }
  return { resolved: { config, warnings, origins, ...replaced }, problems }
}

/**
 * If other software may decode a secret's file differently, both decodings are accepted, as during a rotation. Nodes of
 * other versions may treat a byte order mark as part of the cluster secret. If a file is not UTF-8, the password is its
 * intended text, but clients may send their own decoding of the same file. For the cluster secret the UTF-8 decoding
 * stays primary, because nodes already share it.
 */
function alternateDecodings(values: TableValues, given: GivenTexts): Partial<TableValues> {
  const { clusterSecret, password, previousClusterSecret, previousPassword } = values
  const secret = given.get('clusterSecret')
  const foreign = given.get('password')?.foreign ?? password
  const other = secret?.isMarked === true ? `\uFEFF${clusterSecret}` : (secret?.foreign ?? clusterSecret)
  return {
    ...(other !== clusterSecret && previousClusterSecret === '' && { previousClusterSecret: other }),
    ...(foreign !== password && { password: foreign }),
    ...(foreign !== password && previousPassword === '' && { previousPassword: password }),
  }
}

function originsOf(
  given: GivenTexts,
  derived: CompatOutput['derived'],
  readings: Partial<TableValues>,
): ResolvedConfig['origins'] {
  const from = (name: NodeSettingName): string => derived[name] ?? given.get(name)?.from ?? 'default'
  const own = Object.fromEntries(settingRows().map(([name]) => [name, from(name)]))
  return {
    ...own,
    ...(readings.previousClusterSecret !== undefined && { previousClusterSecret: own.clusterSecret }),
    ...(readings.previousPassword !== undefined && { previousPassword: own.password }),
  } as ResolvedConfig['origins']
}

/**
 * Strips white space and quotes around a value that does not parse with them, as is common in environment files. Where
 * they may be intended, in paths and secrets, they are kept and cause a warning.
 */
function readValue(
  setting: Setting<unknown>,
  { text, name }: GivenSetting,
  { problems, warnings }: ConfigDiagnostics,
): unknown {
  const bare = setting.secret ? text.replace(/[\r\n]+$/, '') : withoutWrapping(text)
  const value = setting.kind.parse(text) ?? setting.kind.parse(bare)
  if (value === undefined) {
    const shown = setting.secret ? '(not shown)' : `'${withoutUser(text)}'`
    problems.push(`Invalid value ${shown} for ${name}: expected ${setting.kind.wanted}`)
    return setting.fallback
  }
  if (typeof value === 'string' && (withoutWrapping(value) !== value || INVISIBLE.test(value))) {
    warnings.push(
      `${name} has surrounding spaces or quotes, or contains invisible characters. They are part of the value, ` +
        'so remove them if they are unintended',
    )
  }
  return value
}

function withoutWrapping(text: string): string {
  return text.trim().replace(/^(["'])(.*)\1$/s, '$2')
}

function checkTogether(config: NodeConfig, problems: string[]): void {
  checkPorts(config, problems)
  const isNamed = config.cluster.some((member) => member.name !== '')
  if (isNamed && !config.cluster.some((member) => member.name === config.nodeId)) {
    const names = config.cluster.map((member) => member.name).join(', ')
    problems.push(
      `--cluster lists ${names} but not this node: add ${config.nodeId}=host:port, or change --node-id`,
    )
  }
  if (dnsNameIn(config.cluster) !== null && config.expect === 0) {
    problems.push(
      '--cluster dns:… requires --expect, the number of nodes needed to bootstrap the cluster. Use the same number ' +
        'on every node, e.g. --expect 3',
    )
  }
  if (config.heartbeatMs * 2 > config.electionTimeoutMs) {
    problems.push(
      `Invalid value ${config.electionTimeoutMs}ms for --election-timeout-ms: ` +
        `expected at least twice --heartbeat-ms, which is ${config.heartbeatMs}ms`,
    )
  }
  checkExportPrefix(config, problems)
  if (!isS3Url(config.backupTo)) checkBackupDirectory('--backup-to', config.backupTo, config, problems)
  checkBackupDirectory('--backup-root', config.backupRoot, config, problems)
  const { minPasswordLength: min, maxPasswordLength: max } = config
  if (max > 0 && min > max)
    problems.push(`--min-password-length ${min} is above --max-password-length ${max}`)
  problems.push(...issuerProblems(config))
  if (config.oidcIssuers.length > 0 && config.password === '')
    problems.push(
      '--oidc-issuers requires --password: without one, a request without a token has full access',
    )
  checkTls(config, problems)
  checkExposure(config, problems)
}

function checkPorts(config: NodeConfig, problems: string[]): void {
  const used = Object.entries({
    Redis: config.onePort ? null : config.redisPort,
    HTTP: config.httpPort,
    PostgreSQL: config.postgresPort,
    Sentinel: config.sentinelPort,
    'Redis Cluster': config.redisClusterPort,
    peers: config.hasPeerPort ? config.peerPort : null,
  }).filter(([, port]) => port !== null && port !== 0)
  if (config.redisClusterPort === 0)
    problems.push('--redis-cluster-port cannot be 0, because the shards need consecutive ports')
  const ports = used.map(([, port]) => port)
  if (new Set(ports).size < ports.length)
    problems.push(
      `The ports ${ports.join(', ')} (${used.map(([name]) => name).join(', ')}) must be different`,
    )
}

function checkTls(config: NodeConfig, problems: string[]): void {
  if ((config.tlsCert === '') !== (config.tlsKey === '')) {
    problems.push('--tls-cert and --tls-key must be set together')
  }
  if (config.tlsCert === '') return
  if (!config.hasPeerPort && (config.tlsPeer !== 'off' || config.tlsHttp === 'on')) {
    problems.push(
      'Nodes that connect to each other through the HTTP port cannot use TLS. Add --tls-peer off and ' +
        '--tls-http both (or off), or give them a separate port with --peer-port',
    )
  }
  if (config.tlsCa !== '') return
  if (config.tlsPeer !== 'off') {
    problems.push(
      'TLS between nodes requires --tls-ca to verify their certificates. Set it, or use --tls-peer off',
    )
  }
  if (config.tlsClients !== 'none') problems.push(`--tls-clients ${config.tlsClients} requires --tls-ca`)
  if (config.tlsCrl !== '')
    problems.push('--tls-crl requires --tls-ca, the CA that issued the revocation list')
}

/** Every user of the machine can see a process's arguments, at least until the process hides them. */
function exposedSecrets(sources: ConfigSources): string[] {
  if (sources.areFlagsPrivate === true) return []
  const given = settingRows().filter(([, row]) => row.secret && (sources.flags[row.flag] ?? '') !== '')
  return given.map(
    ([, row]) =>
      `--${row.flag} on the command line is visible in the process list. ` +
      `Use ${envName(row.flag)}_FILE or the configuration file instead`,
  )
}

/** Warns about a secret that is set but empty, which is often a variable that lost its value. */
function emptySecrets(config: NodeConfig, { env }: ConfigSources, given: GivenTexts): string[] {
  const isEmpty = (name: 'password' | 'clusterSecret', variable: string): boolean =>
    config[name] === '' && (given.has(name) || env[variable] === '' || env[`${variable}_FILE`] === '')
  return [
    isEmpty('password', 'KVORUM_PASSWORD')
      ? 'The password is empty: anyone who can reach this node can read and change the data'
      : '',
    isEmpty('clusterSecret', 'KVORUM_CLUSTER_SECRET')
      ? 'The cluster secret is empty: anyone who can reach the peer port can connect as a node'
      : '',
  ].filter((text) => text !== '')
}

function warningsOf(config: NodeConfig): string[] {
  const warnings: string[] = []
  if (isLoopbackHost(config.host) && config.cluster.some(isRemote)) {
    warnings.push(
      `The cluster has nodes on other machines, but this node listens only on ${config.host}, so they cannot ` +
        'reach it. Set --host',
    )
  }
  const { oidcIssuers, oidcAudiences, oidcCreateUsers } = config
  if (oidcIssuers.length === 0 && (oidcAudiences.length > 0 || oidcCreateUsers))
    warnings.push('The OIDC settings are ignored without --oidc-issuers')
  const isFound = dnsNameIn(config.cluster) !== null
  if (config.expect > 0 && !isFound) warnings.push('--expect is ignored without --cluster dns:NAME')
  // Without a peer port, each node lists only the other nodes.
  const listed = config.cluster.length + (config.cluster.length > 0 && !config.hasPeerPort ? 1 : 0)
  const size = isFound ? config.expect : listed
  // With shards, a node beyond the third adds capacity.
  if (size > 0 && size % 2 === 0 && !(config.shards > 0 && size > 2)) {
    warnings.push(
      `A cluster of ${size} nodes tolerates no more failures than a cluster of ${size - 1}. Use an odd number of nodes`,
    )
  }
  return warnings
}

/** SQL chooses the paths below --storage-s3, and must not be able to reach the backups. */
function checkExportPrefix({ storageS3, backupTo }: NodeConfig, problems: string[]): void {
  if (storageS3 === '' || !isS3Url(backupTo) || !prefixesOverlap(storageS3, backupTo)) return
  problems.push(
    `Invalid value '${storageS3}' for --storage-s3: it overlaps --backup-to ${backupTo}. Use another bucket or prefix`,
  )
}

function checkBackupDirectory(flag: string, path: string, { data }: NodeConfig, problems: string[]): void {
  if (path === '') return
  const way = relative(resolve(data), resolve(path))
  // On Windows, the way to another drive is absolute.
  if (way === '..' || way.startsWith(`..${sep}`) || isAbsolute(way)) return
  problems.push(
    `Invalid value '${path}' for ${flag}: it is inside the data directory ${data}, so the backups would ` +
      'be lost with the data. Use a directory on another disk or machine',
  )
}

/** `nameOf` returns a setting's name as the user wrote it. */
function unusedBackupSettings(
  config: NodeConfig,
  nameOf: (name: (typeof BACKUP_OPTIONS)[number]) => string | undefined,
): string[] {
  if (config.backupTo !== '') return []
  const options = BACKUP_OPTIONS.filter((name) => name !== 'backupKeyFile' || config.backupRoot === '')
  const unused = options.flatMap((name) => nameOf(name) ?? [])
  return unused.length === 0
    ? []
    : [`Scheduled backups are off because --backup-to is not set. Ignoring ${unused.join(', ')}`]
}
