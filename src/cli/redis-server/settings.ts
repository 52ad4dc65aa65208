/**
 * The translation of Redis' directives. Each one becomes a setting of the node, is ignored because it only tunes what
 * Kvorum does not have, or stops the start. An unknown one stops it too, as in Redis.
 */
import { OutputLimits, parseBytes } from '../../frontends/connection/output-limits.ts'
import { isLoopbackHost } from '../../lib/host-port.ts'
import { limits } from '../../protocol/limits.ts'
import { usageError } from '../../remote/cli-error.ts'
import type { NodeSettingName } from '../../server/config-settings.ts'
import type { GivenSetting, RedisCommandSettings } from '../../server/config-sources.ts'
import { COMMAND, onlyValue, type RedisDirective } from './directives.ts'
import type { RedisFileNames } from './redis-files.ts'

/** The directive, its setting, and the conversion of a value that the setting would not read as Redis does. */
type Translation = readonly [setting: NodeSettingName, convert?: (value: string) => string]

const HONORED = new Map<string, Translation>([
  ['requirepass', ['password']],
  ['port', ['redisPort']],
  ['maxclients', ['maxClients']],
  ['timeout', ['clientTimeout']],
  ['loglevel', ['logLevel', (value) => (/^nothing$/i.test(value) ? 'error' : value.toLowerCase())]],
  ['notify-keyspace-events', ['notifyKeyspaceEvents']],
  ['latency-monitor-threshold', ['latencyMonitorThreshold']],
  ['slowlog-log-slower-than', ['slowlogLogSlowerThan']],
  [
    'slowlog-max-len',
    [
      'slowlogMaxLen',
      (value) => (Number(value) > limits.slowLogEntries ? `${limits.slowLogEntries}` : value),
    ],
  ],
  ['maxmemory', ['maxmemory']],
  ['maxmemory-policy', ['maxmemoryPolicy']],
  ['maxmemory-samples', ['maxmemorySamples']],
  ['maxmemory-databases', ['maxmemoryDatabases']],
])

const TLS_FILES = new Map<string, NodeSettingName>([
  ['tls-cert-file', 'tlsCert'],
  ['tls-key-file', 'tlsKey'],
  ['tls-key-file-pass', 'tlsKeyPassphrase'],
  ['tls-ca-cert-file', 'tlsCa'],
])
const CLIENT_CERTIFICATES: Readonly<Record<string, string>> = { yes: 'required', no: 'none' }

/** These have their own code below. */
const SPECIAL = oneOf(`bind protected-mode client-output-buffer-limit tls-port tls-auth-clients
  dir dbfilename appendonly appendfilename appenddirname aof-load-truncated`)

const NO = /^no$/i
const NEVER = /(?!)/
const REPLICAS = 'For replicas, run three nodes with KVORUM_CLUSTER'
const USERS = 'Create users with ACL SETUSER, which stores them with the data'

/** The names of directives, the values with which they may be ignored, and what to do otherwise. */
const GUARDED: readonly (readonly [names: RegExp, harmless: RegExp, remedy: string])[] = [
  [oneOf('replicaof slaveof'), /^no one$/i, REPLICAS],
  [oneOf('min-(replicas|slaves)-to-write'), /^0$/, REPLICAS],
  [oneOf('cluster-enabled'), NO, 'For Redis Cluster, set KVORUM_SHARDS and KVORUM_REDIS_CLUSTER_PORT'],
  [oneOf('sentinel'), NEVER, 'For Sentinel clients, set KVORUM_SENTINEL_PORT on the nodes'],
  [oneOf('user aclfile'), /^$/, USERS],
  [oneOf('acl-pubsub-default'), /^resetchannels$/i, 'Give each user the rule allchannels'],
  [oneOf('rename-command'), NEVER, `${USERS}, and deny them the command`],
  [oneOf('loadmodule'), NEVER, 'Modules are not supported'],
  [oneOf('enable-(debug-command|module-command|protected-configs)'), NO, 'Kvorum lacks what it enables'],
  [oneOf('unixsocket'), /^$/, 'There is no Unix socket, so clients must connect with TCP'],
  [oneOf('rdma-port'), /^0$/, 'Clients must connect with TCP'],
  [oneOf('daemonize'), NO, 'The node runs in the foreground'],
  [oneOf('databases'), /^(?:[1-9]|1[0-6])$/, 'There are always 16 databases'],
  [oneOf('locale-collate'), /^(?:C|POSIX|C\.UTF-?8|)$/i, 'Strings are compared by their bytes'],
  [oneOf('import-mode'), NO, 'Use kvorum import --follow'],
  [oneOf('preload-file'), /^$/, 'Put the files into dir before the first start, or use kvorum import'],
  [oneOf('tls-protocols'), /^(?:TLSv1\.2 TLSv1\.3|)$/i, 'TLS 1.2 and 1.3 are always accepted'],
  [oneOf('tls-(ciphers|ciphersuites)'), /^(?:DEFAULT|)$/, 'The ciphers cannot be chosen'],
  [oneOf('tls-groups'), /^$/, 'The groups of the key exchange cannot be chosen'],
  [oneOf('tls-alt-(cert-file|key-file|key-file-pass)'), /^$/, 'There is one certificate'],
  [oneOf('tls-ca-cert-dir'), /^$/, 'Use tls-ca-cert-file'],
  [oneOf('tls-auth-clients-user'), /^off$/i, 'Clients must authenticate with a password'],
]

const IGNORED = oneOf(
  // Persistence: every write is durable.
  `save appendfsync no-appendfsync-on-rewrite stop-writes-on-bgsave-error rdbchecksum rdbcompression rdb-.+ aof[-_].+
  auto-aof-rewrite-.+ sanitize-dump-payload shutdown-.+ backupdirname backup-sealed-ttl forkless-.+`,
  // Replication and Redis Cluster, which are refused where they are turned on.
  `(repl|replica|slave|cluster|slot-migration)-.+ (master|primary)(auth|user) min-(replicas|slaves)-max-lag
  dual-channel-replication-enabled propagation-error-behavior availability-zone bind-source-addr
  tls-expected-peer-name`,
  // Memory management and encodings.
  `(hash|list|set|zset)-max-.+ list-compress-depth hll-sparse-max-bytes stream-(node|idmp)-.+ array-.+ lazyfree-.+
  activerehashing activedefrag active-(defrag|expire)-.+ jemalloc-bg-thread disable-thp oom-score-adj(-values)?
  maxmemory-(clients|eviction-tenacity) lfu-(log-factor|decay-time) hash-seed key-memory-histograms
  hash-(min|rdb-load)-.+ bitmap-default-roaring maxmemory-scripts`,
  // Threads, timers and buffers.
  `io-threads(-.+)? (server|bio|bgsave)[-_]cpulist hz dynamic-hz lookahead prefetch-batch-max-size mptcp
  tcp-(backlog|keepalive) max-new-(tls-)?connections-per-cycle socket-mark-id unixsocket(perm|group) rdma-.+ vset-.+
  client-query-buffer-limit proto-max-bulk-len tracking-table-max-keys lua-time-limit lua-replicate-commands
  busy-reply-threshold tls-(session-.+|client-.+|cluster|replication|dh-params-file|prefer-server-ciphers)
  tls-auto-reload-interval maxclients-reserved priority-.+`,
  // The process and its diagnostics.
  `pidfile supervised logfile log-(timestamp-)?format syslog-.+ always-show-logo set-proc-title proc-title-template
  crash-.+ ignore-warnings hide-user-data-from-log acllog-max-len latency-tracking(-info-percentiles)? commandlog-.+
  slowlog-entry-.+ extended-redis-compatibility off-cpu-tracking stream-stats hotkeys-.+ config-rewrite-source-aware`,
)

export interface RedisServerCommand extends RedisCommandSettings {
  readonly files: RedisFileNames
  /** The names of the directives that have no effect. */
  readonly ignored: readonly string[]
}

/** Throws one usage error that names every refused directive. */
export function translateDirectives(
  directives: readonly RedisDirective[],
  workingDirectory: string,
): RedisServerCommand {
  const last = new Map(directives.map((directive) => [directive.name, directive]))
  const textOf = (name: string, fallback: string): string => {
    const directive = last.get(name)
    return directive === undefined ? fallback : onlyValue(directive)
  }
  const isOn = (name: string, fallback: string): boolean => {
    const value = textOf(name, fallback)
    if (!/^(?:yes|no)$/i.test(value)) throw usageError(`${name} (${last.get(name)?.from}) must be yes or no`)
    return !NO.test(value)
  }
  const settings = new Map<NodeSettingName, GivenSetting>()
  const set = (setting: NodeSettingName, name: string, text: string): void => {
    const from = last.get(name)?.from ?? 'default'
    settings.set(setting, { text, name: `${name} (${from})`, from })
  }
  const hasTls = textOf('tls-port', '0') !== '0'
  const ignored = checkNames([...last.values()], hasTls)
  for (const [name, [setting, convert = String]] of HONORED)
    if (last.has(name)) set(setting, name, convert(textOf(name, '')))
  if (hasTls === (textOf('port', '6379') !== '0'))
    throw usageError('There is one Redis port: set either port, or tls-port together with port 0')
  if (hasTls) {
    set('redisPort', 'tls-port', textOf('tls-port', ''))
    for (const [name, setting] of TLS_FILES) if (last.has(name)) set(setting, name, textOf(name, ''))
    const clients = textOf('tls-auth-clients', 'yes').toLowerCase()
    set('tlsClients', 'tls-auth-clients', CLIENT_CERTIFICATES[clients] ?? clients)
  }
  const bind = last.get('bind')
  if (bind !== undefined) set('host', 'bind', hostOf(bind))
  const buffers = directives.filter(({ name }) => name === 'client-output-buffer-limit')
  if (buffers.length > 0) set('clientOutputBufferLimit', 'client-output-buffer-limit', bufferLimits(buffers))
  const files = {
    directory: textOf('dir', workingDirectory),
    snapshot: textOf('dbfilename', 'dump.rdb'),
    isAppendOnly: isOn('appendonly', 'no'),
    appendFile: textOf('appendfilename', 'appendonly.aof'),
    appendDirectory: textOf('appenddirname', 'appendonlydir'),
    mayBeTruncated: isOn('aof-load-truncated', 'yes'),
  }
  return { settings, isProtected: isOn('protected-mode', 'no'), files, ignored }
}

/** Returns the names of the ignored directives. */
function checkNames(directives: readonly RedisDirective[], hasTls: boolean): string[] {
  const ignored: string[] = []
  const problems: string[] = []
  for (const { name, values, from } of directives) {
    if (HONORED.has(name) || SPECIAL.test(name) || (hasTls && TLS_FILES.has(name))) continue
    const [, harmless, remedy] = GUARDED.find(([names]) => names.test(name)) ?? []
    if ((!hasTls && name.startsWith('tls-')) || (harmless?.test(values.join(' ')) ?? IGNORED.test(name)))
      ignored.push(name)
    else if (remedy !== undefined) problems.push(`Cannot honor ${name} (${from}): remove it. ${remedy}`)
    else problems.push(unknownDirective({ name, values, from }))
  }
  if (problems.length > 0) throw usageError(problems.join('\n'))
  return ignored
}

/** The name may contain a password that was joined to its directive, or be one that was wrapped onto its own line. */
function unknownDirective({ name, values, from }: RedisDirective): string {
  const [, before, sign] = /^([a-z-]+)([=:])/.exec(name) ?? []
  if (sign !== undefined) return `Write a space instead of ${sign} after ${before} (${from})`
  if (values.length === 0 && from !== COMMAND) return `Expected a directive and its value in ${from}`
  return `Unknown directive ${name} (${from})`
}

/** The node listens on one address. An address that begins with a dash is optional. */
function hostOf({ values, from }: RedisDirective): string {
  const all = values.flatMap((value) => value.split(' ').filter(Boolean))
  const bare = all.map((address) => address.replace(/^-/, '').replace(/^localhost$/, '127.0.0.1'))
  if (all.includes('::') || all.includes('::*')) return '::'
  if (bare.includes('*') || bare.includes('0.0.0.0')) return '0.0.0.0'
  const [first] = bare
  if (first !== undefined && (bare.length === 1 || bare.every(isLoopbackHost))) return first
  throw usageError(`Cannot honor bind (${from}): give one address, or 0.0.0.0 for all`)
}

/** No client is a replica, and no buffer is unbounded, so Redis' 0 becomes the largest limit. */
function bufferLimits(directives: readonly RedisDirective[]): string {
  const text = directives.flatMap(({ values }) => values).join(' ')
  const bounded = text
    .replace(/\b(?:replica|slave)(?: +\w+){3}/gi, '')
    .replace(/\b(normal|pubsub) +(\w+)/gi, (whole, name: string, hard: string) => {
      const bytes = parseBytes(hard) ?? 1
      return bytes === 0 || bytes > limits.replyQueueBytesMax ? `${name} ${limits.replyQueueBytesMax}` : whole
    })
  return bounded.trim() || String(new OutputLimits())
}

/** Matches a whole name against patterns that are separated by white space. */
function oneOf(...lists: readonly string[]): RegExp {
  return new RegExp(`^(?:${lists.join(' ').split(/\s+/).join('|')})$`)
}
