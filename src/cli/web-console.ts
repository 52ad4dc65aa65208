/** Prints the URL of a node's web console. It never uses standard output, which scripts compare. */
import { hostname } from 'node:os'
import { formatHostPort, hostFromHere } from '../lib/host-port.ts'
import type { NodeConfig } from '../server/config.ts'
import { note } from './exit.ts'

/** `address` is the address of an HTTP port. */
export function consoleUrl(address: string, isSecure: boolean): string {
  return `${isSecure ? 'https' : 'http'}://${address}/console`
}

/** The line follows the log's format, because stdout and stderr may go to the same file. */
export function printConsoleUrl(config: NodeConfig): void {
  const isQuiet = config.logLevel === 'warn' || config.logLevel === 'error'
  // With port 0, the actual port is not known yet.
  if (isQuiet || (config.httpPort === 0 && config.advertiseHttp === '')) return
  const address = config.advertiseHttp || formatHostPort(hostFromHere(config.host), config.httpPort)
  const message = `Web console: ${consoleUrl(address, config.tlsCert !== '' && config.tlsHttp === 'on')}`
  const isForPeople = config.logFormat === 'pretty' || (config.logFormat === 'auto' && process.stderr.isTTY)
  const record = {
    level: 'info',
    time: new Date().toISOString(),
    node: config.nodeId || hostname(),
    event: 'console_url',
    message,
  }
  note(isForPeople ? message : JSON.stringify(record))
}
