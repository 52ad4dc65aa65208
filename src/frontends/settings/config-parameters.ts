/**
 * The CONFIG parameters that clients and tools read, with true values for this node. Some can be changed at run time.
 * Changing any other fails with the reason, instead of being accepted and ignored.
 */
import { canonicalSetting, type SettingName } from '../../engine/cluster/settings.ts'
import { limits } from '../../protocol/limits.ts'
import { parseOutputLimits } from '../connection/output-limits.ts'
import { TCP_BACKLOG } from '../connection/tcp-server.ts'
import type { FrontendContext } from '../context.ts'
import { ACL_LOG_LENGTH_MAX } from '../stats/acl-log.ts'
import { cacheParameters, evictionTuning } from './cache-parameters.ts'
import type { ConfigParameter } from './config-parameter.ts'
import { encodingParameters } from './encoding-parameters.ts'

export type { ConfigParameter } from './config-parameter.ts'

/** As Redis words it. */
const WRONG_CLASS = "Invalid event class character. Use 'Ag$lshzxeKEtmdn'."

/** Kvorum has no level between debug and notice, and Redis has none above warning. */
const ownLevels = { debug: 'debug', verbose: 'info', notice: 'info', warning: 'warn' } as const
const redisLevels = { debug: 'debug', info: 'notice', warn: 'warning', error: 'warning' } as const
const WRONG_LEVEL = 'argument must be one of the following: debug, verbose, notice, warning'

const AT_START = "it can be set only at startup (see 'kvorum start --help')"
const ALWAYS_DURABLE = 'every acknowledged write is always on disk on a majority of the nodes'

/** Redis rejects these too, even with their current value. */
const ALWAYS_IMMUTABLE = new Set(['daemonize', 'enable-debug-command', 'io-threads', 'logfile', 'pidfile'])
/** Also immutable in Redis, but Kvorum accepts their current value. */
const IMMUTABLE = new Set([
  'cluster-enabled',
  'databases',
  'replicaof',
  'supervised',
  'tcp-backlog',
  'unixsocket',
])
const PROTECTED = new Set(['dbfilename', 'dir'])

function literalOf(name: string): string | null {
  if (PROTECTED.has(name)) return "can't set protected config"
  return IMMUTABLE.has(name) || ALWAYS_IMMUTABLE.has(name) ? "can't set immutable config" : null
}

function fixed(
  name: string,
  value: string | ((frontend: FrontendContext) => string),
  why = AT_START,
  alsoAccepted: string | null = null,
): ConfigParameter {
  const get = typeof value === 'string' ? () => value : value
  const isAlready = (frontend: FrontendContext, given: string): boolean =>
    !ALWAYS_IMMUTABLE.has(name) && [get(frontend).toLowerCase(), alsoAccepted].includes(given.toLowerCase())
  return { name, get, change: { kind: 'refused', why, literal: literalOf(name), isAlready } }
}

interface NumberRange {
  readonly from: number
  readonly to: number
}

function number(
  name: string,
  range: NumberRange,
  get: (frontend: FrontendContext) => number,
  set: (frontend: FrontendContext, value: number) => void,
  flag: string | null = name,
): ConfigParameter {
  const check = (value: string): string | null => {
    if (!/^-?[0-9]{1,15}$/.test(value)) return "argument couldn't be parsed into an integer"
    const { from, to } = range
    if (Number(value) >= from && Number(value) <= to) return null
    return `argument must be between ${from} and ${to} inclusive`
  }
  const apply = (frontend: FrontendContext, value: string): void => set(frontend, Number(value))
  return {
    name,
    get: (frontend) => String(get(frontend)),
    change: { kind: 'here', check, apply, flag, setting: get },
  }
}

/** A cluster-wide parameter, whose value is `fallback` until it is set. */
function replicated(name: SettingName, fallback: (frontend: FrontendContext) => string): ConfigParameter {
  const check = (value: string): string | null =>
    canonicalSetting(name, value) === null ? WRONG_CLASS : null
  return {
    name,
    get: (frontend) => frontend.executor.setting(name) ?? fallback(frontend),
    change: { kind: 'cluster', setting: name, check, canonical: String },
  }
}

const parameters: readonly ConfigParameter[] = [
  ...encodingParameters,
  ...evictionTuning,
  ...cacheParameters,
  number(
    'acllog-max-len',
    { from: 0, to: ACL_LOG_LENGTH_MAX },
    (frontend) => frontend.gate.aclLog.lengthMax,
    (frontend, value) => {
      frontend.gate.aclLog.lengthMax = value
    },
    null,
  ),
  fixed('activedefrag', 'no', 'the runtime defragments memory automatically'),
  fixed('aof-use-rdb-preamble', 'no', ALWAYS_DURABLE),
  fixed('appendfsync', 'always', ALWAYS_DURABLE),
  fixed('appendonly', 'yes', ALWAYS_DURABLE),
  fixed('auto-aof-rewrite-percentage', '0', 'the log is compacted automatically'),
  fixed('bind', (frontend) => frontend.config.host),
  {
    name: 'client-output-buffer-limit',
    get: (frontend) => String(frontend.tuning.output),
    change: {
      kind: 'here',
      check: (value) => {
        const changes = parseOutputLimits(value)
        return typeof changes === 'string' ? changes : null
      },
      apply: (frontend, value) => frontend.tuning.output.set(value),
      flag: 'client-output-buffer-limit',
      setting: (frontend) => String(frontend.tuning.output),
    },
  },
  {
    ...fixed('cluster-enabled', 'no', 'only the ports of --redis-cluster-port have hash slots'),
    get: (_frontend, shard) => (shard === undefined ? 'no' : 'yes'),
  },
  fixed(
    'daemonize',
    'no',
    'use a service manager to run in the background (see docs/operations/deployment.md)',
  ),
  fixed('databases', '16', 'the number of databases is fixed at 16'),
  fixed('dbfilename', '', 'Kvorum has no RDB file; data is stored in the --data directory'),
  fixed('dir', '', 'the data directory is set at startup with --data'),
  fixed('enable-debug-command', 'no', 'only DEBUG SLEEP is supported'),
  fixed('hz', '10', 'Kvorum has no equivalent timer'),
  fixed('io-threads', '1', 'one thread serves all clients'),
  number(
    'latency-monitor-threshold',
    { from: 0, to: 86_400_000 },
    (frontend) => frontend.slow.latencyMs,
    (frontend, value) => {
      frontend.slow.latencyMs = value
    },
  ),
  fixed('latency-tracking', 'yes', 'latency tracking is always on, because its overhead is negligible'),
  fixed('latency-tracking-info-percentiles', '50 99 99.9', 'the percentiles are fixed'),
  fixed('logfile', '', 'logs are written to standard output'),
  {
    name: 'loglevel',
    get: (frontend) => redisLevels[frontend.logLevel.level],
    change: {
      kind: 'here',
      check: (value) => (Object.hasOwn(ownLevels, value.toLowerCase()) ? null : WRONG_LEVEL),
      apply: (frontend, value) => {
        frontend.logLevel.level = ownLevels[value.toLowerCase() as keyof typeof ownLevels]
      },
      flag: 'log-level',
      setting: (frontend) => frontend.logLevel.level,
    },
  },
  fixed(
    'lua-time-limit',
    '0',
    'scripts are limited by their computed cost, not by elapsed time (see docs/guides/scripts.md)',
  ),
  number(
    'maxclients',
    { from: 1, to: 1_000_000 },
    (frontend) => frontend.tuning.maxClients,
    (frontend, value) => {
      frontend.tuning.maxClients = value
    },
    'max-clients',
  ),
  fixed('maxmemory-clients', '0', 'client buffers have their own limits (see docs/reference/limits.md)'),
  fixed('min-replicas-max-lag', '10', 'writes always need a majority of the voters'),
  fixed('min-replicas-to-write', '0', 'writes always need a majority of the voters'),
  replicated('notify-keyspace-events', (frontend) => frontend.config.notifyKeyspaceEvents),
  fixed('pidfile', '', 'the location of the PID file cannot be configured'),
  fixed('port', (frontend) => String(frontend.redisPort)),
  fixed(
    'proto-max-bulk-len',
    String(limits.valueBytes),
    'the maximum value size is fixed (see docs/reference/limits.md)',
  ),
  fixed('protected-mode', (frontend) => (frontend.config.insecure ? 'no' : 'yes')),
  fixed('rdbcompression', 'no', 'Kvorum does not write RDB files'),
  fixed(
    'repl-backlog-size',
    String(limits.trailingLogBytes),
    'it is set at startup with --trailing-log-bytes',
  ),
  fixed('replica-read-only', 'no', 'followers forward writes to the leader'),
  fixed('replicaof', '', "Kvorum replicates with Raft (see 'kvorum node --help')"),
  {
    name: 'requirepass',
    // Never shown, even to clients that know it.
    get: () => '',
    change: {
      kind: 'refused',
      literal: null,
      why: "set password and previous_password in each node's configuration, then send SIGHUP (see docs/operations/security.md)",
      isAlready: (frontend, value) => value === '' && !frontend.hasPassword,
    },
  },
  fixed('save', '', ALWAYS_DURABLE),
  fixed('slave-read-only', 'no', 'followers forward writes to the leader'),
  number(
    'log-min-duration-statement',
    { from: -1, to: 2 ** 31 - 1 },
    ({ executor }) => executor.backends.statements.logFromMs,
    ({ executor }, value) => {
      executor.backends.statements.logFromMs = value
    },
  ),
  number(
    'slowlog-log-slower-than',
    { from: -1, to: 1e15 },
    (frontend) => frontend.slow.slowMicros,
    (frontend, value) => {
      frontend.slow.slowMicros = value
    },
  ),
  number(
    'slowlog-max-len',
    { from: 0, to: limits.slowLogEntries },
    (frontend) => frontend.slow.log.lengthMax,
    (frontend, value) => {
      frontend.slow.log.lengthMax = value
    },
  ),
  fixed('supervised', 'no'),
  // A program that asks for Redis's default gets at least that.
  fixed('tcp-backlog', String(TCP_BACKLOG), 'the value is fixed', '511'),
  fixed('tcp-keepalive', '300', 'the value is fixed'),
  number(
    'timeout',
    { from: 0, to: 2 ** 31 - 1 },
    (frontend) => frontend.tuning.idleSeconds,
    (frontend, value) => {
      frontend.tuning.idleSeconds = value
    },
    'client-timeout',
  ),
  fixed(
    'tls-port',
    (frontend) => String(frontend.hasRedisTls ? frontend.redisPort : 0),
    'TLS is configured at startup with --tls-cert',
  ),
  number(
    'tracking-table-max-keys',
    { from: 0, to: 1e15 },
    (frontend) => frontend.pushes.tracking.keysMax,
    (frontend, value) => {
      frontend.pushes.tracking.keysMax = value
    },
    null,
  ),
  fixed('unixsocket', ''),
]

export const configParameters: readonly ConfigParameter[] = parameters.toSorted((a, b) =>
  a.name < b.name ? -1 : 1,
)

const byName = new Map(configParameters.map((parameter) => [parameter.name, parameter]))

/** Looks up a parameter, ignoring case. Returns null for an unknown name. */
export function findParameter(name: string): ConfigParameter | null {
  return byName.get(name.toLowerCase()) ?? null
}

/** Validates `value` for a mutable parameter. Returns the error text, or null. */
export function parameterProblem(name: string, value: string): string | null {
  const change = findParameter(name)?.change
  if (change === undefined || change.kind === 'refused') return 'unknown parameter'
  return change.check(value)
}
