/**
 * Root's password (R19), and the previous one during a rotation. Both can change while the node runs. Authenticated
 * connections stay open; everyone else needs a current password.
 */
import { createHash, pbkdf2Sync, randomBytes, timingSafeEqual } from 'node:crypto'
import {
  type PasswordProof,
  SCRAM_ITERATIONS,
  SCRAM_SALT_SIZE,
  type ScramChallenge,
  saslPrepared,
  scramKeys,
} from '../../api/scram.ts'
import type { ScramVerifier } from '../../engine/accounts/account.ts'
import type { Clock } from '../../lib/clock.ts'
import { markOf } from '../../lib/text-file.ts'
import { AuthLimiter } from './auth-limiter.ts'

/** `later`: the address is rate-limited, and the password was not checked. */
export type PasswordCheck = 'right' | 'wrong' | 'later'

export class Credentials {
  /** For SCRAM logins. It outlasts a change of password, which may come in the middle of an exchange. */
  readonly challenge: ScramChallenge = { salt: randomBytes(SCRAM_SALT_SIZE), iterations: SCRAM_ITERATIONS }
  readonly #clock: Clock
  readonly #limiter = new AuthLimiter()
  #hashes: readonly Buffer[] = []
  #passwords: readonly Buffer[] = []
  /** Derived at the first SCRAM login, because that takes some milliseconds. */
  #verifiers: readonly ScramVerifier[] | null = null

  constructor(clock: Clock, password: string, previous: string) {
    this.#clock = clock
    this.change(password, previous)
  }

  /** '' means none. Without a password, every client is the user 'default', regardless of `previous`. */
  change(password: string, previous: string): void {
    const accepted = password === '' ? [] : [password, previous].filter((text) => text !== '')
    this.#passwords = accepted.map((text) => withoutBom(Buffer.from(text)))
    this.#hashes = this.#passwords.map(sha256)
    this.#verifiers = null
  }

  get hasPassword(): boolean {
    return this.#hashes.length > 0
  }

  /** The hashes of the valid passwords, the current one first. */
  get hashes(): readonly Buffer[] {
    return this.#hashes
  }

  /** Checks root's password. `address` is the client's address without a port. */
  check(address: string, password: Buffer | PasswordProof): PasswordCheck {
    if (!this.mayTry(address)) return 'later'
    if (typeof password === 'function' ? this.#isProved(password) : this.isPassword(password)) return 'right'
    this.recordFailure(address)
    return 'wrong'
  }

  /** Whether this address may make an attempt now. It is for tokens and passwords that are checked elsewhere. */
  mayTry(address: string): boolean {
    return this.#limiter.allows(address, this.#clock.monotonicMs())
  }

  /** Records a failed attempt. */
  recordFailure(address: string): void {
    this.#limiter.failed(address, this.#clock.monotonicMs())
  }

  /** The matching entry of `hashes`, or null. Use it only for a password that was already verified. */
  hashOf(password: Buffer): Buffer | null {
    const given = sha256(withoutBom(password))
    return this.#hashes.find((hash) => timingSafeEqual(given, hash)) ?? null
  }

  /** Compares in constant time, whatever the lengths. */
  isPassword(password: Buffer): boolean {
    const given = sha256(withoutBom(password))
    let isMatch = this.#hashes.length === 0
    for (const hash of this.#hashes) if (timingSafeEqual(given, hash)) isMatch = true
    return isMatch
  }

  #isProved(proof: PasswordProof): boolean {
    const { salt, iterations } = this.challenge
    this.#verifiers ??= this.#passwords.map((password) => {
      const salted = pbkdf2Sync(saslPrepared(password), salt, iterations, 32, 'sha256')
      return { id: 0, salt, iterations, ...scramKeys(salted) }
    })
    return this.#verifiers.some(proof)
  }
}

/** Clients may read the password's file as it is: a byte order mark belongs to the file, not to the password. */
function withoutBom(password: Buffer): Buffer {
  const mark = markOf(password)
  return mark?.encoding === 'utf-8' ? password.subarray(mark.bytes.length) : password
}

function sha256(text: Buffer): Buffer {
  return createHash('sha256').update(text).digest()
}
