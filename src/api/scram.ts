/** SCRAM-SHA-256 key derivation (RFC 5802, 7677), shared by the passwords of accounts and that of root. */
import { isAscii, isUtf8 } from 'node:buffer'
import { createHash, createHmac } from 'node:crypto'
import { createRequire } from 'node:module'
import type { ScramVerifier } from '../engine/accounts/account.ts'

/** Takes about 6 ms on one thread. */
export const SCRAM_ITERATIONS = 16_384
export const SCRAM_SALT_SIZE = 16
/** Longer passwords are used as they are, because normalizing them would stall the event loop. */
const PREPARED_BYTES = 1_024

/** What a client needs to hash its password. */
export type ScramChallenge = Pick<ScramVerifier, 'salt' | 'iterations'>

/** Whether the client has proved that it knows the password of this verifier. */
export type PasswordProof = (verifier: ScramVerifier) => boolean

/** `salted` is the result of PBKDF2. */
export function scramKeys(salted: Buffer): Pick<ScramVerifier, 'storedKey' | 'serverKey'> {
  const of = (name: string): Buffer => createHmac('sha256', salted).update(name).digest()
  return {
    storedKey: createHash('sha256').update(of('Client Key')).digest(),
    serverKey: of('Server Key'),
  }
}

/** SASLprep (RFC 4013). As in PostgreSQL and its drivers, a password that it rejects is used unchanged. */
export function saslPrepared(password: Buffer): Buffer {
  if (password.length > PREPARED_BYTES || isAscii(password) || !isUtf8(password)) return password
  // Its tables are loaded on first use, so that they add nothing to a node's start-up time.
  const saslprep: (text: string) => string = createRequire(import.meta.url)('@mongodb-js/saslprep')
  try {
    return Buffer.from(saslprep(password.toString()) || password.toString())
  } catch {
    return password
  }
}
