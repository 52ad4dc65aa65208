/** Parser of the encrypted passwords that PostgreSQL's tools send, such as `\password` in psql. */

import type { PasswordChange } from '../../api/accounts.ts'
import { SCRAM_SALT_SIZE } from '../../api/scram.ts'
import { limits } from '../../protocol/limits.ts'

const KEY = '([A-Za-z0-9+/]{43}=)'
const SCRAM = new RegExp(`^SCRAM-SHA-256\\$([+-]?\\d+):([A-Za-z0-9+/]+={0,2})\\$${KEY}:${KEY}$`)
const MD5 = /^md5[0-9a-f]{32}$/

/**
 * Returns the change that stores the verifier, or why it cannot be stored. Returns null for any other text, which
 * PostgreSQL takes for the password itself even if it begins like a verifier.
 */
export function encryptedPassword(text: string): PasswordChange | string | null {
  if (MD5.test(text))
    return 'MD5 passwords are not supported; give a SCRAM-SHA-256 verifier or the password itself'
  const [, count, ...parts] = SCRAM.exec(text) ?? []
  if (count === undefined) return null
  const iterations = Number(count)
  const [salt, storedKey, serverKey] = parts.map((part) => Buffer.from(part, 'base64')) as [
    Buffer,
    Buffer,
    Buffer,
  ]
  if (iterations < 1 || iterations > limits.scramIterations)
    return `the verifier has ${iterations} iterations, not 1 to ${limits.scramIterations} (limit scramIterations)`
  if (salt.length !== SCRAM_SALT_SIZE)
    return `the salt of the verifier has ${salt.length} bytes, but must have ${SCRAM_SALT_SIZE}`
  return { kind: 'verifier', verifier: { iterations, salt, storedKey, serverKey } }
}
