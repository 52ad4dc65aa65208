/** Password rules: optional requirements for the passwords of accounts. They apply only when a password is set. */

import type { AccountDraft } from '../../api/accounts.ts'
import type { Account } from '../../engine/accounts/account.ts'

/** Named like the node's settings. Lengths are in characters, and 0 means no limit. */
export interface PasswordRules {
  readonly minPasswordLength: number
  readonly maxPasswordLength: number
  readonly enforcePasswordComplexity: boolean
}

const CLASSES: readonly (readonly [pattern: RegExp, name: string])[] = [
  [/[A-Z]/, 'uppercase letter'],
  [/[a-z]/, 'lowercase letter'],
  [/\d/, 'digit'],
  [/[^A-Za-z\d]/, 'special character'],
]
/** UTF-8 has at most this many bytes per character. */
const CHARACTER_BYTES = 4

/** Why the rules forbid a change of an account, or null. The text never contains the password. */
export function passwordProblem(
  rules: PasswordRules,
  before: Account | null,
  draft: AccountDraft,
): string | null {
  const { minPasswordLength, maxPasswordLength, enforcePasswordComplexity } = rules
  if (minPasswordLength === 0 && maxPasswordLength === 0 && !enforcePasswordComplexity) return null
  const hadNone = before?.needsNoPassword === true && before.droppedMs === 0
  if (draft.account.needsNoPassword && !hadNone && draft.account.droppedMs === 0)
    return 'the password rules do not allow nopass'
  for (const change of draft.passwords ?? []) {
    if (change.kind === 'remove') continue
    if (change.kind === 'verifier')
      return 'the password rules cannot be checked for a SCRAM verifier; give the password itself'
    const problem = change.isHash
      ? 'the password rules cannot be checked for a hash; use >password'
      : brokenRule(rules, change.secret)
    if (problem !== null) return problem
  }
  return null
}

function brokenRule(rules: PasswordRules, secret: Buffer): string | null {
  const { minPasswordLength: min, maxPasswordLength: max, enforcePasswordComplexity } = rules
  // A password may have megabytes, and its beginning decides both limits.
  const { length } = [...secret.toString('utf8', 0, CHARACTER_BYTES * (Math.max(min, max) + 1))]
  if (length < min) return `the password must be at least ${min} characters long`
  if (max > 0 && length > max) return `the password must be at most ${max} characters long`
  if (!enforcePasswordComplexity) return null
  const text = secret.toString('latin1')
  const missing = CLASSES.find(([pattern]) => !pattern.test(text))
  return missing === undefined ? null : `the password must include at least one ${missing[1]}`
}
