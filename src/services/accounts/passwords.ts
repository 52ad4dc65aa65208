/**
 * Password hashing: creates and checks SCRAM-SHA-256 verifiers (RFC 5802, 7677) through a seam that keeps the event
 * loop free. Correct passwords are cached, so a client that sends its password with every request pays for hashing
 * once. A password that is set by its SHA-256 hash gets a verifier of that hash, with the same salt and iterations, so
 * it is as hard to guess from the stored data as any other.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto'
import {
  type PasswordProof,
  SCRAM_ITERATIONS,
  SCRAM_SALT_SIZE,
  saslPrepared,
  scramKeys,
} from '../../api/scram.ts'
import type { Account, ScramVerifier } from '../../engine/accounts/account.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Random } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'

/** PBKDF2 with HMAC-SHA-256, 32 bytes. `done` is called asynchronously, with null if the queue is full. */
export type PasswordHasher = (
  password: Buffer,
  salt: Buffer,
  iterations: number,
  done: (salted: Buffer | null) => void,
) => void

/** Gets the id of the matching verifier, or 0 if none matches. */
type Checked = (verifier: number | null) => void

const CACHE_MS = 5 * 60_000
/** Users without a password are checked against this verifier. Nothing matches it, but it takes as long. */
const DUMMY_VERIFIER: ScramVerifier = {
  id: 0,
  iterations: SCRAM_ITERATIONS,
  salt: Buffer.alloc(SCRAM_SALT_SIZE),
  storedKey: Buffer.alloc(32),
  serverKey: Buffer.alloc(32),
}

export interface PasswordsOptions {
  readonly clock: Clock
  readonly random: Random
  readonly work: PasswordHasher
}

export class Passwords {
  readonly #options: PasswordsOptions
  /** The HMAC key of the cache, so that its contents reveal no passwords. */
  readonly #secret: Buffer
  /** Keyed by an HMAC of name and password, oldest first. */
  readonly #verified = new Map<string, { readonly verifier: number; readonly untilMs: number }>()
  readonly #waiting = new Map<string, Checked[]>()

  constructor(options: PasswordsOptions) {
    this.#options = options
    this.#secret = options.random.bytes(32)
  }

  /**
   * Reports the id of the verifier that the password matches, 0 if none does, or null if the hashing queue is full.
   * `account` is null for an unknown user.
   */
  check(name: string, account: Account | null, password: Buffer | PasswordProof, done: Checked): void {
    const verifiers = account?.verifiers ?? []
    if (typeof password === 'function') {
      const usable = ofPasswords(verifiers)
      return done((usable.length === 0 ? [DUMMY_VERIFIER] : usable).find(password)?.id ?? 0)
    }
    const cacheKey = this.#cacheKeyOf(name, account?.revision ?? 0, password)
    const known = this.#verified.get(cacheKey)
    if (known !== undefined && known.untilMs > this.#options.clock.monotonicMs()) return done(known.verifier)
    // Identical concurrent checks share one hash: a loading web page sends a hundred requests at once.
    const waiting = this.#waiting.get(cacheKey)
    if (waiting !== undefined) {
      waiting.push(done)
      return
    }
    const all = [done]
    this.#waiting.set(cacheKey, all)
    this.find(verifiers.length === 0 ? [DUMMY_VERIFIER] : verifiers, password, (found) => {
      this.#waiting.delete(cacheKey)
      if (found !== null && found !== 0) this.#remember(cacheKey, found)
      for (const one of all) one(found)
    })
  }

  /** Like check(), but without the cache. */
  find(verifiers: readonly ScramVerifier[], password: Buffer, done: Checked): void {
    this.#findPassword(ofPasswords(verifiers), password, (found) => {
      if (found === 0) this.findHash(verifiers, hashOf(password), done)
      else done(found)
    })
  }

  /** Finds a password that was set by this hash. The hash of any other password is not known. */
  findHash(verifiers: readonly ScramVerifier[], hash: Buffer, done: Checked): void {
    this.#findExact(
      verifiers.filter(({ isOfHash }) => isOfHash),
      hash,
      done,
    )
  }

  /** Verifiers from before cluster version 12 were made without SASLprep. */
  #findPassword(verifiers: readonly ScramVerifier[], password: Buffer, done: Checked): void {
    const prepared = saslPrepared(password)
    this.#findExact(verifiers, prepared, (found) => {
      if (found !== 0 || prepared.equals(password)) done(found)
      else this.#findExact(verifiers, password, done)
    })
  }

  #findExact(verifiers: readonly ScramVerifier[], password: Buffer, done: Checked): void {
    const [first] = verifiers
    if (first === undefined) return done(0)
    const { salt, iterations } = first
    const hasSameSalt = (verifier: ScramVerifier): boolean =>
      verifier.iterations === iterations && verifier.salt.equals(salt)
    this.#options.work(password, salt, iterations, (salted) => {
      if (salted === null) return done(null)
      const { storedKey } = scramKeys(salted)
      const found = verifiers.find((one) => hasSameSalt(one) && timingSafeEqual(one.storedKey, storedKey))
      if (found !== undefined) return done(found.id)
      this.#findExact(
        verifiers.filter((one) => !hasSameSalt(one)),
        password,
        done,
      )
    })
  }

  /** The id of a new verifier. */
  newId(): number {
    return this.#options.random.u32() || 1
  }

  /** Null if the hashing queue is full. An account's verifiers share a salt, so one hash checks them all. */
  make(
    password: Buffer,
    existing: readonly ScramVerifier[],
    done: (verifier: ScramVerifier | null) => void,
  ): void {
    const { work, random } = this.#options
    const { salt, iterations } = existing[0] ?? {
      salt: random.bytes(SCRAM_SALT_SIZE),
      iterations: SCRAM_ITERATIONS,
    }
    work(password, salt, iterations, (salted) => {
      done(salted === null ? null : { id: this.newId(), iterations, salt, ...scramKeys(salted) })
    })
  }

  /**
   * Like make(), with SASLprep. If the password has a verifier without SASLprep, or one of its hash, the result has the
   * id of that verifier and replaces it.
   */
  makePrepared(
    password: Buffer,
    existing: readonly ScramVerifier[],
    done: (verifier: ScramVerifier | null) => void,
  ): void {
    const prepared = saslPrepared(password)
    const candidates = prepared.equals(password) ? existing.filter(({ isOfHash }) => isOfHash) : existing
    this.make(prepared, existing, (made) => {
      if (made === null) return done(null)
      this.find(candidates, password, (id) => done(id === null ? null : { ...made, id: id || made.id }))
    })
  }

  /** Like make(), for a password of which only the SHA-256 hash is known. */
  makeOfHash(
    hash: Buffer,
    existing: readonly ScramVerifier[],
    done: (verifier: ScramVerifier | null) => void,
  ): void {
    this.make(hash, existing, (made) => done(made === null ? null : { ...made, isOfHash: true }))
  }

  /** Includes the revision, because the passwords may change with it. */
  #cacheKeyOf(name: string, revision: number, password: Buffer): string {
    const hash = createHmac('sha256', this.#secret).update(`${revision} ${name}\0`).update(password)
    return hash.digest('base64')
  }

  #remember(cacheKey: string, verifier: number): void {
    this.#verified.delete(cacheKey)
    this.#verified.set(cacheKey, { verifier, untilMs: this.#options.clock.monotonicMs() + CACHE_MS })
    const [oldest] = this.#verified.size > limits.knownPasswords ? this.#verified.keys() : []
    if (oldest !== undefined) this.#verified.delete(oldest)
  }
}

function ofPasswords(verifiers: readonly ScramVerifier[]): ScramVerifier[] {
  return verifiers.filter(({ isOfHash }) => !isOfHash)
}

function hashOf(password: Buffer): Buffer {
  return createHash('sha256').update(password).digest()
}
