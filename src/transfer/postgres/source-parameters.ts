/**
 * The connection parameters of a source (D8), resolved as libpq does. `pg` knows few of them, and pg_dump may be too
 * old for a variable, so each one that protects the connection is enforced for both or refused by name.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ConnectionOptions, SecureVersion } from 'node:tls'
import { usageError } from '../../remote/cli-error.ts'

export type SourceParameters = ReadonlyMap<string, string>

const ANY = /(?:)/
const EMPTY = /^$/
const METHOD = '(?:password|md5|gss|sspi|scram-sha-256|oauth|none)'
const TLS_VERSION = /^(?:TLSv1(?:\.[123])?)?$/i

/** Each with its variable, the values that an import can honor, and libpq's default if older versions lack the name. */
const CHECKED: Readonly<Record<string, readonly [variable: string, honored: RegExp, usual?: string]>> = {
  sslmode: ['PGSSLMODE', /^(?:disable|allow|prefer|require|verify-ca|verify-full)$/],
  sslrootcert: ['PGSSLROOTCERT', ANY],
  sslcert: ['PGSSLCERT', ANY],
  sslkey: ['PGSSLKEY', ANY],
  sslcrl: ['PGSSLCRL', ANY],
  sslcrldir: ['PGSSLCRLDIR', EMPTY],
  sslcertmode: ['PGSSLCERTMODE', /^(?:disable|allow)$/, 'allow'],
  sslsni: ['PGSSLSNI', /^1$/, '1'],
  sslnegotiation: ['PGSSLNEGOTIATION', /^(?:postgres|direct)$/, 'postgres'],
  ssl_min_protocol_version: ['PGSSLMINPROTOCOLVERSION', TLS_VERSION],
  ssl_max_protocol_version: ['PGSSLMAXPROTOCOLVERSION', TLS_VERSION],
  channel_binding: ['PGCHANNELBINDING', /^(?:disable|prefer|require)$/],
  require_auth: ['PGREQUIREAUTH', new RegExp(`^(?:(!?)${METHOD}(?:,\\1${METHOD})*)?$`)],
  gssencmode: ['PGGSSENCMODE', /^(?:disable|prefer)$/],
  min_protocol_version: ['PGMINPROTOCOLVERSION', /^3\.0$/, '3.0'],
  requirepeer: ['PGREQUIREPEER', EMPTY],
  hostaddr: ['PGHOSTADDR', EMPTY],
  service: ['PGSERVICE', EMPTY],
}
/** These select the session, tune it, or concern a kind of authentication that only pg_dump can use. */
const PASSED =
  `host port user dbname options application_name fallback_application_name client_encoding connect_timeout
  keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout target_session_attrs
  load_balance_hosts max_protocol_version sslcompression sslkeylogfile krbsrvname gsslib gssdelegation
  oauth_issuer oauth_client_id oauth_scope`.split(/\s+/)
const REMEDIES: Readonly<Record<string, string>> = {
  sslcrldir: 'put the revocation lists into one file, and name it in sslcrl',
  sslpassword: 'give sslkey a decrypted copy of the key',
  service: 'put the parameters of the service into the URL',
  hostaddr: 'use the address as the host',
  passfile: 'name the file in PGPASSFILE',
  ssl: 'use sslmode',
}
const DEFAULT_FILES = {
  sslrootcert: 'root.crt',
  sslcrl: 'root.crl',
  sslcert: 'postgresql.crt',
  sslkey: 'postgresql.key',
}

/** `pairs` are those of the URL's query, in which a later one wins. Errors show no value, which may be secret. */
export function resolveParameters(
  pairs: readonly (readonly [name: string, value: string])[],
  env: NodeJS.ProcessEnv,
): SourceParameters {
  const found = new Map<string, string>()
  const set = (name: string, value: string, shown: string): void => {
    const [, honored, usual] = Object.hasOwn(CHECKED, name) ? (CHECKED[name] ?? []) : []
    if (!(honored?.test(value) ?? PASSED.includes(name))) {
      const what = honored === undefined || honored === EMPTY ? shown : `this value of ${shown}`
      throw usageError(
        `An import does not support ${what}`,
        REMEDIES[name] ?? 'correct or remove it, or import a file that pg_dump has written',
      )
    }
    if (value === usual) found.delete(name)
    else found.set(name, value)
  }
  for (const [name, value] of pairs) {
    if (name === 'requiressl') set('sslmode', value.startsWith('1') ? 'require' : 'prefer', name)
    else if (name === 'ssl' && value === 'true') set('sslmode', 'require', name)
    else set(name, value, `the parameter ${name}`)
  }
  for (const [name, [variable]] of Object.entries(CHECKED)) {
    const value = env[variable]
    if (value && !found.has(name) && !pairs.some(([given]) => given === name)) set(name, value, variable)
  }
  if (env.PGREQUIRESSL?.startsWith('1') && !found.has('sslmode')) found.set('sslmode', 'require')
  resolveFiles(found, env.HOME)
  if (found.has('sslnegotiation') && !/^(?:require|verify)/.test(found.get('sslmode') ?? ''))
    throw usageError('sslnegotiation=direct requires sslmode=require, verify-ca or verify-full')
  return found
}

function resolveFiles(found: Map<string, string>, home: string | undefined): void {
  for (const [name, file] of Object.entries(DEFAULT_FILES)) {
    const given = found.get(name)
    const path = given || (home ? join(home, '.postgresql', file) : '')
    if (name === 'sslrootcert' && given === 'system') {
      if ((found.get('sslmode') ?? 'verify-full') !== 'verify-full')
        throw usageError('sslrootcert=system requires sslmode=verify-full')
      found.set('sslmode', 'verify-full')
    } else if (existsSync(path)) found.set(name, path)
    else if (given) throw usageError(`The file ${given} of ${name} does not exist`)
    else if (name === 'sslrootcert' && found.get('sslmode')?.startsWith('verify-'))
      throw usageError(`sslmode=${found.get('sslmode')} requires a CA`, 'add sslrootcert=FILE to the URL')
  }
}

/** The TLS options of each attempt to connect, in order. False is an attempt without TLS. */
export function tlsAttempts(parameters: SourceParameters): (ConnectionOptions | false)[] {
  const mode = parameters.get('sslmode') ?? 'prefer'
  if (mode === 'disable') return [false]
  const isOptional = mode === 'prefer' || mode === 'allow'
  const file = (name: string): Buffer | undefined => {
    const path = parameters.get(name)
    // Without a file, Node.js trusts its own CAs.
    return !path || (name === 'sslrootcert' && path === 'system') ? undefined : readFileSync(path)
  }
  const version = (name: string): SecureVersion | undefined =>
    (parameters.get(name)?.replace(/^tlsv/i, 'TLSv') as SecureVersion | undefined) || undefined
  const options: ConnectionOptions = {
    ca: file('sslrootcert'),
    crl:
      file('sslcrl')
        ?.toString()
        .match(/-----BEGIN X509 CRL-----[^-]*-----END X509 CRL-----/g) ?? file('sslcrl'),
    ...(parameters.get('sslcertmode') !== 'disable' && { cert: file('sslcert'), key: file('sslkey') }),
    minVersion: version('ssl_min_protocol_version'),
    maxVersion: version('ssl_max_protocol_version'),
    // With a CA, sslmode=require verifies the certificate too.
    rejectUnauthorized: !isOptional && Boolean(parameters.get('sslrootcert')),
    ...(mode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  }
  return isOptional ? [options, false] : [options]
}

/** What `pg` reports of a message from the server. */
export interface ServerMessage {
  readonly name: string
  readonly mechanisms?: readonly string[]
}

const REQUESTS: Readonly<Record<string, string>> = {
  authenticationCleartextPassword: 'password',
  authenticationMD5Password: 'md5',
  authenticationSASL: 'scram-sha-256',
}

/**
 * Enforces require_auth and channel_binding for one connection. The function must see each message before `pg` answers
 * it, and returns why the connection must end, or null.
 */
export function authenticationCheck(
  parameters: SourceParameters,
  isEncrypted: boolean,
): (message: ServerMessage) => string | null {
  const list = parameters.get('require_auth') ?? ''
  const isAllowed = (method: string): boolean =>
    list === '' || list.replaceAll('!', '').split(',').includes(method) !== list.startsWith('!')
  let [isAsked, isProofDue] = [false, false]
  return ({ name, mechanisms }) => {
    // `pg` verifies the proof, but does not notice if the server leaves it out.
    if (name === 'authenticationSASLFinal') isProofDue = false
    if (name === 'readyForQuery' && isProofDue) return 'the server has not proven that it knows the password'
    const method = name === 'readyForQuery' && !isAsked ? 'none' : REQUESTS[name]
    if (method === undefined) return null
    isAsked = true
    isProofDue ||= mechanisms !== undefined
    const asked = `the server asks for ${method === 'none' ? 'no' : method} authentication`
    if (!isAllowed(method)) return `${asked}, which require_auth=${list} forbids`
    const isBound = isEncrypted && mechanisms?.includes('SCRAM-SHA-256-PLUS') === true
    return isBound || parameters.get('channel_binding') !== 'require'
      ? null
      : `${asked} without channel binding, which channel_binding=require forbids`
  }
}
