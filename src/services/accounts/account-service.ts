/**
 * AccountService: authentication and account management for this node's frontends. An account that is not cached is
 * looked up after a ReadIndex round. A user who was created on one node can therefore log in on every node, even one
 * that lags.
 */

import { createHmac } from 'node:crypto'
import {
  type AccountChangeDone,
  type AccountDraft,
  type Accounts,
  type EditAccount,
  type LoginResult,
  nameProblem,
  type ProviderUserLookup,
  type SecretChange,
  throughVerifier,
} from '../../api/accounts.ts'
import type { LiveAccount } from '../../api/execute.ts'
import { type EffectsListener, type ExecuteOptions, ROOT } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import {
  type PasswordProof,
  SCRAM_ITERATIONS,
  SCRAM_SALT_SIZE,
  type ScramChallenge,
} from '../../api/scram.ts'
import {
  ACCOUNTS_RANGE,
  type Account,
  accountKey,
  accountOf,
  decodeAccount,
  hasLockout,
  nameAt,
  newAccount,
  type ProviderUser,
  type ScramVerifier,
} from '../../engine/accounts/account.ts'
import { type AuditNote, encodeNote } from '../../engine/accounts/audit.ts'
import { accountChange, takesRoleName, tokenKeyChange } from '../../engine/accounts/commands.ts'
import { issuerKey, providerUserKey, userCountIn } from '../../engine/accounts/provider-users.ts'
import { decodeTokenKeys, KEY_SIGNS_MS, TOKEN_KEYS, type TokenKey } from '../../engine/accounts/token-keys.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { Effects } from '../../engine/effects/effects.ts'
import { RowRead } from '../../engine/tables/read-rows.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Scheduler } from '../../lib/scheduler.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { errorCodeOf } from '../../protocol/kv-reply.ts'
import { limits } from '../../protocol/limits.ts'
import { isErrorReply } from '../../protocol/reply.ts'
import { AccountCache } from './account-cache.ts'
import { type PasswordRules, passwordProblem } from './password-rules.ts'
import { Passwords, type PasswordsOptions } from './passwords.ts'

/** Gets the changed verifiers, an error text, or null if the hashing queue is full. */
type VerifiersDone = (verifiers: readonly ScramVerifier[] | string | null) => void

const NO_SUCH_PASSWORD = 'the password to remove is not set for this user'
const NO_SUCH_HASH =
  'no password of this user was set with this hash; ' +
  'one that was set with >password is removed with <password or resetpass'
const HASH_MAY_HAVE_TWIN =
  'this hash may also belong to an earlier password that was set with >password, which would keep working; ' +
  'use <password or resetpass'
const NO_SCRAM =
  'a password that was set by its hash does not work on the PostgreSQL port; set it with >password'
const ROLE_EXISTS = 'a role has this name; run ALTER ROLE … LOGIN to give it an account'
const PROVIDER_ONLY = "the account of an OIDC provider's user cannot have a password"
const HAS_OTHER_ACCOUNT = 'another account has this issuer and subject'
const TOO_MANY_PASSWORDS = `a user can have at most ${limits.accountPasswords} passwords`
const { changeAccount, changeTokenKeys, countLogin, writeRecord } = internalCommands
/** A login is recorded if the last recorded one is this old, or if it follows failed attempts. */
const LOGIN_MS = 60 * 60_000
/** A change that has to be retried this often is racing with a loop of other changes. */
const EDITS_MAX = 32
/** An account that leaves the cache while its password is being checked is looked up again. */
const LOOKUPS_MAX = 3
const CHANGED = ':1\r\n'
const DUPLICATE_USER = ':-1\r\n'

export interface AccountServiceOptions extends PasswordsOptions {
  readonly scheduler: Scheduler
  readonly group: Group
  /** The node's current rules. Every frontend sets passwords through change(), which enforces them. */
  readonly passwordRules?: (() => PasswordRules) | undefined
}

export class AccountService implements Accounts, EffectsListener {
  readonly #options: AccountServiceOptions
  readonly #cache: AccountCache
  readonly #passwords: Passwords
  /** As applied on this node; null until first needed. */
  #tokenKeys: readonly TokenKey[] | null = null
  /** Null until first needed. */
  #hasAccounts: boolean | null = null
  #fallbackSecret: Buffer | null = null

  constructor(options: AccountServiceOptions) {
    this.#options = options
    this.#cache = new AccountCache(options.scheduler)
    this.#passwords = new Passwords(options)
  }

  effects({ accounts }: Effects): void {
    for (const event of accounts) {
      if (event.name === '') {
        this.#tokenKeys = decodeTokenKeys(event.row)
      } else {
        this.#cache.apply(event)
        this.#hasAccounts = true
      }
    }
  }

  reset(): void {
    this.#cache.forgetAll()
    this.#tokenKeys = null
    this.#hasAccounts = null
  }

  find(
    name: string,
    options: ExecuteOptions,
    done: (account: LiveAccount | null, error: ErrorCode | null) => void,
  ): void {
    const known = options.consistency === 'stale' ? this.#cache.get(name) : null
    if (known !== null) return done(known, null)
    this.read(name, options, (account, error) => {
      done(account === null || account.droppedMs > 0 ? null : this.#cache.add(account), error)
    })
  }

  findProviderUser(
    user: ProviderUser,
    options: ExecuteOptions,
    done: (found: ProviderUserLookup) => void,
  ): void {
    this.#readRow(providerUserKey(user), options, (name, error) => {
      if (error !== null) return done({ kind: 'error', code: error })
      if (name === null)
        return this.#readRow(issuerKey(user.issuer), options, (row, code) =>
          done(code === null ? { kind: 'new', users: userCountIn(row) } : { kind: 'error', code }),
        )
      // The read above has brought the cache up to date.
      this.find(name.toString(), { ...options, consistency: 'stale' }, (account, code) =>
        done(code === null ? { kind: 'known', account } : { kind: 'error', code }),
      )
    })
  }

  challenge(
    name: string,
    options: ExecuteOptions,
    done: (challenge: ScramChallenge | null, error: ErrorCode | null) => void,
  ): void {
    // Both lookups are made for every name, so that the response time does not show which names exist.
    this.read(name, options, (account, error) => {
      if (error !== null) return done(null, error)
      this.tokenKeys(null, options, ([key]) => {
        const active = account?.isOn === true && account.droppedMs === 0 ? account : null
        if (active?.needsNoPassword === true) return done(null, null)
        // A full disk can prevent the first key, and must not prevent logins.
        this.#fallbackSecret ??= this.#options.random.bytes(32)
        const secret = key?.secret ?? this.#fallbackSecret
        const salt = createHmac('sha256', secret)
          .update(`salt\0${name}`)
          .digest()
          .subarray(0, SCRAM_SALT_SIZE)
        done(account?.verifiers[0] ?? { salt, iterations: SCRAM_ITERATIONS }, null)
      })
    })
  }

  logIn(
    name: string,
    password: Buffer | PasswordProof,
    options: ExecuteOptions,
    done: (login: LoginResult) => void,
  ): void {
    this.#logIn(name, password, options, done, LOOKUPS_MAX)
  }

  change(name: string, edit: EditAccount, options: ExecuteOptions, done: AccountChangeDone): void {
    const problem = nameProblem(name)
    // Deferred like every other answer, so that a caller who changes many accounts does not recurse.
    if (problem !== null) return this.#options.clock.defer(() => done({ text: problem }))
    let edits = 0
    const attempt = (): void => {
      this.read(name, options, (before, error) => {
        if (error !== null) return done({ code: error })
        if (++edits > EDITS_MAX) return done({ code: 'CONTENDED' })
        const draft = edit(before ?? this.#purgedAccount(name))
        if (typeof draft === 'string') return done({ text: draft })
        if (takesRoleName(this.#options.group.state.tables.definitions, before, draft.account))
          return done({ text: ROLE_EXISTS })
        if (
          draft.account.provider !== undefined &&
          (draft.account.needsNoPassword || draft.passwords?.length)
        )
          return done({ text: PROVIDER_ONLY })
        const rules = this.#options.passwordRules?.()
        const broken = rules === undefined ? null : passwordProblem(rules, before, draft)
        if (broken !== null) return done({ text: broken })
        this.#withPasswords(draft, (account, failure) => {
          if (account === null) return done(failure)
          // An older node would not store it, so the replicas would differ.
          const lockout =
            this.#options.group.state.engineLevel < RELEASE_19_LEVEL ? undefined : account.lockout
          const args = accountChange(before?.revision ?? 0, { ...account, lockout })
          this.#write(changeAccount, args, options, (reply, refusal) => {
            if (refusal !== null) done({ code: refusal })
            else if (reply.toString() === CHANGED) done(null)
            else if (reply.toString() === DUPLICATE_USER) done({ text: HAS_OTHER_ACCOUNT })
            else attempt()
          })
        })
      })
    }
    attempt()
  }

  list(
    visit: (account: Account) => boolean,
    options: ExecuteOptions,
    done: (error: ErrorCode | null) => void,
  ): void {
    this.#options.group.snapshot(asRoot(options), (pinned) => {
      if (typeof pinned === 'string') return done(pinned)
      const range = { ...ACCOUNTS_RANGE, reverse: false }
      pinned.scan(
        range,
        ({ key, value }) => {
          const account = decodeAccount(nameAt(key), value)
          return account.droppedMs > 0 || visit(account)
        },
        (failure) => {
          pinned.release()
          if (failure === null) done(null)
          else done(errorCode(failure) === 'CORRUPT' ? 'CORRUPT' : 'BEHIND')
        },
      )
    })
  }

  anyExist(options: ExecuteOptions, done: (are: boolean) => void): void {
    if (this.#hasAccounts !== null) return done(this.#hasAccounts)
    let found = false
    const visit = (): boolean => {
      found = true
      return false
    }
    this.list(visit, options, (error) => {
      if (error !== null) return done(true)
      // An account may have been created meanwhile.
      this.#hasAccounts ??= found
      done(this.#hasAccounts)
    })
  }

  tokenKeys(
    id: number | null,
    options: ExecuteOptions,
    done: (keys: readonly TokenKey[], error: ErrorCode | null) => void,
  ): void {
    const known = this.#tokenKeys
    const [newest] = known ?? []
    const isSigning = id === null
    const signs = (key: TokenKey | undefined): boolean =>
      key !== undefined && key.madeMs + KEY_SIGNS_MS > this.#options.group.logTimeMs()
    if (known !== null && (isSigning ? signs(newest) : id <= (newest?.id ?? 0))) return done(known, null)
    this.#readRow(TOKEN_KEYS, options, (row, error) => {
      if (error !== null) return done([], error)
      const keys = decodeTokenKeys(row)
      this.#tokenKeys = keys
      if (!isSigning || signs(keys[0])) return done(keys, null)
      this.#makeTokenKey(keys, false, options, done)
    })
  }

  replaceTokenKeys(options: ExecuteOptions, done: (error: ErrorCode | null) => void): void {
    this.#readRow(TOKEN_KEYS, options, (row, error) => {
      if (error !== null) return done(error)
      const before = decodeTokenKeys(row)
      const last = before[0]?.id ?? 0
      this.#makeTokenKey(before, true, options, (keys, failure) => {
        // Another node has created a key meanwhile, and kept the older ones.
        if (failure === null && keys.some(({ id }) => id <= last)) this.replaceTokenKeys(options, done)
        else done(failure)
      })
    })
  }

  audit(
    note: AuditNote,
    options: ExecuteOptions,
    done: (error: ErrorCode | null) => void,
    about: Account | null = null,
  ): void {
    const { name = '' } = about ?? {}
    const principal = about === null ? ROOT : { name, account: { name, now: about, hold: () => () => {} } }
    const given = { ...asRoot(options), principal }
    this.#write(writeRecord, [encodeNote(note)], given, (_reply, error) => done(error))
  }

  /** F24: a role outlasts the purge of its account, and the next account must not get the same incarnation. */
  #purgedAccount(name: string): Account | null {
    const owner = this.#options.group.state.tables.definitions.role(name)?.account
    if (owner === undefined) return null
    return { ...newAccount(name, null), ...accountOf(owner), droppedMs: 1, isErased: true }
  }

  #makeTokenKey(
    keys: readonly TokenKey[],
    isAlone: boolean,
    options: ExecuteOptions,
    done: (keys: readonly TokenKey[], error: ErrorCode | null) => void,
  ): void {
    const args = tokenKeyChange(keys[0]?.id ?? 0, this.#options.random.bytes(32), isAlone)
    // effects() has already received the applied keys.
    this.#write(changeTokenKeys, args, asRoot(options), (_reply, error) => done(this.#tokenKeys ?? [], error))
  }

  #logIn(
    name: string,
    password: Buffer | PasswordProof,
    options: ExecuteOptions,
    done: (login: LoginResult) => void,
    lookupsLeft: number,
  ): void {
    this.find(name, options, (account, error) => {
      if (error !== null) return done({ kind: 'error', code: error })
      const before = account?.now ?? null
      if (this.#isLocked(before)) return done({ kind: 'locked' })
      // Keeps the account in the cache while the password is checked.
      const release = account?.hold(() => {})
      this.#passwords.check(name, before, password, (verifier) => {
        // This node's state was replaced meanwhile, or the account was dropped.
        if (before !== null && account?.now === null && lookupsLeft > 1) {
          this.#logIn(name, password, options, done, lookupsLeft - 1)
        } else done(this.#decideLogin(account, verifier, typeof password === 'function', options))
        release?.()
      })
    })
  }

  /** Uses the account's state after hashing, so that concurrent guesses get no more tries than sequential ones. */
  #decideLogin(
    account: LiveAccount | null,
    verifier: number | null,
    isScram: boolean,
    options: ExecuteOptions,
  ): LoginResult {
    if (verifier === null) return { kind: 'busy' }
    const now = account?.now ?? null
    // D30: the account of a provider's user has no password to guess, so wrong ones must not lock it.
    if (account === null || now?.isOn !== true || now.provider !== undefined) return { kind: 'wrong' }
    if (this.#isLocked(now)) return { kind: 'locked' }
    if (verifier === 0 && !now.needsNoPassword) {
      if (hasLockout(now)) this.#recordLogin(account.name, '0', options)
      const hasUnchecked = isScram && now.verifiers.some(({ isOfHash }) => isOfHash)
      return hasUnchecked ? { kind: 'wrong', hint: NO_SCRAM } : { kind: 'wrong' }
    }
    if (throughVerifier(account, verifier).now === null) return { kind: 'wrong' }
    // A stale login may have used a password that is already replaced, so it must end when this node learns that.
    const seen = throughVerifier(account, verifier, options.consistency !== 'stale')
    const isOld = now.lastLoginMs + LOGIN_MS < this.#options.group.logTimeMs()
    if (now.failures > 0 || isOld) this.#recordLogin(account.name, '1', options)
    return { kind: 'right', account: seen, verifier }
  }

  #isLocked(account: Account | null): boolean {
    return account !== null && hasLockout(account) && account.lockedUntilMs > this.#options.group.logTimeMs()
  }

  /** Not awaited, so that an attacker learns nothing from the response time. */
  #recordLogin(name: string, right: '0' | '1', options: ExecuteOptions): void {
    this.#write(countLogin, [Buffer.from(name), Buffer.from(right)], asRoot(options), () => {})
  }

  /** Applies the draft's password changes from index `at` on. */
  #withPasswords(
    { account, passwords = [] }: AccountDraft,
    done: (account: Account | null, failure: Parameters<AccountChangeDone>[0]) => void,
    at = 0,
  ): void {
    const change = passwords[at]
    if (change === undefined) return done(account, null)
    const next: VerifiersDone = (verifiers) => {
      if (verifiers === null) done(null, { code: 'OVERLOADED' })
      else if (typeof verifiers === 'string') done(null, { text: verifiers })
      else this.#withPasswords({ account: { ...account, verifiers }, passwords }, done, at + 1)
    }
    if (change.kind === 'verifier') next([{ ...change.verifier, id: this.#passwords.newId() }])
    else if (change.kind === 'add') this.#addPassword(account.verifiers, change, next)
    else this.#removePassword(account.verifiers, change, next)
  }

  #addPassword(
    verifiers: readonly ScramVerifier[],
    { secret, isHash }: SecretChange,
    done: VerifiersDone,
  ): void {
    this.#passwords[isHash ? 'makeOfHash' : 'makePrepared'](secret, verifiers, (made) => {
      if (made === null) return done(null)
      const isDuplicate = verifiers.some(
        ({ storedKey, isOfHash }) => isOfHash === made.isOfHash && storedKey.equals(made.storedKey),
      )
      const after = isDuplicate ? verifiers : [...verifiers.filter(({ id }) => id !== made.id), made]
      done(after.length > limits.accountPasswords ? TOO_MANY_PASSWORDS : after)
    })
  }

  #removePassword(
    verifiers: readonly ScramVerifier[],
    { secret, isHash }: SecretChange,
    done: VerifiersDone,
  ): void {
    const without = (from: readonly ScramVerifier[], removed: number) =>
      from.filter(({ id }) => id !== removed)
    this.#passwords[isHash ? 'findHash' : 'find'](verifiers, secret, (id) => {
      if (id === null) return done(null)
      if (id === 0) return done(isHash ? NO_SUCH_HASH : NO_SUCH_PASSWORD)
      const left = without(verifiers, id)
      if (isHash) {
        // A password that is set after its hash replaces it. An earlier one cannot be compared with the hash.
        const first = verifiers.find((verifier) => verifier.id === id || !verifier.isOfHash)
        return done(first?.id === id ? left : HASH_MAY_HAVE_TWIN)
      }
      // The same password may also have been set by its hash.
      const ofHashes = left.filter(({ isOfHash }) => isOfHash)
      this.#passwords.find(ofHashes, secret, (twin) => done(twin === null ? null : without(left, twin)))
    })
  }

  /** Also returns dropped accounts. */
  read(
    name: string,
    options: ExecuteOptions,
    done: (account: Account | null, error: ErrorCode | null) => void,
  ): void {
    this.#readRow(accountKey(name), options, (row, error) =>
      done(row === null ? null : decodeAccount(name, row), error),
    )
  }

  #readRow(
    key: ByteString,
    options: ExecuteOptions,
    done: (row: Buffer | null, error: ErrorCode | null) => void,
  ): void {
    const read = new RowRead([key], 1)
    this.#options.group.execute(read.command, asRoot(options), ({ error }) => {
      if (error !== null) return done(null, error)
      done(read.rows?.[0]?.value ?? null, null)
    })
  }

  #write(
    spec: CommandSpec,
    args: readonly Buffer[],
    options: ExecuteOptions,
    done: (reply: Buffer, error: ErrorCode | null) => void,
  ): void {
    this.#options.group.execute({ spec, database: 0, args }, options, ({ reply, error }) => {
      const isRefused = error === null && isErrorReply(reply)
      done(reply, isRefused ? (errorCodeOf(reply.toString('utf8', 1)) ?? 'INTERNAL') : error)
    })
  }
}

/** The caller is not authenticated yet, or may not read account records. */
function asRoot({ session, deadlineMs }: ExecuteOptions): ExecuteOptions {
  return { session, deadlineMs, consistency: 'linearizable', principal: ROOT }
}
