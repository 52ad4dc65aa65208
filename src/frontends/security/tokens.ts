/**
 * Tokens that stand for a password for a while: JSON Web Tokens (RFC 7519), HS256. Those of root are signed by a key
 * that every node makes of what all of them know, so they hold at each node, without a majority too, and end with the
 * password. Those of accounts name the replicated key that signed them (`kid`), and the password that they stand for.
 */
import { createHash, createHmac, scryptSync, timingSafeEqual } from 'node:crypto'
import type { TokenKey } from '../../engine/accounts/token-keys.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Credentials } from './credentials.ts'

/** An access token opens every route, a refresh token gives new ones. */
export type TokenKind = 'access' | 'refresh'

/** Those of the console (security/console-session.ts): none of them is taken in a header. */
export type ConsoleKind = 'session' | 'look' | 'handover'

export type TokenFailure =
  | 'INVALID_SIGNATURE'
  | 'UNTRUSTED_ISSUER'
  | 'MISSING_CLAIM'
  | 'TOKEN_EXPIRED'
  | 'USER_NOT_FOUND'
  | 'INVALID_CREDENTIALS'

export interface Token {
  readonly text: string
  readonly expiresAtMs: number
}

/** What a token is good for, how long, and what further claims it has. */
export interface Terms {
  readonly kind: TokenKind | ConsoleKind
  readonly lifeMs: number
  readonly more?: object
}

/** Whose token it is. */
export interface Bearer {
  readonly name: string
  readonly role: string
  readonly email: string | null
  /** The password that it stands for; '' = root's. */
  readonly password: string
}

/** The user 'default' of Redis, as SQL calls him, and his role. */
export const ROOT_USER = { name: 'root', role: 'system' } as const
const ROOT_BEARER: Bearer = { ...ROOT_USER, email: null, password: '' }

const ISSUER = 'kalamdb'
const DAY_MS = 24 * 60 * 60 * 1000
const LIFE_MS: Readonly<Record<TokenKind, number>> = { access: DAY_MS, refresh: 7 * DAY_MS }
const CLAIMS = ['sub', 'iss', 'exp', 'role', 'token_type']
/** header.claims.signature, in base64url. */
const FORM = /^([\w-]+)\.([\w-]+)\.([\w-]*)$/
/** Who has seen a token can try passwords on it: each try is to cost some milliseconds. */
const KEY_COST = { N: 4096, r: 8, p: 1 }
const KEY_BYTES = 32
const NO_PASSWORD = createHash('sha256').digest()

export class Tokens {
  readonly #clock: Clock
  readonly #credentials: Credentials
  readonly #clusterId: () => string
  /** By the hash of the password; a node may serve before it knows its cluster. */
  readonly #keys = new WeakMap<Buffer, { readonly clusterId: string; readonly key: Buffer }>()

  constructor(clock: Clock, credentials: Credentials, clusterId: () => string) {
    this.#clock = clock
    this.#credentials = credentials
    this.#clusterId = clusterId
  }

  /** For root, or for the account of `bearer` by the newest of the replicated keys. */
  issue(kind: TokenKind, bearer = ROOT_BEARER, signedBy: TokenKey | null = null): Token {
    return this.issueOn({ kind, lifeMs: LIFE_MS[kind] }, bearer, signedBy)
  }

  issueOn({ kind, lifeMs, more }: Terms, bearer = ROOT_BEARER, signedBy: TokenKey | null = null): Token {
    const iat = Math.floor(this.#clock.wallMs() / 1000)
    const exp = iat + Math.floor(lifeMs / 1000)
    const { name, role, email, password } = bearer
    const times = { iss: ISSUER, iat, exp }
    const claims = { sub: name, username: name, ...times, role, email, token_type: kind, ver: password }
    const header = { alg: 'HS256', typ: 'JWT', ...(signedBy === null ? {} : { kid: String(signedBy.id) }) }
    const signed = `${encode(header)}.${encode({ ...more, ...claims })}`
    const key = signedBy?.secret ?? (this.#rootKeys()[0] as Buffer)
    return { text: `${signed}.${sign(signed, key).toString('base64url')}`, expiresAtMs: exp * 1000 }
  }

  /** Whose the token is, or why it does not hold. `keys`: the replicated ones, for a token that names one. */
  read(token: string, kind: Terms['kind'], keys: readonly TokenKey[] = []): Bearer | TokenFailure {
    const [, header = '', payload = '', signature = ''] = FORM.exec(token) ?? []
    if (header === '' || decode(header).alg !== 'HS256') return 'INVALID_SIGNATURE'
    const given = Buffer.from(signature, 'base64url')
    const id = keyIdOf(token)
    const secrets =
      id === null ? this.#rootKeys() : keys.filter((key) => key.id === id).map(({ secret }) => secret)
    if (!secrets.some((key) => isSame(sign(`${header}.${payload}`, key), given))) return 'INVALID_SIGNATURE'
    const claims = decode(payload)
    if (CLAIMS.some((name) => claims[name] === undefined)) return 'MISSING_CLAIM'
    if (claims.iss !== ISSUER) return 'UNTRUSTED_ISSUER'
    if (!(Number(claims.exp) * 1000 > this.#clock.wallMs())) return 'TOKEN_EXPIRED'
    const isRoot = claims.sub === ROOT_USER.name && claims.role === ROOT_USER.role
    if (isRoot !== (id === null)) return 'USER_NOT_FOUND'
    if (claims.token_type !== kind) return 'INVALID_CREDENTIALS'
    return isRoot ? ROOT_BEARER : bearerIn(claims)
  }

  /** Names a password of root, by its hash, at every node; it tells no more of it than a signature does. */
  fingerprintOf(hash: Buffer): string {
    return sign('fingerprint', this.#keyOf(hash)).toString('base64url')
  }

  /** That of the password first; during a rotation the one before it counts, too. */
  #rootKeys(): readonly Buffer[] {
    const { hashes } = this.#credentials
    return (hashes.length === 0 ? [NO_PASSWORD] : hashes).map((hash) => this.#keyOf(hash))
  }

  #keyOf(hash: Buffer): Buffer {
    const clusterId = this.#clusterId()
    const known = this.#keys.get(hash)
    if (known?.clusterId === clusterId) return known.key
    const key = scryptSync(hash, `kvorum tokens ${clusterId}`, KEY_BYTES, KEY_COST)
    this.#keys.set(hash, { clusterId, key })
    return key
  }
}

/** Does it look like one? */
export function isToken(text: string): boolean {
  return FORM.test(text)
}

/** The number of the replicated key that signed it, as it says; null: it is root's. */
export function keyIdOf(token: string): number | null {
  const { kid } = decode(FORM.exec(token)?.[1] ?? '')
  return kid === undefined ? null : Number(kid)
}

/** What it says: true only of a token that was read without a failure. */
export function claimsOf(token: string): Readonly<Record<string, unknown>> {
  return decode(FORM.exec(token)?.[2] ?? '')
}

function bearerIn(claims: Readonly<Record<string, unknown>>): Bearer {
  const { sub, role, email, ver } = claims
  return {
    name: String(sub),
    role: String(role),
    email: typeof email === 'string' ? email : null,
    password: String(ver),
  }
}

function sign(text: string, key: Buffer): Buffer {
  return createHmac('sha256', key).update(text).digest()
}

function isSame(wanted: Buffer, given: Buffer): boolean {
  return given.length === wanted.length && timingSafeEqual(given, wanted)
}

function encode(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url')
}

/** An empty object when it is none. */
function decode(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(Buffer.from(text, 'base64url').toString())
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
  } catch {
    return {}
  }
}
