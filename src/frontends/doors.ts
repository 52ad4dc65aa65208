/**
 * Startup and graceful shutdown (R17) of a node's listeners: the Redis port (RESP, inline text, HTTP health checks) and
 * the HTTP port (everything).
 */
import type { Socket } from 'node:net'
import { setPatientTimer } from '../lib/patient-timer.ts'
import { Door } from './door.ts'
import { HttpDoor } from './http/server.ts'
import { Listener } from './listener.ts'
import { localCommands } from './registry/local-commands.ts'
import { NO_TLS } from './security/tls-port.ts'
import type { DoorsOptions } from './settings/config.ts'
import { findParameter } from './settings/config-parameters.ts'

/** R17: connections still open after this long are destroyed. */
const CLOSE_MS = 5_000

export interface Doors {
  /** The ports as bound. */
  readonly redisPort: number
  readonly httpPort: number
  /** The shared state, for metrics. */
  readonly door: Door
  /** Makes /readyz report the shutdown while the node still serves. */
  drain(): void
  /**
   * R17: stops accepting and reading, answers everything read, half-closes, discards further input, and closes.
   * Connections left after 5 s are destroyed. Calls `done` once, when none is left.
   */
  close(done: () => void): void
}

export async function openDoors(options: DoorsOptions): Promise<Doors> {
  const { config, log } = options
  const door = new Door(options, localCommands)
  for (const [name, value] of Object.entries(config.parameters)) {
    const change = findParameter(name)?.change
    if (change?.kind === 'here') change.apply(door, value)
  }
  const sockets = new Set<Socket>()
  door.sockets = sockets
  await door.clientLimit.look(sockets)
  const http = new HttpDoor(door)
  const tls = options.tls ?? NO_TLS
  const web = new Listener(door, 'all', sockets, http.take, tls.http)
  const redis = config.onePort ? web : new Listener(door, 'health', sockets, http.take, tls.redis)
  try {
    if (!config.onePort) door.redisPort = await redis.listen(config.host, config.redisPort)
    door.httpPort = await web.listen(config.host, config.httpPort)
    if (config.onePort) door.redisPort = door.httpPort
    await http.open()
  } catch (error) {
    redis.stopAccepting()
    web.stopAccepting()
    http.close(() => {})
    door.stop()
    throw error
  }
  log('info', 'Doors are open', { host: config.host, redisPort: door.redisPort, httpPort: door.httpPort })
  const close = (done: () => void): void =>
    closeDoors({ door, listeners: [...new Set([redis, web])], http, sockets }, done)
  return { redisPort: door.redisPort, httpPort: door.httpPort, door, drain: () => door.drain(), close }
}

interface Parts {
  readonly door: Door
  readonly listeners: readonly Listener[]
  readonly http: HttpDoor
  readonly sockets: ReadonlySet<Socket>
}

function closeDoors({ door, listeners, http, sockets }: Parts, done: () => void): void {
  door.drain()
  door.isClosing = true
  door.gate.pause.end()
  for (const listener of listeners) listener.stopAccepting()
  for (const listener of listeners) listener.finish()
  http.finish()
  // No reply would be true for blocked clients, so their connections are closed.
  const { waiting } = door.executor
  if (waiting.count > 0) door.log('info', 'Clients that wait are cut off', { clients: waiting.count })
  waiting.close(() => {})
  const cut = setPatientTimer(door.clock, CLOSE_MS, () => {
    for (const socket of sockets) socket.destroy()
  })
  whenEmpty(sockets, () => {
    cut.cancel()
    door.stop()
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
