/** Definitions of `kvorum cert ...`: a small CA for a cluster. Each subcommand prints the next step. */

import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { type Command, InvalidArgumentError } from 'commander'
import { usageError } from '../remote/cli-error.ts'
import { hostName, nodeName } from '../server/config-values.ts'
import { CA_NAME, pathsOf } from './cert/paths.ts'
import { narrate, printResult } from './exit.ts'
import { wholeNumber, withExamples, withJson } from './subcommand.ts'

const DEFAULT_DIRECTORY = './kvorum-certs'
const CA_DAYS = 3_650
const CERTIFICATE_DAYS = 365
const DAYS_MAX = 36_500
/** The loopback names that every node certificate covers in addition to the node's own name. */
const OWN_HOSTS = ['localhost', '127.0.0.1', '::1']

interface Options {
  readonly out: string
  readonly days: number
  readonly host?: readonly string[]
  readonly renew?: boolean
}

export function addCertCommands(program: Command): void {
  const cert = program
    .command('cert')
    .description('Create a certificate authority (CA) and TLS certificates for a cluster.')
  withExamples(cert, [
    'kvorum cert ca                               create the CA: ca.crt and ca.key (keep the key secret)',
    'kvorum cert node n1 --host 10.0.0.1          create a certificate for node n1 at 10.0.0.1',
    'kvorum cert client app                       create a client certificate for mutual TLS',
    'kvorum cert node n1 --renew                  renew for a year with the same key and host names',
    'kvorum cert revoke n1                        revoke all certificates of n1 and write ca.crl',
  ])
  common(cert.command('ca'), CA_DAYS)
    .description('Create the CA that signs the certificates of one cluster.')
    .action((options: Options) => makeCa(options))
  common(cert.command('node <name>'), CERTIFICATE_DAYS)
    .description('Create a certificate for a node. The name must be its --node-id.')
    .option(
      '--host <HOST,...>',
      'Host names and IP addresses that are used to connect to the node. The name of the node, localhost, ' +
        '127.0.0.1, ::1 and the host name of this machine are always included.',
      hostList,
    )
    .option('--renew', 'Replace the certificate, keeping its key and host names.')
    .action((name: string, options: Options) => makeNode(name, options))
  common(cert.command('client <name>'), CERTIFICATE_DAYS)
    .description('Create a certificate for a client.')
    .option('--renew', 'Replace the certificate, keeping its key.')
    .action((name: string, options: Options) => makeClient(name, options))
  withJson(cert.command('revoke [names...]'), 'Print the path of the revocation list as JSON.')
    .description(
      'Revoke all certificates issued to these names. Without names, write the current revocation list.',
    )
    .option('--out <DIR>', 'Directory that holds the CA and its certificates.', DEFAULT_DIRECTORY)
    .action((names: readonly string[], options: Options) => revokeNames(names, options))
}

async function revokeNames(names: readonly string[], options: Pick<Options, 'out'>): Promise<void> {
  for (const name of names) requireName(name)
  const { revoke } = await import('./cert/revoke.ts')
  const path = revoke(options.out, names, Date.now())
  printResult({ crl: path }, `Wrote ${path}.`)
  narrate('Next: copy it to every node. Send SIGHUP (kill -HUP) to the nodes that already use this file.')
  narrate(`On the other nodes, set tls_crl = "${resolve(path)}" in the configuration file and send SIGHUP,`)
  narrate('or restart them with --tls-crl.')
}

function common(command: Command, days: number): Command {
  return withJson(command, 'Print the paths of the new files as JSON.')
    .option('--out <DIR>', 'Directory that holds the CA and its certificates.', DEFAULT_DIRECTORY)
    .option('--days <COUNT>', 'Number of days that the certificate is valid.', wholeNumber(1, DAYS_MAX), days)
}

async function makeCa(options: Options): Promise<void> {
  const { createCa: makeAuthority } = await import('./cert/files.ts')
  const made = makeAuthority(options.out, options.days)
  printResult(
    { cert: made.cert, key: made.key },
    `Created ${made.cert} (copy it to every node and client) and ${made.key} (keep it secret).`,
  )
  narrate(`Next: kvorum cert node NAME --host HOST${outOption(options)}`)
}

async function makeNode(name: string, options: Options): Promise<void> {
  requireName(name)
  const { makeCertificate } = await import('./cert/files.ts')
  const renew = options.renew === true
  const given = options.host ?? []
  const hosts = renew && given.length === 0 ? [] : unique([name, ...given, ...OWN_HOSTS, hostname()])
  const made = makeCertificate({ ...certificateSpec(options), use: 'node', name, hosts, renew })
  if (renew) return printRenewed(made.cert)
  const ca = pathsOf(options.out, CA_NAME).cert
  printResult(
    { cert: made.cert, key: made.key, ca, hosts },
    `Created ${made.cert} and ${made.key} for ${hosts.join(', ')}.`,
  )
  narrate(`Next: add these flags to the node's kvorum start command: --node-id ${name} ${flagsOf(made, ca)}`)
}

async function makeClient(name: string, options: Options): Promise<void> {
  requireName(name)
  const { makeCertificate } = await import('./cert/files.ts')
  const renew = options.renew === true
  const made = makeCertificate({ ...certificateSpec(options), use: 'client', name, hosts: [], renew })
  if (renew) return printRenewed(made.cert)
  const ca = pathsOf(options.out, CA_NAME).cert
  printResult({ cert: made.cert, key: made.key, ca }, `Created ${made.cert} and ${made.key}.`)
  narrate(`Next: redis-cli --tls --cacert ${ca} --cert ${made.cert} --key ${made.key}`)
}

function printRenewed(path: string): void {
  printResult({ cert: path, renewed: true }, `Renewed ${path}.`)
  narrate('Next: send SIGHUP (kill -HUP) to the node that uses it. Open connections are not interrupted.')
}

function certificateSpec(options: Options): { folder: string; days: number } {
  return { folder: options.out, days: options.days }
}

function flagsOf(made: { cert: string; key: string }, ca: string): string {
  return `--tls-cert ${resolve(made.cert)} --tls-key ${resolve(made.key)} --tls-ca ${resolve(ca)}`
}

function outOption(options: Options): string {
  return options.out === DEFAULT_DIRECTORY ? '' : ` --out ${options.out}`
}

function unique(hosts: readonly string[]): string[] {
  return [...new Set(hosts)]
}

function requireName(name: string): void {
  if (nodeName.parse(name) === undefined)
    throw usageError(`Cannot use '${name}' as a name: expected ${nodeName.wanted}`)
}

function hostList(text: string): readonly string[] {
  const hosts = text.split(',').map((host) => host.trim().replace(/^\[|\]$/g, ''))
  const wrong = hosts.find((host) => host === '' || (!isWildcard(host) && hostName.parse(host) === undefined))
  if (wrong !== undefined) throw new InvalidArgumentError(`expected ${hostName.wanted}, got '${wrong}'`)
  return hosts
}

/** A wildcard such as '*.db.example.com' matches all names one level below that domain. */
function isWildcard(host: string): boolean {
  return host.startsWith('*.') && hostName.parse(host.slice(2)) !== undefined
}
