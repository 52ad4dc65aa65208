/**
 * The table of all node settings. A row's flag also determines its other names: --redis-port is KVORUM_REDIS_PORT in
 * the environment and redis_port in the file. docs/reference/configuration.md is generated from this table.
 */

import { EVICTION_POLICIES } from '../engine/eviction/limit.ts'
import { OutputLimits } from '../frontends/connection/output-limits.ts'
import { limits } from '../protocol/limits.ts'
import { DEFAULT_POSTGRES_VERSION, POSTGRES_VERSIONS } from '../protocol/postgres-versions.ts'
import { DEFAULT_REPLICAS, REPLICAS_MAX, SHARDS_MAX } from '../protocol/shards.ts'
import { DEFAULT_TIMING } from '../replica/timing.ts'
import type { ValueKind } from './config-values.ts'
import * as values from './config-values.ts'

export interface Setting<T> {
  /** The flag without its dashes, e.g. 'redis-port'. */
  readonly flag: string
  readonly kind: ValueKind<T>
  readonly fallback: T
  /** One sentence, for --help and the reference. */
  readonly help: string
  /** Never printed or logged; also read from the file that KVORUM_..._FILE names. */
  readonly secret: boolean
  /** A tuning setting, mostly for tests, that --help omits. */
  readonly hidden: boolean
}

function visible<T>(flag: string, kind: ValueKind<T>, fallback: T, help: string): Setting<T> {
  return { flag, kind, fallback, help, secret: false, hidden: false }
}

function secret(flag: string, help: string): Setting<string> {
  return { flag, kind: values.secret, fallback: '', help, secret: true, hidden: false }
}

function hidden<T>(flag: string, kind: ValueKind<T>, fallback: T, help: string): Setting<T> {
  return { flag, kind, fallback, help, secret: false, hidden: true }
}

const PASSWORD_LENGTH = 4_096
const KiB = 1024
const TiB = 1024 ** 4

export const settings = {
  nodeId: visible(
    'node-id',
    values.nodeName,
    'node1',
    'Name of this node, unique within its cluster. The data directory remembers it.',
  ),
  host: visible('host', values.hostName, '127.0.0.1', 'Address to listen on, for all ports.'),
  redisPort: visible('redis-port', values.port, 6379, 'Port for Redis clients (RESP and inline commands).'),
  httpPort: visible('http-port', values.port, 8080, 'Port for HTTP clients and the web console.'),
  postgresPort: visible(
    'postgres-port',
    values.optionalPort,
    null,
    'Port for PostgreSQL clients, usually 5432.',
  ),
  postgresVersion: visible(
    'postgres-version',
    values.choice(POSTGRES_VERSIONS.map(String)),
    `${DEFAULT_POSTGRES_VERSION}`,
    'Version reported to PostgreSQL clients, unless their connection, role or database sets postgres_version.',
  ),
  sentinelPort: visible(
    'sentinel-port',
    values.optionalPort,
    null,
    'Port on which Redis clients in Sentinel mode find the leader, usually 26379.',
  ),
  sentinelMasterName: visible(
    'sentinel-master-name',
    values.nodeName,
    'mymaster',
    'Name of the master on the Sentinel port. Use the same name on every node.',
  ),
  sentinelAuth: visible(
    'sentinel-auth',
    values.flag,
    false,
    'Require authentication on the Sentinel port. Otherwise, anyone who can connect may see the addresses of the nodes.',
  ),
  redisClusterPort: visible(
    'redis-cluster-port',
    values.optionalPort,
    null,
    'First port for Redis Cluster clients, usually 7000. Each shard has one port. Their keys are separate from those of --redis-port.',
  ),
  peerPort: visible('peer-port', values.port, 9090, 'Port for traffic between nodes.'),
  addr: visible(
    'addr',
    values.listenAddress,
    '',
    'Serve all client protocols on this one address. Replaces --host, --redis-port and --http-port.',
  ),
  data: visible(
    'data',
    values.directory,
    './kvorum-data',
    'Data directory. It is created if it does not exist.',
  ),
  storageRoot: visible(
    'storage-root',
    { ...values.file, placeholder: 'DIR' },
    '',
    'Directory for Parquet exports, which nodes may share. Defaults to storage/ in the data directory.',
  ),
  storageS3: visible(
    'storage-s3',
    values.s3Prefix,
    '',
    'Bucket and prefix below which CREATE STORAGE may put Parquet exports. The endpoint and credentials come from ' +
      'the AWS_* environment variables. Use the same value on all nodes. If empty, S3 storages are refused.',
  ),
  cluster: visible(
    'cluster',
    values.members,
    [],
    'Peer addresses of all members, including this node (names are optional), or dns:NAME to discover them ' +
      'through DNS. If empty, the node runs as a single-node cluster.',
  ),
  expect: visible(
    'expect',
    values.countOrNone(limits.discoveredAddresses),
    0,
    'Number of nodes required to bootstrap the cluster with --cluster dns:NAME. Use the same number on every node. ' +
      'It has no effect after bootstrap.',
  ),
  shards: visible(
    'shards',
    values.countOrNone(SHARDS_MAX),
    0,
    'Number of Raft groups over which a new cluster spreads the rows of USER and STREAM tables, and the keys of ' +
      'Redis Cluster. Use the same number on every node. It has no effect after bootstrap. ' +
      'If empty, the cluster is not sharded.',
  ),
  replicas: visible(
    'replicas',
    values.count(1, REPLICAS_MAX),
    DEFAULT_REPLICAS,
    'Number of nodes that store each shard of a new cluster. Use the same number on every node. To change it ' +
      'later, run `kvorum shards set --replicas`.',
  ),
  failureDomain: visible(
    'failure-domain',
    values.optionalLabel,
    '',
    'Label of the nodes that may fail together, such as a zone. The replicas of a shard are spread over different ' +
      'labels. If empty, it is the host name.',
  ),
  advertiseRedis: visible(
    'advertise-redis',
    values.address,
    '',
    'Redis address to advertise to clients, if it differs from the listen address.',
  ),
  advertiseHttp: visible(
    'advertise-http',
    values.address,
    '',
    'HTTP address to advertise to clients, if it differs from the listen address.',
  ),
  advertiseSentinel: visible(
    'advertise-sentinel',
    values.address,
    '',
    'Sentinel address to advertise to clients. Defaults to the host of the Redis address and the Sentinel port.',
  ),
  advertiseRedisCluster: visible(
    'advertise-redis-cluster',
    values.address,
    '',
    'Address of the first Redis Cluster port to advertise to clients. Defaults to the host of the Redis address and that port.',
  ),
  allowedHosts: visible(
    'allowed-hosts',
    values.hostList,
    [],
    'Additional host names to accept in the Host header of HTTP requests.',
  ),
  inline: visible(
    'inline',
    values.choice(['resp', 'json', 'plain']),
    'resp',
    'Reply format for inline (plain-text) commands: resp as in Redis, or a line protocol from docs/migration/.',
  ),
  corsOrigins: visible(
    'cors-origins',
    values.originList,
    [],
    'Origins whose web pages may call the HTTP API (CORS). By default, only pages served by this node may.',
  ),
  password: secret(
    'password',
    'Password that clients must authenticate with (AUTH, HTTP Bearer or HTTP Basic).',
  ),
  clusterSecret: secret(
    'cluster-secret',
    'Shared secret with which nodes authenticate each other. Use the same value on every node.',
  ),
  previousPassword: secret(
    'previous-password',
    'Old password that is still accepted during a password rotation.',
  ),
  previousClusterSecret: secret(
    'previous-cluster-secret',
    'Old cluster secret that is still accepted during a secret rotation.',
  ),
  oidcIssuers: visible(
    'oidc-issuers',
    values.textList('URL'),
    [],
    'OIDC providers whose tokens log in over HTTP and WebSocket. With several, write alias=URL, and alias=VALUE in the other lists.',
  ),
  oidcAudiences: visible(
    'oidc-audiences',
    values.textList('AUDIENCE'),
    [],
    "Values of which a token's aud claim must contain one. Required for every issuer.",
  ),
  oidcDefaultRoles: visible(
    'oidc-default-roles',
    values.textList('ROLE'),
    [],
    "Roles whose grants and policies apply to all of an issuer's users.",
  ),
  oidcRoles: visible(
    'oidc-roles',
    values.textList('ROLE'),
    [],
    "Roles that a token's role claim may add to those. Any other value of the claim is ignored.",
  ),
  oidcCreateUsers: visible(
    'oidc-create-users',
    values.flag,
    false,
    "Create an account without privileges at the first login of a provider's user.",
  ),
  oidcMaxUsers: visible(
    'oidc-max-users',
    values.count(1, 100_000_000),
    100_000,
    'Number of accounts of one issuer, including dropped ones, at which logins stop creating more.',
  ),
  oidc: visible('oidc', values.flag, false, "Apply the OIDC settings of KalamDB's configuration file."),
  minPasswordLength: visible(
    'min-password-length',
    values.countOrNone(PASSWORD_LENGTH),
    0,
    "Minimum number of characters in a user's new password. Use the same password rules on every node.",
  ),
  maxPasswordLength: visible(
    'max-password-length',
    values.countOrNone(PASSWORD_LENGTH),
    0,
    "Maximum number of characters in a user's new password.",
  ),
  enforcePasswordComplexity: visible(
    'enforce-password-complexity',
    values.flag,
    false,
    "Require an uppercase letter, a lowercase letter, a digit and another character in a user's new password.",
  ),
  tlsCert: visible(
    'tls-cert',
    values.file,
    '',
    'Certificate of this node (PEM), followed by any intermediate certificates. Enables TLS on all ports.',
  ),
  tlsKey: visible('tls-key', values.file, '', 'Private key of the certificate (PEM).'),
  tlsKeyPassphrase: secret('tls-key-passphrase', 'Passphrase of the private key, if the key is encrypted.'),
  tlsCa: visible(
    'tls-ca',
    values.file,
    '',
    'CA certificate used to verify the certificates of nodes and clients (PEM).',
  ),
  tlsCrl: visible('tls-crl', values.file, '', 'Certificate revocation list (CRL) issued by the CA (PEM).'),
  tlsRedis: visible(
    'tls-redis',
    values.tlsPort,
    'on',
    'TLS on the Redis port. "both" also accepts plaintext.',
  ),
  tlsHttp: visible('tls-http', values.tlsPort, 'on', 'TLS on the HTTP port. "both" also accepts plaintext.'),
  tlsPostgres: visible(
    'tls-postgres',
    values.tlsPort,
    'on',
    'TLS on the PostgreSQL port. "both" also accepts plaintext.',
  ),
  tlsPeer: visible(
    'tls-peer',
    values.tlsPort,
    'on',
    'Mutual TLS between nodes. "both" also accepts plaintext, for migrating a running cluster to TLS.',
  ),
  tlsClients: visible(
    'tls-clients',
    values.choice(['none', 'optional', 'required']),
    'none',
    'Client certificates on the client ports: not requested, verified if presented, or required.',
  ),
  insecure: visible(
    'insecure',
    values.flag,
    false,
    'Allow a non-loopback address without a password or a cluster secret, and no password where there was one.',
  ),
  publishedOn: visible(
    'published-on',
    values.optionalHostName,
    '',
    "Host address on which a container's ports are published. It replaces --host in deciding if secrets are required.",
  ),
  metricsOpen: visible(
    'metrics-open',
    values.flag,
    false,
    'Serve /metrics without authentication. Metrics contain no keys or values.',
  ),
  notifyKeyspaceEvents: visible(
    'notify-keyspace-events',
    values.keyspaceEvents,
    '',
    'Keyspace notifications to publish, as in Redis. CONFIG SET overrides this for the whole cluster.',
  ),
  maxmemory: visible(
    'maxmemory',
    values.cacheSetting(
      'maxmemory',
      'BYTES',
      "a size in Redis' units, e.g. 256mb (1m is 1000000 and 1mb is 1048576)",
    ),
    '',
    'Limit on the size of the keys, as in Redis. Keys are on disk, so this is unrelated to --memory. By default, and ' +
      'with 0, there is no limit. A change of a maxmemory flag applies to the whole cluster.',
  ),
  maxmemoryPolicy: visible(
    'maxmemory-policy',
    values.cacheSetting('maxmemory-policy', 'POLICY', `one of ${EVICTION_POLICIES.join(', ')}`),
    '',
    'Which keys to evict at the limit, as in Redis, such as allkeys-lru. The default, noeviction, refuses writes instead.',
  ),
  maxmemorySamples: visible(
    'maxmemory-samples',
    values.cacheSetting('maxmemory-samples', 'COUNT', 'an integer from 1 to 64'),
    '',
    'Number of keys that are compared for each evicted key, as in Redis. The default is 5.',
  ),
  maxmemoryDatabases: visible(
    'maxmemory-databases',
    values.cacheSetting('maxmemory-databases', 'N,...', 'all, or numbers from 0 to 15 separated by commas'),
    '',
    'Databases to which --maxmemory applies. Keys in the others are never counted, evicted or refused. The default is all.',
  ),
  maxClients: visible(
    'max-clients',
    values.count(1, 1_000_000),
    limits.clientConnections,
    'Maximum number of client connections, across all ports.',
  ),
  clientTimeout: visible(
    'client-timeout',
    values.parameter('timeout', 'SECONDS'),
    '0',
    'Close a Redis or text connection after it has been idle for this many seconds, like timeout in Redis. 0 disables it.',
  ),
  clientOutputBufferLimit: visible(
    'client-output-buffer-limit',
    values.parameter('client-output-buffer-limit', 'LIMITS'),
    String(new OutputLimits()),
    'Limits on the output buffered for a client, like the Redis setting of the same name.',
  ),
  slowlogLogSlowerThan: visible(
    'slowlog-log-slower-than',
    values.parameter('slowlog-log-slower-than', 'MICROSECONDS'),
    '10000',
    'Record commands that take at least this many microseconds in the slow log. 0 records all commands, -1 none.',
  ),
  slowlogMaxLen: visible(
    'slowlog-max-len',
    values.parameter('slowlog-max-len', 'N'),
    '128',
    'Maximum number of entries in the slow log.',
  ),
  logMinDurationStatement: visible(
    'log-min-duration-statement',
    values.parameter('log-min-duration-statement', 'MS'),
    '-1',
    'Log SQL statements that take at least this many milliseconds, without their values. 0 logs all statements, -1 none.',
  ),
  latencyMonitorThreshold: visible(
    'latency-monitor-threshold',
    values.parameter('latency-monitor-threshold', 'MS'),
    '0',
    'Record events that take at least this many milliseconds for the LATENCY command. 0 disables it.',
  ),
  sqlTimeoutMs: visible(
    'sql-timeout',
    values.milliseconds(100, 24 * 60 * 60 * 1000),
    60_000,
    'Time limit for a SQL request, including all of its statements.',
  ),
  backupTo: visible(
    'backup-to',
    values.backupDestination,
    '',
    'Destination for scheduled backups, which the leader takes. It must already exist and be outside the data ' +
      'directory. Nodes may share it. If empty, no backups are scheduled.',
  ),
  backupEvery: visible(
    'backup-every',
    values.duration(1_000, 366 * 86_400_000),
    3_600_000,
    'Interval between scheduled backups.',
  ),
  backupKeep: visible('backup-keep', values.count(1, 10_000), 24, 'Number of scheduled backups to keep.'),
  backupLog: visible(
    'backup-log',
    values.flag,
    false,
    'Also archive the log between backups, for point-in-time recovery (kvorum restore --until).',
  ),
  backupKeyFile: visible(
    'backup-key-file',
    values.file,
    '',
    'File with the key that encrypts backups. Encrypted backups cannot be restored without it.',
  ),
  backupRoot: visible(
    'backup-root',
    values.optionalDirectory,
    '',
    'Directory below which the SQL statement BACKUP DATABASE may write. It must already exist and be outside the ' +
      'data directory. If empty, the statement is refused.',
  ),
  confirmOutageUntil: visible(
    'confirm-outage-until',
    values.date,
    0,
    "After an outage of all nodes for more than 366 days, set this to today's date to confirm that the clock is " +
      'right. Keys whose TTLs ended during the outage then expire.',
  ),
  logLevel: visible('log-level', values.logLevel, 'info', 'Minimum severity of the messages to log.'),
  logFormat: visible(
    'log-format',
    values.choice(['auto', 'pretty', 'json']),
    'auto',
    'Log format. "auto" uses pretty on a terminal and json otherwise.',
  ),
  dnsServers: hidden(
    'dns-servers',
    values.serverList,
    [],
    'DNS servers used to look up other nodes, instead of the system resolver.',
  ),
  memtableBytes: hidden(
    'memtable-bytes',
    values.bytes(64 * KiB, TiB),
    limits.memtableBytes,
    'Size at which a memtable is sealed and flushed.',
  ),
  memtableLogBytes: hidden(
    'memtable-log-bytes',
    values.bytes(64 * KiB, TiB),
    limits.memtableLogBytes,
    'Amount of log written since a memtable was started at which it is sealed and flushed.',
  ),
  segmentBytes: hidden(
    'segment-bytes',
    values.bytes(64 * KiB, TiB),
    limits.segmentBytes,
    'Size of a write-ahead log segment.',
  ),
  trailingLogBytes: hidden(
    'trailing-log-bytes',
    values.bytes(0, TiB),
    limits.trailingLogBytes,
    'Amount of already flushed log to keep for lagging followers. A follower that lags further receives a snapshot.',
  ),
  memory: visible(
    'memory',
    values.bytes(0, TiB),
    0,
    'Memory budget for the runtime, caches and buffers, which are sized to fit unless they have an explicit size. ' +
      'If the container or machine has less than 7 GiB, the default is 75% of that. With 0, each has its default size.',
  ),
  watchHistoryBytes: visible(
    'watch-history-bytes',
    values.bytes(64 * KiB, TiB),
    limits.watchHistoryBytes,
    'Memory for the history of recent changes, which determines how far back a watch can resume.',
  ),
  maxSlotWalKeepSize: visible(
    'max-slot-wal-keep-size',
    values.bytes(0, TiB),
    0,
    'How far a replication slot may fall behind before it is lost and its changes are freed. With 0, there is no ' +
      'limit. Use the same value on every node.',
  ),
  entryCacheBytes: hidden(
    'entry-cache-bytes',
    values.bytes(64 * KiB, TiB),
    limits.entryCacheBytes,
    'Size of the cache of recent log entries.',
  ),
  blockCacheBytes: hidden(
    'block-cache-bytes',
    values.bytes(64 * KiB, TiB),
    limits.blockCacheBytes,
    'Size of the SSTable block cache.',
  ),
  lowSpaceBytes: hidden(
    'low-space-bytes',
    values.bytes(0, TiB),
    0,
    'Free space below which the disk is considered low on space. With 0, it is derived from the other size settings.',
  ),
  electionTimeoutMs: hidden(
    'election-timeout-ms',
    values.milliseconds(50, 60_000),
    DEFAULT_TIMING.electionMs,
    'Time without contact from the leader before a follower starts an election. Randomized up to twice this value.',
  ),
  tlsHandshakeMs: hidden(
    'tls-handshake-ms',
    values.milliseconds(100, 60_000),
    10_000,
    'Time limit for a client to start its TLS handshake, and again to finish it. For a PostgreSQL client, it applies after the request for TLS.',
  ),
  heartbeatMs: hidden(
    'heartbeat-ms',
    values.milliseconds(10, 10_000),
    DEFAULT_TIMING.heartbeatMs,
    'Interval between heartbeats from the leader. At most half the election timeout.',
  ),
  silenceMs: hidden(
    'silence-ms',
    values.milliseconds(100, 60_000),
    DEFAULT_TIMING.silenceMs,
    'Time without contact from a quorum before commands are rejected. Raised to twice the election timeout if lower.',
  ),
  holdMs: hidden(
    'hold-ms',
    values.milliseconds(100, 600_000),
    DEFAULT_TIMING.holdMs,
    'Maximum time that a command waits for a leader or for its result.',
  ),
} as const

export type NodeSettingName = keyof typeof settings

/** One field per row of the table. */
export type TableValues = {
  readonly [Name in NodeSettingName]: (typeof settings)[Name] extends Setting<infer T> ? T : never
}

/** Adds the sizes that are not settings and that only --memory changes. */
export interface WholeValues extends TableValues {
  /** As in protocol/limits.ts. */
  readonly snapshotMemoryBytes: number
  readonly clientBytes: number
}

/**
 * A node's validated configuration. A port of 0 means any free port. An empty node id means the name stored in the data
 * directory; a new directory is given one. The names in `cluster` are either all known or all ''.
 */
export interface NodeConfig extends WholeValues {
  /** All client frontends share httpPort. */
  readonly onePort: boolean
  /** If false, peers connect through httpPort, and peerPort is not opened. */
  readonly hasPeerPort: boolean
  /** The operator has set --insecure. An image or --published-on only implies it. */
  readonly mayDropPassword?: boolean
}

/** KVORUM_REDIS_PORT for 'redis-port'. */
export function envName(flag: string): string {
  return `KVORUM_${flag.toUpperCase().replaceAll('-', '_')}`
}

/** redis_port for 'redis-port'. */
export function fileKey(flag: string): string {
  return flag.replaceAll('-', '_')
}

/** Returns every row with its field name, in table order. */
export function settingRows(): readonly (readonly [NodeSettingName, Setting<unknown>])[] {
  return Object.entries(settings) as unknown as readonly (readonly [NodeSettingName, Setting<unknown>])[]
}
