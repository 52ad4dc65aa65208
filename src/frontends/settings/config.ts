/**
 * Configuration of the frontends: addresses, password, advertised names and limits. The server's configuration code
 * validates the values before they get here.
 */

import type { Socket } from 'node:net'
import type { BackupPlan } from '../../api/backup-plan.ts'
import type { Executor } from '../../api/executor.ts'
import type { MemoryCeiling } from '../../api/memory-ceiling.ts'
import type { Clock } from '../../lib/clock.ts'
import type { LogFields } from '../../lib/logger.ts'
import { limits } from '../../protocol/limits.ts'
import type { OidcSettings } from '../security/oidc/issuers.ts'
import type { TlsPorts } from '../security/tls-port.ts'

export interface FrontendConfig extends OidcSettings {
  /** The address all ports are bound to, e.g. '127.0.0.1' or '::'. */
  readonly host: string
  /** Serve everything on httpPort, and ignore redisPort. */
  readonly onePort: boolean
  /** 0 = any free port. */
  readonly redisPort: number
  readonly httpPort: number
  /** If false, httpPort is not opened. It must be true with `onePort`. */
  readonly hasHttpPort: boolean
  /** Null = not opened. It is a separate port even with `onePort`. */
  readonly postgresPort: number | null
  /** The default of the setting postgres_version. */
  readonly postgresVersion: string
  /** Like `postgresPort`. */
  readonly sentinelPort: number | null
  /** The port of the first shard; null = off. */
  readonly redisClusterPort: number | null
  /** The 'host:port' that cluster clients are told for it; '' = the host of `advertiseRedis`, or else as bound. */
  readonly advertiseRedisCluster: string
  /** The name under which Sentinel clients ask for the master. */
  readonly sentinelMasterName: string
  /** Clients of the Sentinel port must authenticate even to find the master. */
  readonly sentinelAuth: boolean
  /** 'host:port' under which clients reach this node; '' = host and port as bound. */
  readonly advertiseRedis: string
  readonly advertiseHttp: string
  /** R18: further names that a Host header may carry, without a port; in any case. */
  readonly allowedHosts: readonly string[]
  /** R18: origins whose pages may use the HTTP API, as browsers write them: 'https://app.example.com'. */
  readonly corsOrigins: readonly string[]
  /** Password of the user 'default'; '' = none. */
  readonly password: string
  /** How plain text lines are handled: as Redis inline commands, or by a protocol of compat/text/. */
  readonly inline: 'resp' | 'json' | 'plain'
  /** Still accepted during a rotation; '' = none. */
  readonly previousPassword: string
  /** notify-keyspace-events until clients set it for the whole cluster. */
  readonly notifyKeyspaceEvents: string
  /** R19: serve clients beyond loopback without a password. */
  readonly insecure: boolean
  /** R19: /metrics is for everyone, without a password and from anywhere. */
  readonly metricsOpen: boolean
  /** Client connections of all ports together (R20). */
  readonly maxClients: number
  /** The memory budget for clients, in bytes (R20). */
  readonly clientBytes: number
  /** Absent without --memory. */
  readonly memoryCeiling?: MemoryCeiling | undefined
  /** Whether V8's heap can take this many bytes more. */
  readonly hasHeapRoom?: (bytes: number) => boolean
  /** The initial values of CONFIG parameters by name, in the format of CONFIG SET. */
  readonly parameters: Readonly<Record<string, string>>
  /** The configuration file that the node was started with; '' = none. */
  readonly configFile: string
  /** The absolute path of the node's data, which administrators may see. */
  readonly dataDirectory: string
  /** The build date of the binary in ISO 8601, or null if unknown. */
  readonly buildDate: string | null
  /** The directory of the console's built files; '' = none. */
  readonly consoleDirectory: string
  /** The timeout of a RESP client's command, in milliseconds (R15). */
  readonly commandTimeoutMs: number
  /** How long a Sentinel query waits for an election, in milliseconds. */
  readonly electionTimeoutMs: number
  /** The timeout of a SQL request, which may read a whole table. */
  readonly sqlTimeoutMs: number
  /** The timeout for receiving HTTP request headers, in milliseconds. The whole request gets six times that. */
  readonly httpHeadersMs: number
  /** The memory budgets for large and for small HTTP responses, in bytes (R20). */
  readonly httpReplyBytes: number
  readonly httpSmallReplyBytes: number
  /** How long a client may take to begin a TLS handshake, in milliseconds. */
  readonly tlsHandshakeMs: number
  /** How long a PostgreSQL client may take from connecting to being logged in, in milliseconds. */
  readonly postgresLoginMs: number
  /** PostgreSQL clients log in to any account without its password, like `trust` in pg_hba.conf. */
  readonly trustsPostgresClients: boolean
  /** The settings that a container's command `postgres` gives to the sessions on the PostgreSQL port. */
  readonly postgresDefaults: Readonly<Record<string, string>>
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'
export type LogFunction = (level: LogLevel, message: string, fields: LogFields) => void

/** The minimum log level. */
export interface LevelSwitch {
  level: LogLevel
}

export interface FrontendOptions {
  readonly executor: Executor
  /** Gets the error if the Redis Cluster ports cannot be opened after the others. */
  readonly onListenFailure?: (error: Error) => void
  /** If one of these ports is taken, its listener gets a free one that is meant only for this machine. */
  readonly movablePorts?: readonly ('redisPort' | 'httpPort')[]
  readonly clock: Clock
  readonly config: FrontendConfig
  readonly log: LogFunction
  /** What CONFIG SET loglevel changes. */
  readonly logLevel?: LevelSwitch
  /** Accepts peers that connect through a client port. If omitted, peers must use the peer port. */
  readonly acceptPeer?: ((socket: Socket) => void) | null
  /** CONFIG REWRITE: writes values to the configuration file by key. Rejects on failure. */
  readonly rewriteConfig?: (values: ReadonlyMap<string, string | number>) => Promise<void>
  /** The current configuration of scheduled backups; null or omitted if there are none. */
  readonly backupPlan?: () => BackupPlan | null
  /** TLS by port; left out: plain text only. */
  readonly tls?: TlsPorts
  /** When the ports' certificate expires, in milliseconds since 1970. Omitted without TLS. */
  readonly certificateEndsMs?: () => number
}

/** Defaults for a single node on loopback. */
export const defaultFrontendConfig: FrontendConfig = {
  host: '127.0.0.1',
  onePort: false,
  redisPort: 6379,
  httpPort: 8080,
  hasHttpPort: true,
  postgresPort: null,
  postgresVersion: '15',
  sentinelPort: null,
  redisClusterPort: null,
  advertiseRedisCluster: '',
  sentinelMasterName: 'mymaster',
  sentinelAuth: false,
  advertiseRedis: '',
  advertiseHttp: '',
  allowedHosts: [],
  corsOrigins: [],
  oidcIssuers: [],
  oidcAudiences: [],
  oidcDefaultRoles: [],
  oidcRoles: [],
  oidcCreateUsers: false,
  oidcMaxUsers: 100_000,
  inline: 'resp',
  password: '',
  previousPassword: '',
  notifyKeyspaceEvents: '',
  insecure: false,
  metricsOpen: false,
  maxClients: limits.clientConnections,
  clientBytes: limits.clientBytes,
  parameters: {},
  configFile: '',
  dataDirectory: '',
  buildDate: null,
  consoleDirectory: '',
  commandTimeoutMs: 2 * limits.holdMs,
  electionTimeoutMs: 400,
  sqlTimeoutMs: 60_000,
  httpHeadersMs: 10_000,
  httpReplyBytes: limits.httpReplyBytes,
  httpSmallReplyBytes: limits.httpSmallReplyBytes,
  tlsHandshakeMs: 10_000,
  postgresLoginMs: 20_000,
  trustsPostgresClients: false,
  postgresDefaults: {},
}
