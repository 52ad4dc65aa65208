/**
 * Startup and graceful shutdown (R17) of a node's listeners: the Redis port (RESP, inline text, HTTP health checks),
 * the HTTP port (all of that and every route), the PostgreSQL port, the Sentinel port and the Redis Cluster ports.
 */
import type { Socket } from 'node:net'
import { errorCode } from '../lib/coded-error.ts'
import { hostFromHere } from '../lib/host-port.ts'
import { setPauseTolerantTimer } from '../lib/pause-tolerant-timer.ts'
import { openShardPorts } from './cluster/shard-ports.ts'
import { FrontendContext } from './context.ts'
import { HttpFrontend } from './http/server.ts'
import { type HttpScope, Listener, type PortService } from './listener.ts'
import { PostgresListener } from './postgres/listener.ts'
import { localCommands } from './registry/local-commands.ts'
import { NO_TLS, type TlsPort } from './security/tls-port.ts'
import { sentinelPortCommands } from './sentinel/port-commands.ts'
import { TopologyWatcher } from './sentinel/topology-watcher.ts'
import type { FrontendOptions } from './settings/config.ts'
import { findParameter } from './settings/config-parameters.ts'

/** R17: connections still open after this long are destroyed. */
const CLOSE_MS = 5_000

export interface Frontends {
  /** The ports as bound. */
  readonly redisPort: number
  readonly httpPort: number
  /** Null if they are off. */
  readonly postgresPort: number | null
  readonly sentinelPort: number | null
  /** The shared state, for metrics. */
  readonly frontend: FrontendContext
  /** Makes /readyz report the shutdown while the node still serves. */
  drain(): void
  /**
   * R17: stops accepting and reading, answers everything read, half-closes, discards further input, and closes.
   * Connections left after 5 s are destroyed. Calls `done` once, when none is left.
   */
  close(done: () => void): void
}

export async function openFrontends(options: FrontendOptions): Promise<Frontends> {
  const { config, log } = options
  const frontend = new FrontendContext(options, localCommands)
  for (const [name, value] of Object.entries(config.parameters)) {
    const change = findParameter(name)?.change
    if (change?.kind === 'here') change.apply(frontend, value)
  }
  frontend.pushes.census.serve()
  const sockets = new Set<Socket>()
  frontend.sockets = sockets
  await frontend.clientLimit.refresh(sockets)
  const tls = options.tls ?? NO_TLS
  const postgres = new PostgresListener(frontend, sockets, tls.postgres)
  const http = new HttpFrontend(frontend, (login) => postgres.adopt(login))
  const redisTls = config.onePort ? tls.http : tls.redis
  const serving = (scope: HttpScope): PortService => ({
    commands: frontend.commands,
    takeHttp: (socket, isTrusted) => http.take(socket, scope, isTrusted),
  })
  const web = new Listener(frontend, serving('all'), sockets, tls.http)
  const redis = config.onePort ? web : new Listener(frontend, serving('health'), sockets, tls.redis)
  const listeners = [...new Set([redis, web, postgres])]
  try {
    if (!config.onePort) frontend.redisPort = await listenOrMove(redis, 'redisPort', options)
    if (config.hasHttpPort) frontend.httpPort = await listenOrMove(web, 'httpPort', options)
    if (config.onePort) frontend.redisPort = frontend.httpPort
    if (config.postgresPort !== null)
      frontend.postgresPort = await postgres.listen(config.host, config.postgresPort)
    if (config.sentinelPort !== null) {
      const sentinel = sentinelListener(frontend, sockets, redisTls)
      listeners.push(sentinel)
      frontend.sentinelPort = await sentinel.listen(config.host, config.sentinelPort)
    }
    await http.open()
    await openShardPorts(frontend, options, (service) => {
      const listener = new Listener(frontend, service, sockets, redisTls)
      listeners.push(listener)
      return listener
    })
  } catch (error) {
    for (const listener of listeners) listener.stopAccepting()
    http.close(() => {})
    frontend.stop()
    throw error
  }
  log('info', 'Listening', {
    event: 'listening',
    host: config.host,
    redisPort: frontend.redisPort,
    ...(config.hasHttpPort ? { httpPort: frontend.httpPort } : {}),
    ...(frontend.postgresPort === null ? {} : { postgresPort: frontend.postgresPort }),
    ...(frontend.sentinelPort === null ? {} : { sentinelPort: frontend.sentinelPort }),
  })
  const close = (done: () => void): void =>
    closeFrontends({ frontend, listeners, postgres, http, sockets }, done)
  return {
    redisPort: frontend.redisPort,
    httpPort: frontend.httpPort,
    postgresPort: frontend.postgresPort,
    sentinelPort: frontend.sentinelPort,
    frontend,
    drain: () => frontend.drain(),
    close,
  }
}

/** Resolves to the bound port. No firewall rule expects a port that has moved, so it prefers loopback. */
async function listenOrMove(
  listener: Listener,
  name: 'redisPort' | 'httpPort',
  { config, log, movablePorts = [] }: FrontendOptions,
): Promise<number> {
  try {
    return await listener.listen(config.host, config[name])
  } catch (error) {
    if (errorCode(error) !== 'EADDRINUSE' || !movablePorts.includes(name)) throw error
    const host = hostFromHere(config.host)
    const port = await listener.listen(host, 0)
    const variable = name === 'redisPort' ? 'KVORUM_REDIS_PORT' : 'KVORUM_HTTP_PORT'
    log('warn', `Port ${config[name]} is taken, so the node uses a free one. To choose it, set ${variable}`, {
      event: 'port_moved',
      host,
      port,
    })
    return port
  }
}

function sentinelListener(frontend: FrontendContext, sockets: Set<Socket>, tls: TlsPort | null): Listener {
  const watcher = new TopologyWatcher(frontend)
  frontend.stopHooks.push(() => watcher.stop())
  return new Listener(
    frontend,
    { commands: sentinelPortCommands(frontend, watcher), takeHttp: null },
    sockets,
    tls,
  )
}

interface Parts {
  readonly frontend: FrontendContext
  readonly listeners: readonly (Listener | PostgresListener)[]
  readonly postgres: PostgresListener
  readonly http: HttpFrontend
  readonly sockets: ReadonlySet<Socket>
}

function closeFrontends({ frontend, listeners, postgres, http, sockets }: Parts, done: () => void): void {
  frontend.drain()
  frontend.isClosing = true
  frontend.gate.pause.end()
  for (const listener of listeners) listener.stopAccepting()
  for (const listener of listeners) listener.finish()
  http.finish()
  // No reply would be true for blocked clients, so their connections are closed.
  const { waiting } = frontend.executor
  if (waiting.count > 0)
    frontend.log('info', 'Disconnecting blocked clients for shutdown', {
      event: 'blocked_clients_disconnected',
      clients: waiting.count,
    })
  waiting.close(() => {})
  const cut = setPauseTolerantTimer(frontend.clock, CLOSE_MS, () => {
    postgres.terminate()
    for (const socket of sockets) socket.destroy()
  })
  whenEmpty(sockets, () => {
    cut.cancel()
    frontend.stop()
    http.close(done)
  })
}

/** Each socket's owner removes it from the set when it closes. */
function whenEmpty(sockets: ReadonlySet<Socket>, done: () => void): void {
  let left = sockets.size
  if (left === 0) done()
  for (const socket of sockets) {
    socket.once('close', () => {
      left--
      if (left === 0) done()
    })
  }
}
