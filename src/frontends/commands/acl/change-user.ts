/**
 * ACL SETUSER: applies the modifiers to an account in order, as Redis does. AclRules handles the rules for commands,
 * keys and channels; the others concern the account itself and its passwords.
 */
import type { AccountDraft, PasswordChange } from '../../../api/accounts.ts'
import type { Account } from '../../../engine/accounts/account.ts'
import type { FindKind } from '../../../engine/accounts/acl/command-rules.ts'
import { AclRules } from '../../../engine/accounts/acl/rules.ts'
import { type ByteString, fromByteString } from '../../../lib/bytes.ts'

interface State {
  account: Account
  rules: AclRules
  passwords: PasswordChange[]
}

const HASH = /^[0-9a-f]{64}$/
const INVALID_HASH =
  'The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters'

/** Whether the modifier holds a password or its hash, which must never be echoed or logged. */
export function isSecret(word: ByteString): boolean {
  return /^[><#!]/.test(word)
}

/** Returns the changed account, or the error text. */
export function changedUser(
  account: Account,
  words: readonly ByteString[],
  find: FindKind,
): AccountDraft | string {
  const state: State = { account, rules: AclRules.of(account.acl), passwords: [] }
  for (const word of words) {
    const error = applyRule(state, word, find)
    const shown = isSecret(word) ? `${word.charAt(0)}…` : word
    if (error !== null) return `Error in ACL SETUSER modifier '${shown}': ${error}`
  }
  return { account: { ...state.account, acl: state.rules.text }, passwords: state.passwords }
}

/** Joins the words of a selector such as '(~a' '+get)'. Returns the error text for an unclosed parenthesis. */
export function joinSelectors(words: readonly ByteString[]): ByteString[] | string {
  const joined: ByteString[] = []
  let open: ByteString | null = null
  for (const word of words) {
    const whole: ByteString = open === null ? word : `${open} ${word}`
    if (whole.startsWith('(') && !whole.endsWith(')')) {
      open = whole
      continue
    }
    joined.push(whole)
    open = null
  }
  return open === null ? joined : `Unmatched parenthesis in acl selector starting at '${open.split(' ')[0]}'.`
}

/** Returns the error text, or null on success. */
function applyRule(state: State, word: ByteString, find: FindKind): string | null {
  switch (word.toLowerCase()) {
    case 'on':
    case 'off':
      state.account = { ...state.account, isOn: word.toLowerCase() === 'on' }
      return null
    case 'nopass':
      forgetPasswords(state, true)
      return null
    case 'resetpass':
      forgetPasswords(state, false)
      return null
    case 'reset':
      forgetPasswords(state, false)
      state.account = { ...state.account, isOn: false }
      state.rules = AclRules.of('')
      return null
    // RESTORE always validates its payload.
    case 'sanitize-payload':
    case 'skip-sanitize-payload':
      return null
  }
  if (isSecret(word)) return changePassword(state, word)
  const rules = state.rules.changed(word, find)
  if (typeof rules === 'string') return rules
  state.rules = rules
  return null
}

function forgetPasswords(state: State, needsNoPassword: boolean): void {
  state.account = { ...state.account, needsNoPassword, verifiers: [] }
  state.passwords = []
}

/** >password and #hash add a password; <password and !hash remove one. */
function changePassword(state: State, word: ByteString): string | null {
  const kind = /^[>#]/.test(word) ? 'add' : 'remove'
  const isHash = /^[#!]/.test(word)
  const text = word.slice(1)
  if (isHash && !HASH.test(text)) return INVALID_HASH
  if (kind === 'add') state.account = { ...state.account, needsNoPassword: false }
  state.passwords.push({ kind, isHash, secret: isHash ? Buffer.from(text, 'hex') : fromByteString(text) })
  return null
}
