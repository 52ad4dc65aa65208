/** The account API for frontends: user lookup, password authentication and the keys that sign tokens. */

import {
  type Account,
  hasLockout,
  type ProviderUser,
  type ScramVerifier,
} from '../engine/accounts/account.ts'
import type { AuditNote } from '../engine/accounts/audit.ts'
import type { TokenKey } from '../engine/accounts/token-keys.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import type { ExecuteOptions, LiveAccount, ProviderToken } from './execute.ts'
import type { PasswordProof, ScramChallenge } from './scram.ts'

export type LoginResult =
  /** `verifier` is the id of the matching password, or 0 if none is needed. See throughVerifier(). */
  | { readonly kind: 'right'; readonly account: LiveAccount; readonly verifier: number }
  /**
   * locked: for some minutes after several wrong passwords. busy: too many password checks are queued. `hint` is for
   * the node's log only, because it shows that the account exists.
   */
  | { readonly kind: 'wrong' | 'locked' | 'busy'; readonly hint?: string }
  | { readonly kind: 'error'; readonly code: ErrorCode }

export type ProviderUserLookup =
  /** `account` is null if it was dropped. */
  | { readonly kind: 'known'; readonly account: LiveAccount | null }
  /** The user never had an account. `users` of the same issuer have had one. */
  | { readonly kind: 'new'; readonly users: number }
  | { readonly kind: 'error'; readonly code: ErrorCode }

/** The desired state of an account. It may omit verifiers; new ones are derived from the passwords. */
export interface AccountDraft {
  /** Its times, failures and revision are ignored, except that a nonzero drop time drops the account. */
  readonly account: Account
  /** Applied in order. */
  readonly passwords?: readonly PasswordChange[]
}

export type PasswordChange = SecretChange | VerifierChange

/** A verifier that the client has computed. It replaces all others, because those of an account share one salt. */
interface VerifierChange {
  readonly kind: 'verifier'
  readonly verifier: Omit<ScramVerifier, 'id' | 'isOfHash'>
}

export interface SecretChange {
  /** It is an error to remove a password that the account lacks. */
  readonly kind: 'add' | 'remove'
  readonly secret: Buffer
  /** The secret is the SHA-256 hash of the password. */
  readonly isHash?: boolean
}

/**
 * Builds a draft from the current account (null if the name is unused), or returns an error message. If only a role
 * still names an account, `before` is an erased one with that incarnation and revision 0.
 */
export type EditAccount = (before: Account | null) => AccountDraft | string

/** `failure` is null on success. A `text` is a message for the user about what is wrong with the change. */
export type AccountChangeDone = (
  failure: { readonly text: string } | { readonly code: ErrorCode } | null,
) => void

export interface Accounts {
  /**
   * Looks up an account; null means that it exists on no node. Hold the result during the callback or do not keep it.
   * Here and in logIn(), `stale` accepts the local copy of a known account, for callers that go on to send the cluster
   * a request with it anyway. Any other login counts as a connection (see throughVerifier()).
   */
  find(
    name: string,
    options: ExecuteOptions,
    done: (account: LiveAccount | null, error: ErrorCode | null) => void,
  ): void
  /** Like find(), for the login of a provider's user. It is always linearizable. */
  findProviderUser(
    user: ProviderUser,
    options: ExecuteOptions,
    done: (found: ProviderUserLookup) => void,
  ): void
  /** Reads the current record of a name, even if the account was dropped. */
  read(
    name: string,
    options: ExecuteOptions,
    done: (account: Account | null, error: ErrorCode | null) => void,
  ): void
  /**
   * The salt for a SCRAM login, or null if the account needs no password. A name without one gets a made-up salt,
   * which is the same on every node.
   */
  challenge(
    name: string,
    options: ExecuteOptions,
    done: (challenge: ScramChallenge | null, error: ErrorCode | null) => void,
  ): void
  logIn(
    name: string,
    password: Buffer | PasswordProof,
    options: ExecuteOptions,
    done: (login: LoginResult) => void,
  ): void
  /** `edit` runs again after a concurrent change to the account. `options.note` goes to the audit log. */
  change(name: string, edit: EditAccount, options: ExecuteOptions, done: AccountChangeDone): void
  /** Visits the accounts that are not dropped, in name order, until `visit` returns false. */
  list(
    visit: (account: Account) => boolean,
    options: ExecuteOptions,
    done: (error: ErrorCode | null) => void,
  ): void
  /** False if no account was ever created, as far as this node has applied; true if that cannot be determined. */
  anyExist(options: ExecuteOptions, done: (are: boolean) => void): void
  /** Newest first; the newest signs. `id` is the key that a token names, or null to sign a token. */
  tokenKeys(
    id: number | null,
    options: ExecuteOptions,
    done: (keys: readonly TokenKey[], error: ErrorCode | null) => void,
  ): void
  /** Invalidates all tokens of accounts. */
  replaceTokenKeys(options: ExecuteOptions, done: (error: ErrorCode | null) => void): void
  /**
   * Writes an audit record for an event that changes nothing else. If `about` is given and that account has changed
   * since, the error is ACCOUNT_CHANGED.
   */
  audit(
    note: AuditNote,
    options: ExecuteOptions,
    done: (error: ErrorCode | null) => void,
    about?: Account | null,
  ): void
}

/**
 * The account as seen by a client that logged in with this verifier. It looks dropped once that is revoked, except to a
 * connection of an account without a lockout. Tokens and requests that carry the password are no connections.
 */
export function throughVerifier(account: LiveAccount, verifier: number, isConnection = false): LiveAccount {
  return new VerifiedAccount(account, verifier, undefined, isConnection)
}

/** The account as seen by a client that logged in with a provider's token. It looks dropped while it is disabled. */
export function throughToken(account: LiveAccount, token: ProviderToken): LiveAccount {
  return new VerifiedAccount(account, undefined, token, false)
}

/** Every request reads `now` several times, and V8 is slow to call the getters of an object literal. */
class VerifiedAccount implements LiveAccount {
  readonly name: string
  readonly #account: LiveAccount
  readonly verifier: number | undefined
  readonly token: ProviderToken | undefined
  readonly isConnection: boolean
  readonly #timesDisabled: number | undefined
  /** The newest state of the account that is enabled and accepts the credential. */
  #verified: Account | null = null

  constructor(
    account: LiveAccount,
    verifier: number | undefined,
    token: ProviderToken | undefined,
    isConnection: boolean,
  ) {
    this.name = account.name
    this.#account = account
    this.verifier = verifier
    this.token = token
    this.isConnection = isConnection
    this.#timesDisabled = account.timesDisabled
  }

  get now(): Account | null {
    const { now } = this.#account
    if (now !== this.#verified) this.#verified = this.#isStillAuthenticated(now) ? now : null
    return this.#verified
  }

  get privilegesRevision(): number | undefined {
    return this.#account.privilegesRevision
  }

  get isForgotten(): boolean {
    return this.#account.isForgotten === true
  }

  hold(changed: () => void): () => void {
    return this.#account.hold(changed)
  }

  #isStillAuthenticated(account: Account | null): boolean {
    const { verifier } = this
    if (account?.isOn !== true) return false
    if (verifier === undefined) return account.provider !== undefined
    // Disabling the account is how such connections are ended, even if a lagging node applies its enabling right after.
    if (this.isConnection && !hasLockout(account)) return this.#account.timesDisabled === this.#timesDisabled
    return verifier === 0 ? account.needsNoPassword : account.verifiers.some(({ id }) => id === verifier)
  }
}

const RESERVED: readonly string[] = ['root', 'default']
const NAME_BYTES = 128
const NAME_PATTERN = /^[^\s\p{C}]+$/u

/** Why a user name is invalid, or null. Names appear in row keys, in tokens and in lists that people read. */
export function nameProblem(name: string): string | null {
  if (RESERVED.includes(name))
    return `the name '${name}' is reserved for the administrator, whose password is set with --password`
  if (name === '' || Buffer.byteLength(name) > NAME_BYTES)
    return `a user name must be 1 to ${NAME_BYTES} bytes long`
  return NAME_PATTERN.test(name) ? null : 'a user name cannot contain spaces or control characters'
}

/** OpenID Connect allows no longer subject. */
const PROVIDER_TEXT = /^\P{C}{1,255}$/u

/** Why no account can belong to this user, or null. It also checks the types, because both come from JSON. */
export function providerUserProblem({ issuer, subject }: ProviderUser): string | null {
  const isValid = [issuer, subject].every((text) => typeof text === 'string' && PROVIDER_TEXT.test(text))
  return isValid ? null : 'the issuer and the subject must be texts of 1 to 255 printable characters'
}
