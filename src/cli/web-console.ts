/** Tells where the web console of a node is. Never on standard output, which programs compare. */
import { hostname } from 'node:os'
import { formatHostPort, hostFromHere } from '../lib/host-port.ts'
import type { NodeConfig } from '../server/config.ts'
import { note } from './exit.ts'

/** `address` is that of an HTTP port. */
export function consoleUrl(address: string, isSecure: boolean): string {
  return `${isSecure ? 'https' : 'http'}://${address}/console`
}

/** Where both streams go to one file, the line must be a record like those of the log around it. */
export function tellConsoleOf(config: NodeConfig): void {
  const isQuiet = config.logLevel === 'warn' || config.logLevel === 'error'
  // The system chooses port 0 later.
  if (isQuiet || (config.httpPort === 0 && config.advertiseHttp === '')) return
  const address = config.advertiseHttp || formatHostPort(hostFromHere(config.host), config.httpPort)
  const message = `Web console: ${consoleUrl(address, config.tlsCert !== '' && config.tlsHttp === 'on')}`
  const isForPeople = config.logFormat === 'pretty' || (config.logFormat === 'auto' && process.stderr.isTTY)
  const record = { level: 'info', time: new Date().toISOString(), node: config.nodeId || hostname(), message }
  note(isForPeople ? message : JSON.stringify(record))
}
