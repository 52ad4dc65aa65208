/**
 * `kvorum health`: a health check for containers and services. It probes a node over HTTP and reports through the exit
 * status. It finds the port as the node does, from KVORUM_* variables.
 */

import { readFileSync } from 'node:fs'
import type { RequestOptions } from 'node:https'
import { type Command, Option } from 'commander'
import { formatHostPort, hostFromHere } from '../lib/host-port.ts'
import { CliError, exitCodes, usageError } from '../remote/cli-error.ts'
import { HttpExchange, type TextResponse } from '../remote/http-exchange.ts'
import { ConfigError, type NodeConfig, resolveConfig } from '../server/config.ts'
import { readContainerPorts } from '../server/container-ports.ts'
import { type PemContent, readPem } from '../server/tls/pem-file.ts'
import { printResult } from './exit.ts'
import { withExamples, withJson } from './subcommand.ts'

const TIMEOUT_MS = 4_000
const RESPONSE_BYTES_MAX = 64 * 1024
const REMEDY = 'kvorum health --http-url http://host:port'

const paths = { live: '/livez', ready: '/readyz', leader: '/readyz/leader' } as const

interface Options {
  readonly check: keyof typeof paths
  readonly httpUrl?: string
}

export function addHealthCommand(program: Command): void {
  const health = program
    .command('health')
    .description(
      'Check whether the node on this machine is ready. Exits with status 0 if it is and 7 if it is not.',
    )
    .addOption(
      new Option(
        '--check <what>',
        'What to check: live (the process responds), ready (it can serve requests) or leader (it is the leader).',
      )
        .choices(Object.keys(paths))
        .default('ready'),
    )
    .option(
      '--http-url <url>',
      'HTTP address of the node, as http[s]://host:port (default: from KVORUM_HOST and KVORUM_HTTP_PORT).',
    )
    .action((options: Options) => checkHealth(options))
  withExamples(withJson(health, 'Print the result and the response of the node as JSON.'), [
    'kvorum health',
    'kvorum health --check leader --http-url http://127.0.0.1:8081',
  ])
}

async function checkHealth(options: Options): Promise<void> {
  const own = options.httpUrl === undefined ? ownConfig() : null
  const answer = await get(pageOf(options.httpUrl ?? urlOf(own), paths[options.check]), tlsOf(own))
  const text = answer.text.trimEnd()
  printResult({ check: options.check, ok: answer.status === 200, lines: text.split('\n') }, text)
  if (answer.status !== 200)
    throw new CliError(
      exitCodes.noQuorum,
      `The node is not ${options.check === 'leader' ? 'the leader' : options.check}`,
    )
}

function pageOf(server: string, path: string): URL {
  const url = URL.canParse(path, server) ? new URL(path, server) : null
  if (url !== null && /^https?:$/.test(url.protocol)) return url
  throw usageError(`Cannot use '${server}' for --http-url: expected http[s]://host:port`)
}

/** The configuration of a node started with this environment. */
function ownConfig(): NodeConfig {
  try {
    return resolveConfig({ flags: {}, env: process.env, readFile: (path) => readFileSync(path) }).config
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw usageError(error.message, REMEDY)
  }
}

function urlOf(config: NodeConfig | null): string {
  if (config === null) return ''
  const { httpPort } = process.env.KVORUM_HTTP_PORT ? config : (readContainerPorts() ?? config)
  if (httpPort === undefined)
    throw new CliError(exitCodes.unreachable, 'The node has not opened its ports yet')
  return `${speaksTls(config) ? 'https' : 'http'}://${formatHostPort(hostFromHere(config.host), httpPort)}`
}

function speaksTls(config: NodeConfig): boolean {
  return config.tlsCert !== '' && config.tlsHttp === 'on'
}

/** Uses the node's own TLS files, presenting its certificate as the client certificate. */
function tlsOf(config: NodeConfig | null): RequestOptions {
  const ca = process.env.KVORUM_CACERT ?? ''
  if (config === null || !speaksTls(config)) return ca === '' ? {} : { ca: pemIn(ca, 'KVORUM_CACERT') }
  return {
    cert: pemIn(config.tlsCert, '--tls-cert'),
    key: pemIn(config.tlsKey, '--tls-key', 'private key'),
    ...(config.tlsKeyPassphrase === '' ? {} : { passphrase: config.tlsKeyPassphrase }),
    // Node.js already trusts public CAs.
    ...(config.tlsCa === '' ? {} : { ca: pemIn(config.tlsCa, '--tls-ca') }),
    // The node listens on a local address that its certificate need not cover.
    checkServerIdentity: () => undefined,
  }
}

function pemIn(path: string, setting: string, content: PemContent = 'certificate'): string {
  try {
    // Skip corrupt CA certificates silently: the node warns about them and uses the rest.
    return readPem(path, setting, content, () => {}).join('')
  } catch (error) {
    throw usageError((error as Error).message)
  }
}

async function get(url: URL, tls: RequestOptions): Promise<TextResponse> {
  const exchange = new HttpExchange(url, { ...tls, timeout: TIMEOUT_MS })
  return exchange.text(RESPONSE_BYTES_MAX).catch((error: Error) => {
    throw new CliError(exitCodes.unreachable, `Cannot reach ${url.origin}: ${error.message}`, REMEDY)
  })
}
