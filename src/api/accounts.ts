/** What doors ask about accounts: who is who, whether a password is right, by which keys tokens are signed. */
import type { Account } from '../engine/accounts/account.ts'
import type { AuditNote } from '../engine/accounts/audit.ts'
import type { TokenKey } from '../engine/accounts/token-keys.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import type { ExecuteOptions } from './execute.ts'

/** An account as this node has applied it. Everybody who uses it has the same object, for as long as it is held. */
export interface LiveAccount {
  readonly name: string
  /** Null: dropped, or lost from sight with the state that this node had: whoever came by it must come again. */
  readonly now: Account | null
  /** `changed` is called in a later turn, once for several changes; the result lets go. */
  hold(changed: () => void): () => void
}

export type Login =
  /** `verifier`: by which password; 0 where none is needed. The account is that of throughVerifier(). */
  | { readonly kind: 'right'; readonly account: LiveAccount; readonly verifier: number }
  /** locked: for some minutes, after several wrong passwords. busy: too many passwords wait to be checked. */
  | { readonly kind: 'wrong' | 'locked' | 'busy' }
  | { readonly kind: 'error'; readonly code: ErrorCode }

/** What an account is to become. Its verifiers may be fewer than before; new ones are made of the passwords. */
export interface AccountDraft {
  /** Its times, failures and revision are not looked at; a time of dropping that is not 0 drops it. */
  readonly account: Account
  readonly addedPasswords?: readonly Buffer[]
  /** It is an error when the account does not have one of them. */
  readonly removedPasswords?: readonly Buffer[]
}

/**
 * Makes the draft of the account as it is: null when there was never one of that name. A text says why it may not be.
 */
export type EditAccount = (before: Account | null) => AccountDraft | string

/** A text is for people, and says what is wrong with the change; null: it is done. */
export type ChangeDone = (failure: { readonly text: string } | { readonly code: ErrorCode } | null) => void

export interface Accounts {
  /**
   * Null: there is none of that name, on no node. Hold what comes within the call, or do not keep it. This and logIn():
   * `stale` takes an account that is known here as it is known, for who asks the cluster for something with it anyway.
   */
  find(
    name: string,
    options: ExecuteOptions,
    done: (account: LiveAccount | null, error: ErrorCode | null) => void,
  ): void
  /** The record of a name as it is at the time of the call, whether it was dropped or not. */
  read(
    name: string,
    options: ExecuteOptions,
    done: (account: Account | null, error: ErrorCode | null) => void,
  ): void
  logIn(name: string, password: Buffer, options: ExecuteOptions, done: (login: Login) => void): void
  /**
   * `edit` runs again when somebody else changed the account meanwhile. `options.note` tells of it in the audit log.
   */
  change(name: string, edit: EditAccount, options: ExecuteOptions, done: ChangeDone): void
  /** All that are not dropped, in the order of their names, until `visit` says false. */
  list(
    visit: (account: Account) => boolean,
    options: ExecuteOptions,
    done: (error: ErrorCode | null) => void,
  ): void
  /** False as long as nobody ever made one, as far as this node has applied; true when that cannot be found out. */
  areThere(options: ExecuteOptions, done: (are: boolean) => void): void
  /** The newest first, which signs. `id`: of the key that a token names; null: to sign one. */
  tokenKeys(
    id: number | null,
    options: ExecuteOptions,
    done: (keys: readonly TokenKey[], error: ErrorCode | null) => void,
  ): void
  /** Ends all tokens of accounts. */
  replaceTokenKeys(options: ExecuteOptions, done: (error: ErrorCode | null) => void): void
  /**
   * Writes a record of something that changes nothing else. `about`: only while that account is as it is there; else
   * the error is ACCOUNT_CHANGED.
   */
  audit(
    note: AuditNote,
    options: ExecuteOptions,
    done: (error: ErrorCode | null) => void,
    about?: Account | null,
  ): void
}

/** Whether who came by that verifier may go on: it is still a password of the account, which is on. */
function isStillIn({ now }: LiveAccount, verifier: number): boolean {
  if (now?.isOn !== true) return false
  return verifier === 0 ? now.needsNoPassword : now.verifiers.some(({ id }) => id === verifier)
}

/** The account for who came by that verifier: once he may not go on, it is as if it were dropped. */
export function throughVerifier(account: LiveAccount, verifier: number): LiveAccount {
  return {
    name: account.name,
    get now() {
      return isStillIn(account, verifier) ? account.now : null
    },
    hold: (changed) => account.hold(changed),
  }
}

const RESERVED: readonly string[] = ['root', 'default']
const NAME_BYTES = 128
const FORM = /^[^\s\p{C}]+$/u

/** What is wrong with a name: it stands in keys of rows, in tokens and in lists that people read. Null: nothing. */
export function nameProblem(name: string): string | null {
  if (RESERVED.includes(name))
    return `the name '${name}' is that of the operator, whose password is --password`
  if (name === '' || Buffer.byteLength(name) > NAME_BYTES) return `a user's name has 1 to ${NAME_BYTES} bytes`
  return FORM.test(name) ? null : "a user's name has no spaces and no control characters"
}
