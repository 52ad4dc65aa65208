/** The check of R19: to be reachable beyond loopback, a node requires both secrets or an explicit --insecure. */
import { isLoopbackHost } from '../lib/host-port.ts'
import type { NodeConfig } from './config-settings.ts'

export function checkExposure(config: NodeConfig, problems: string[]): void {
  const host = config.publishedOn || config.host
  if (config.insecure || isLoopbackHost(host)) return
  const missing = [
    config.password === '' ? '--password (KVORUM_PASSWORD or KVORUM_PASSWORD_FILE)' : '',
    config.clusterSecret === ''
      ? '--cluster-secret (KVORUM_CLUSTER_SECRET or KVORUM_CLUSTER_SECRET_FILE)'
      : '',
  ].filter((text) => text !== '')
  if (missing.length === 0) return
  problems.push(
    `Refusing to listen on ${host} without ${missing.join(' and ')}: anyone who can reach this machine ` +
      'could read and change the data. Set the missing values, listen on 127.0.0.1, or pass --insecure if the ' +
      'network is trusted',
  )
}
