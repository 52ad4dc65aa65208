/**
 * R19: who may talk. The password that clients must give, and during a rotation the one before it; both can change
 * while the node runs: connections that have authenticated stay, everyone else is asked for the present ones.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { Clock } from '../../lib/clock.ts'
import { markOf } from '../../lib/text-file.ts'
import { AuthLimiter } from './auth-limiter.ts'

/** `later`: this address gave too many wrong ones, and this one was not looked at. */
export type PasswordCheck = 'right' | 'wrong' | 'later'

export class Credentials {
  readonly #clock: Clock
  readonly #limiter = new AuthLimiter()
  #hashes: readonly Buffer[] = []

  constructor(clock: Clock, password: string, previous: string) {
    this.#clock = clock
    this.change(password, previous)
  }

  /** '' = none. Without a password everyone is the user 'default', whatever `previous` says. */
  change(password: string, previous: string): void {
    const accepted = password === '' ? [] : [password, previous].filter((text) => text !== '')
    this.#hashes = accepted.map((text) => sha256(withoutMark(Buffer.from(text))))
  }

  get hasPassword(): boolean {
    return this.#hashes.length > 0
  }

  /** Of the passwords that are right, the present one first. */
  get hashes(): readonly Buffer[] {
    return this.#hashes
  }

  /** Of root. `address`: who tries, without a port. */
  check(address: string, password: Buffer): PasswordCheck {
    if (!this.mayTry(address)) return 'later'
    if (this.isPassword(password)) return 'right'
    this.wasWrong(address)
    return 'wrong'
  }

  /** For tokens, and passwords that are judged elsewhere: whether this address may show one now, */
  mayTry(address: string): boolean {
    return this.#limiter.allows(address, this.#clock.monotonicMs())
  }

  /** and that it was wrong. */
  wasWrong(address: string): void {
    this.#limiter.failed(address, this.#clock.monotonicMs())
  }

  /** As `hashes` has it; null when it is none of them. For a password that was found right. */
  hashOf(password: Buffer): Buffer | null {
    const given = sha256(withoutMark(password))
    return this.#hashes.find((hash) => timingSafeEqual(given, hash)) ?? null
  }

  /** Compares in constant time, whatever the lengths. */
  isPassword(password: Buffer): boolean {
    const given = sha256(withoutMark(password))
    let isMatch = this.#hashes.length === 0
    for (const hash of this.#hashes) if (timingSafeEqual(given, hash)) isMatch = true
    return isMatch
  }
}

/** Clients may read the password's file as it is: a byte order mark belongs to the file, not to the password. */
function withoutMark(password: Buffer): Buffer {
  const mark = markOf(password)
  return mark?.encoding === 'utf-8' ? password.subarray(mark.bytes.length) : password
}

function sha256(text: Buffer): Buffer {
  return createHash('sha256').update(text).digest()
}
