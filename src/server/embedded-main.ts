/**
 * Entry point of an embedded node: runs the node that a host application asks for (embedded-protocol.ts), and shuts it
 * down when the host is gone. The only argument is the host's temporary directory, if it has one, which this process
 * then removes.
 */

import { readFileSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import type { Frontends } from '../frontends/frontends.ts'
import { formatHostPort, hostFromHere } from '../lib/host-port.ts'
import type { Node } from '../node/node.ts'
import { ConfigError, examineConfig, type NodeConfig, type ResolvedConfig, resolveConfig } from './config.ts'
import { type NodeSettingName, settingRows } from './config-settings.ts'
import type { ConfigSources } from './config-sources.ts'
import type { ChildReport, HostRequest, ListeningReport, StartRequest } from './embedded-protocol.ts'
import { BUFFERED_BYTES_MAX } from './logging.ts'
import { machineMemory } from './machine-memory.ts'
import { type RunningNode, runNode } from './main.ts'
import { withStoredNodeId } from './stored-node-id.ts'

const EXIT_USAGE = 2
const FLAGS = new Map<string, string>(settingRows().map(([name, { flag }]) => [name, flag]))

const [temporary] = process.argv.slice(2)
let running: RunningNode | null = null
let node: Node | null = null
let isWholeCluster = false
/** Nobody can miss this node or its data once the host is gone, so it need not wait for its clients. */
let isDisposable = false
let isHostGone = false

// A failed write means that the host is gone, which the end of the input reports as well.
process.stdout.on('error', () => {})
process.stdin.on('error', onHostGone)
process.on('exit', () => {
  // Other members may still be writing there. The last one to exit succeeds.
  if (isHostGone && temporary !== undefined)
    rmSync(temporary, { recursive: true, force: true, maxRetries: 3 })
})
createInterface({ input: process.stdin })
  .on('line', (line) => onRequest(JSON.parse(line)))
  .on('error', onHostGone)
  .on('close', onHostGone)

function onHostGone(): void {
  isHostGone = true
  if (!isDisposable) running?.shutDown('the host application closed the node or exited', isWholeCluster)
  // The start must end first. A mkdir in the thread pool would create the directory again after its removal.
  else if (node !== null) process.exit(0)
}

function onRequest(request: HostRequest): void {
  if (request.kind === 'start') start(request)
  else if (request.kind === 'stop') running?.shutDown('the host application stopped the node', false)
  else if (request.kind === 'campaign') node?.group.campaign()
  else if (node !== null) {
    const { name, ready, reasons, quorum, term, leader } = node.status()
    const waits = running?.hasPendingFlags() ? ['the maxmemory settings have not reached the cluster'] : []
    report({
      kind: 'status',
      name,
      ready: ready && waits.length === 0,
      reasons: [...reasons, ...waits],
      quorum,
      term,
      leader,
    })
  }
}

function report(message: ChildReport): void {
  process.stdout.write(`${JSON.stringify(message)}\n`)
}

function start(request: StartRequest): void {
  isWholeCluster = request.isWholeCluster
  const read = (): ResolvedConfig => configure(request)
  const { config, warnings } = orExit(read)
  const isTemporary = temporary !== undefined && config.data.startsWith(temporary)
  isDisposable = isTemporary && (isWholeCluster || config.cluster.length === 0)
  running = runNode({ ...config, logFormat: 'json' }, read, request.settings.config, {
    writeLog: (line) => {
      const isWanted = request.wantsLog || line.startsWith('{"level":"error"')
      if (isWanted && process.stdout.writableLength < BUFFERED_BYTES_MAX) report({ kind: 'log', line })
    },
    onListening: (opened, frontends) => {
      node = opened
      if (isHostGone) onHostGone()
      report(listeningReport(config, opened, frontends))
    },
  })
  for (const warning of warnings) running.logger.warn(warning, { event: 'config_warning' })
}

function orExit(read: () => ResolvedConfig): ResolvedConfig {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    report({ kind: 'refused', message: error.message })
    process.exit(EXIT_USAGE)
  }
}

/** The environment is no source, so that a test cannot join the cluster that its shell is set up for. */
function configure({ settings, defaults }: StartRequest): ResolvedConfig {
  const own = examineConfig(sourcesOf(settings)).resolved
  const applicable = Object.entries(defaults).flatMap(([name, text]) => {
    return own === null ? [] : defaultFor(own, name as NodeSettingName, text)
  })
  return withStoredNodeId(resolveConfig(sourcesOf({ ...settings, ...Object.fromEntries(applicable) })))
}

/** Returns the setting that applies a default, if any. The host's ports also replace port 0, to survive a restart. */
function defaultFor({ config, origins }: ResolvedConfig, name: NodeSettingName, text: string): string[][] {
  const isZero = config[name] === 0
  if (config.onePort && name === 'redisPort') return []
  if (config.onePort && name === 'httpPort')
    return isZero ? [['addr', config.addr.replace(/\d+$/, text)]] : []
  // The members of a listed cluster expect this node at the peer port of `kvorum start`.
  if (name === 'peerPort' && (config.cluster.length > 0 || !config.hasPeerPort)) return []
  return isZero || origins[name] === 'default' ? [[name, text]] : []
}

function sourcesOf(settings: StartRequest['settings']): ConfigSources {
  const flags = Object.entries(settings).map(([name, text]) => [FLAGS.get(name) ?? name, text])
  return {
    flags: Object.fromEntries(flags),
    areFlagsPrivate: true,
    env: {},
    machine: machineMemory(),
    readFile: (path) => readFileSync(path),
  }
}

function listeningReport(config: NodeConfig, opened: Node, frontends: Frontends): ListeningReport {
  const { password, tlsCert, tlsKey, tlsCa, tlsHttp } = config
  const host = hostFromHere(config.host)
  const secure = (mode: string): string => (tlsCert !== '' && mode === 'on' ? 's' : '')
  const login = password === '' ? '' : `:${encodeURIComponent(password)}@`
  const redisScheme = `redis${secure(config.onePort ? tlsHttp : config.tlsRedis)}`
  const path = (file: string): string => (file === '' ? '' : resolve(file))
  const { postgresPort, sentinelPort } = frontends
  const first = config.redisClusterPort
  // A node that has yet to join knows only of the first shard's port.
  const shards = opened.shardCount || config.shards || 1
  const sslMode = secure(config.tlsPostgres) === '' ? '' : '?sslmode=require'
  const root = login === '' ? 'root@' : `root${login}`
  return {
    kind: 'listening',
    name: opened.status().name,
    data: resolve(config.data),
    redisUrl: `${redisScheme}://${login}${formatHostPort(host, frontends.redisPort)}`,
    httpUrl: `http${secure(tlsHttp)}://${formatHostPort(host, frontends.httpPort)}`,
    postgresUrl:
      postgresPort === null
        ? ''
        : `postgres://${root}${formatHostPort(host, postgresPort)}/postgres${sslMode}`,
    sentinel: sentinelPort === null ? null : { host, port: sentinelPort },
    redisCluster:
      first === null ? [] : Array.from({ length: shards }, (_, at) => ({ host, port: first + at })),
    password,
    hasCluster: config.cluster.length > 0,
    tls: { cert: path(tlsCert), key: path(tlsKey), ca: path(tlsCa), passphrase: config.tlsKeyPassphrase },
    requiresClientCertificate: config.tlsClients === 'required',
  }
}
