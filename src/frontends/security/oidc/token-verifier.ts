/**
 * Token verifier (D29): checks the tokens of OIDC providers, and remembers the valid ones. A token's `iss` only selects
 * among the configured issuers, and its header only among that issuer's keys.
 */
import type { JWTPayload, JWTVerifyGetKey } from 'jose'
import { providerUserProblem } from '../../../api/accounts.ts'
import type { ProviderToken } from '../../../api/execute.ts'
import type { ProviderUser } from '../../../engine/accounts/account.ts'
import type { Clock } from '../../../lib/clock.ts'
import { limits } from '../../../protocol/limits.ts'
import type { LogFunction } from '../../settings/config.ts'
import { authRefusal, type RequestRejection } from '../auth-failures.ts'
import { claimsOf, headerOf } from '../tokens.ts'
import type { OidcIssuer } from './issuers.ts'
import { IssuerKeyCache, type SigningKeys } from './key-cache.ts'

/** Anyone who can verify a symmetric signature can also make one. */
const ALGORITHMS = [
  ...['RS', 'PS', 'ES'].flatMap((family) => [`${family}256`, `${family}384`, `${family}512`]),
  'EdDSA',
  'Ed25519',
]
/** The `typ` headers of access and ID tokens. A provider signs other things with the same keys (RFC 8725, 3.11). */
const LOGIN_TYPE = /^(?:application\/)?(?:jwt|jws|jose|(?:at|id_token)\+jwt)$/i
/** Keycloak states the purpose in a claim `typ`, which has other meanings at other providers. */
const OTHER_PURPOSES: readonly unknown[] = ['Logout', 'Refresh', 'Offline']
/** For `nbf` only: a new token must work even if the provider's clock is ahead. */
const CLOCK_TOLERANCE_SECONDS = 60
const UNAVAILABLE: RequestRejection = {
  code: 'NOT_READY',
  detail: "the keys of the token's issuer could not be downloaded",
}

export interface VerifiedToken extends ProviderToken {
  readonly user: ProviderUser
  readonly alias: string
  /** It has not expired, and its key has not been retired. This is cheap. */
  isValid(): boolean
  /** The name of its account, once that is known. */
  accountName?: string | undefined
}

interface TrustedIssuer extends OidcIssuer {
  readonly cache: IssuerKeyCache
}

export class ProviderTokenVerifier {
  readonly #clock: Clock
  /** By URL. */
  readonly #issuers = new Map<unknown, TrustedIssuer>()
  /** By text, oldest first. */
  readonly #verified = new Map<string, VerifiedToken>()
  #verifiedBytes = 0
  /** Each keeps its keys in imported form. */
  readonly #resolvers = new WeakMap<SigningKeys, JWTVerifyGetKey>()

  constructor(issuers: readonly OidcIssuer[], clock: Clock, log: LogFunction) {
    this.#clock = clock
    for (const issuer of issuers)
      this.#issuers.set(issuer.url, { ...issuer, cache: new IssuerKeyCache(issuer.url, clock, log) })
  }

  get hasIssuers(): boolean {
    return this.#issuers.size > 0
  }

  /** A token that was verified before, and is still valid. */
  known(text: string): VerifiedToken | undefined {
    const token = this.#verified.get(text)
    return token !== undefined && this.#issuers.get(token.user.issuer)?.cache.isRecent && token.isValid()
      ? token
      : undefined
  }

  async verify(text: string): Promise<VerifiedToken | RequestRejection> {
    if (text.length > limits.oidcTokenBytes)
      return authRefusal('INVALID_CREDENTIALS', `the token is longer than ${limits.oidcTokenBytes} bytes`)
    const issuer = this.#issuers.get(claimsOf(text).iss)
    if (issuer === undefined) return authRefusal('UNTRUSTED_ISSUER')
    const { alg, kid, typ } = headerOf(text)
    if (!ALGORITHMS.includes(alg as string))
      return authRefusal(
        'INVALID_SIGNATURE',
        "the token must be signed with one of its issuer's private keys",
      )
    const keys = await issuer.cache.find(kid)
    if (keys === 'unavailable') return UNAVAILABLE
    if (keys === 'unknown')
      return authRefusal(
        'INVALID_CREDENTIALS',
        'the token was signed with a key that its issuer does not publish',
      )
    let claims: JWTPayload
    try {
      claims = await this.#check(text, issuer, keys)
    } catch (error) {
      const refusal = refusalOf(error as Error)
      // A provider that gives its keys no ids, or reuses one, may have replaced the key.
      if (refusal.auth === 'INVALID_SIGNATURE') void issuer.cache.refresh()
      return refusal
    }
    const unfit = purposeProblem(typ, claims)
    if (unfit !== null) return authRefusal('INVALID_CREDENTIALS', unfit)
    const user = { issuer: issuer.url, subject: claims.sub as string }
    const problem = providerUserProblem(user)
    if (problem !== null) return authRefusal('MISSING_CLAIM', problem)
    const expiresAtMs = (claims.exp as number) * 1000
    const isExpired = (): boolean => this.#clock.wallMs() >= expiresAtMs
    if (isExpired()) return authRefusal('TOKEN_EXPIRED')
    const token = {
      user,
      alias: issuer.alias,
      claims: Buffer.from(text.split('.')[1] as string, 'base64url').toString(),
      roles: [...issuer.defaultRoles, ...issuer.roles.filter((role) => role === claims.role)],
      expiresAtMs,
      isValid: () => !isExpired() && issuer.cache.known(kid) === keys,
    }
    this.#remember(text, token)
    return token
  }

  stop(): void {
    for (const { cache } of this.#issuers.values()) cache.stop()
  }

  async #check(text: string, { url, audiences }: OidcIssuer, keys: SigningKeys): Promise<JWTPayload> {
    const { createLocalJWKSet, jwtVerify } = await import('jose')
    const resolver = this.#resolvers.get(keys) ?? createLocalJWKSet(keys)
    this.#resolvers.set(keys, resolver)
    const { payload } = await jwtVerify(text, resolver, {
      algorithms: ALGORITHMS,
      issuer: url,
      audience: [...audiences],
      requiredClaims: ['sub', 'exp'],
      currentDate: new Date(this.#clock.wallMs()),
      clockTolerance: CLOCK_TOLERANCE_SECONDS,
    })
    return payload
  }

  #remember(text: string, token: VerifiedToken): void {
    // The copy does not keep the message alive that the token was cut from.
    if (!this.#verified.delete(text)) this.#verifiedBytes += text.length
    this.#verified.set(Buffer.from(text, 'latin1').toString('latin1'), token)
    for (const oldest of this.#verified.keys()) {
      if (this.#verifiedBytes <= limits.oidcCacheBytes) return
      this.#verified.delete(oldest)
      this.#verifiedBytes -= oldest.length
    }
  }
}

/** Why a genuine token is no proof that its bearer is its subject, or null. */
function purposeProblem(type: unknown = 'JWT', { typ, events, cnf }: JWTPayload): string | null {
  // Logout tokens and other security events need no type, but name their events by URI (RFC 8417).
  const isEvent = Object.keys(events ?? {}).some((name) => URL.canParse(name))
  if (typeof type !== 'string' || !LOGIN_TYPE.test(type) || isEvent || OTHER_PURPOSES.includes(typ))
    return 'the token is not an access token or ID token'
  return cnf === undefined
    ? null
    : "the token is bound to a key ('cnf'), which this server cannot check; ask the provider for a bearer token"
}

/** Claims are checked after the signature, so only the holder of a real token learns which one is wrong. */
function refusalOf({
  code,
  claim,
  reason,
}: Error & Partial<Record<'code' | 'claim' | 'reason', string>>): RequestRejection {
  if (code === 'ERR_JWT_EXPIRED') return authRefusal('TOKEN_EXPIRED')
  if (claim === undefined) return authRefusal('INVALID_SIGNATURE', 'the token was not signed by its issuer')
  if (reason === 'missing') return authRefusal('MISSING_CLAIM', `the token has no '${claim}' claim`)
  const what = claim === 'aud' ? 'is for another audience' : `has an invalid '${claim}' claim`
  return authRefusal('INVALID_CREDENTIALS', `the token ${what}`)
}
