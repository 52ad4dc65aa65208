/** Options of open(). A test compares the settings with the table of `kvorum start`. */
import type { ClientOptions } from '../client/index.ts'

/** A number of bytes, or text with a unit, such as '64mb'. */
type Size = number | string
/** A number of milliseconds, or text with a unit, such as '2s'. */
type Milliseconds = number | string
/** An array, or text with commas. */
type List = string | readonly string[]
type TlsMode = 'on' | 'off' | 'both'

/** The settings of `kvorum start`, in camel case. docs/reference/configuration.md describes them. */
export interface StartSettings {
  /** A TOML file with further settings. Options override it. No file is read unless it is named here. */
  config: string
  /** The data directory, which is kept. By default, a temporary directory is used and then removed. */
  data: string
  /** The name of this node in its cluster. */
  nodeId: string
  /** The address to listen on. Default 127.0.0.1; any other requires `password` and `clusterSecret`. */
  host: string
  /** By default, a free port. With `nodes`, the first of consecutive ports. */
  redisPort: number
  /** By default, a free port. With `nodes`, the first of consecutive ports. */
  httpPort: number
  /** By default, a free port. With `nodes`, the first of consecutive ports. */
  postgresPort: number | 'off'
  /** Off by default. 0 is a free port. With `nodes`, the first of consecutive ports. */
  sentinelPort: number | 'off'
  /** Off by default. The first of one port per shard. 0 picks free ports, for up to 8 shards. */
  redisClusterPort: number | 'off'
  /** By default, a free port, or 9090 with `cluster`. With `nodes`, the first of consecutive ports. */
  peerPort: number
  /** The members of the cluster that this node belongs to, as `name=host:port` with peer ports, or `dns:NAME`. */
  cluster: List
  /** The password that clients need. `client` and `urls.redis` include it. */
  password: string
  /** The secret with which the nodes of a cluster authenticate each other. */
  clusterSecret: string
  /** The OIDC providers whose tokens log in, as `URL` or `alias=URL`. It requires `password` and `oidcAudiences`. */
  oidcIssuers: List
  /** A token's `aud` claim must contain one of these. */
  oidcAudiences: List
  /** The roles whose grants and policies apply to all of an issuer's users. */
  oidcDefaultRoles: List
  /** The roles that a token's `role` claim may add to those. */
  oidcRoles: List
  /** Create an account without privileges at a user's first login. */
  oidcCreateUsers: boolean
  oidcMaxUsers: number
  oidc: boolean
  /** The memory budget of each node. */
  memory: Size
  /** A limit on the size of the keys, in the units of Redis: '1m' is 1,000,000 bytes and '1mb' is 1,048,576. */
  maxmemory: Size
  /** Which keys are evicted at that limit. The default, 'noeviction', refuses writes instead. */
  maxmemoryPolicy: 'noeviction' | 'volatile-ttl' | `${'allkeys' | 'volatile'}-${'lru' | 'lfu' | 'random'}`
  maxmemorySamples: number
  /** The databases to which the limit applies. The default is 'all'. */
  maxmemoryDatabases: string | readonly number[]
  /** The number of shards of a new cluster, from 1 to 64. By default, it is not sharded. */
  shards: number
  /** The number of nodes that store each shard of a new cluster. The default is 3. */
  replicas: number
  failureDomain: string
  addr: string
  storageRoot: string
  storageS3: string
  expect: number
  advertiseRedis: string
  advertiseHttp: string
  advertiseSentinel: string
  advertiseRedisCluster: string
  sentinelMasterName: string
  sentinelAuth: boolean
  allowedHosts: List
  inline: 'resp' | 'json' | 'plain'
  corsOrigins: List
  previousPassword: string
  previousClusterSecret: string
  tlsCert: string
  tlsKey: string
  tlsKeyPassphrase: string
  tlsCa: string
  tlsCrl: string
  tlsRedis: TlsMode
  tlsHttp: TlsMode
  tlsPostgres: TlsMode
  tlsPeer: TlsMode
  tlsClients: 'none' | 'optional' | 'required'
  insecure: boolean
  publishedOn: string
  metricsOpen: boolean
  notifyKeyspaceEvents: string
  maxClients: number
  /** In seconds. */
  clientTimeout: number
  clientOutputBufferLimit: string
  /** In microseconds. */
  slowlogLogSlowerThan: number
  slowlogMaxLen: number
  /** In milliseconds. */
  logMinDurationStatement: number
  postgresVersion: 15 | 16 | 17 | 18
  /** In milliseconds. */
  latencyMonitorThreshold: number
  /** The flag `--sql-timeout`. */
  sqlTimeoutMs: Milliseconds
  minPasswordLength: number
  maxPasswordLength: number
  enforcePasswordComplexity: boolean
  backupRoot: string
  backupTo: string
  /** A duration with a unit, such as '15m'. */
  backupEvery: string
  backupKeep: number
  backupLog: boolean
  backupKeyFile: string
  /** A date as YYYY-MM-DD. */
  confirmOutageUntil: string
  logLevel: 'debug' | 'info' | 'warn' | 'error'
  /** The format in which `log: true` prints. */
  logFormat: 'auto' | 'pretty' | 'json'
  dnsServers: List
  memtableBytes: Size
  memtableLogBytes: Size
  segmentBytes: Size
  trailingLogBytes: Size
  watchHistoryBytes: Size
  maxSlotWalKeepSize: Size
  entryCacheBytes: Size
  blockCacheBytes: Size
  lowSpaceBytes: Size
  electionTimeoutMs: Milliseconds
  tlsHandshakeMs: Milliseconds
  heartbeatMs: Milliseconds
  silenceMs: Milliseconds
  holdMs: Milliseconds
}

/** A line of a node's log. */
export interface EmbeddedLogRecord {
  readonly level: 'debug' | 'info' | 'warn' | 'error'
  /** ISO 8601. */
  readonly time: string
  readonly node: string
  /** A stable name for what happened, such as 'became_leader'. */
  readonly event: string
  readonly message: string
  readonly [field: string]: unknown
}

type Optional<T> = { readonly [Name in keyof T]?: T[Name] | undefined }

/** Options for open(): the settings of `kvorum start`, and the following. */
export interface OpenOptions extends Optional<StartSettings> {
  /** The number of nodes, from 1 (the default) to 9. They form one cluster. */
  readonly nodes?: number | undefined
  /** `true` prints the nodes' log to standard error, and a function receives its records. By default it is dropped. */
  readonly log?: boolean | ((record: EmbeddedLogRecord) => void) | undefined
  /** Options for the `client` of the result. */
  readonly client?: ClientOptions | undefined
  /** How long open(), start(), ready() and leader() wait. Default 60 s. */
  readonly timeoutMs?: number | undefined
  /** The Node.js executable that runs the nodes. By default the current one, or `node` under Bun and Deno. */
  readonly execPath?: string | undefined
}
