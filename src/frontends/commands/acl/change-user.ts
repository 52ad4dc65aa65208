/**
 * ACL SETUSER: applies the modifiers to an account in order, as Redis does. AclRules handles the rules for commands,
 * keys and channels; the others concern the account itself and its passwords.
 */
import type { AccountDraft } from '../../../api/accounts.ts'
import type { Account } from '../../../engine/accounts/account.ts'
import type { FindKind } from '../../../engine/accounts/acl/command-rules.ts'
import { AclRules } from '../../../engine/accounts/acl/rules.ts'
import { type ByteString, fromByteString } from '../../../lib/bytes.ts'

interface State {
  account: Account
  rules: AclRules
  added: Buffer[]
  removed: Buffer[]
}

const NO_HASHES = 'password hashes are not supported; use >password to set the password itself'

/** Returns the changed account, or the error text. */
export function changedUser(
  account: Account,
  words: readonly ByteString[],
  find: FindKind,
): AccountDraft | string {
  const state: State = { account, rules: AclRules.of(account.acl), added: [], removed: [] }
  for (const word of words) {
    const error = applyRule(state, word, find)
    // Never echo a password.
    const shown = /^[<>]/.test(word) ? `${word.charAt(0)}…` : word
    if (error !== null) return `Error in ACL SETUSER modifier '${shown}': ${error}`
  }
  const { rules, added: addedPasswords, removed: removedPasswords } = state
  return { account: { ...state.account, acl: rules.text }, addedPasswords, removedPasswords }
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
  if (word.startsWith('>') || word.startsWith('<')) return changePassword(state, word)
  if (/^[#!]/.test(word)) return NO_HASHES
  const rules = state.rules.changed(word, find)
  if (typeof rules === 'string') return rules
  state.rules = rules
  return null
}

function forgetPasswords(state: State, needsNoPassword: boolean): void {
  state.account = { ...state.account, needsNoPassword, verifiers: [] }
  state.added = []
  state.removed = []
}

function changePassword(state: State, word: ByteString): null {
  const password = fromByteString(word.slice(1))
  if (word.startsWith('>')) {
    state.account = { ...state.account, needsNoPassword: false }
    state.added.push(password)
  } else {
    const isAdded = state.added.some((added) => added.equals(password))
    state.added = state.added.filter((added) => !added.equals(password))
    if (!isAdded) state.removed.push(password)
  }
  return null
}
