/**
 * Password hashing on Node's thread pool, which file I/O also uses. It runs two at a time, so that a burst of logins
 * stalls neither the event loop nor the disk.
 */
import { pbkdf2 } from 'node:crypto'
import { limits } from '../../protocol/limits.ts'
import type { PasswordHasher } from '../../services/accounts/passwords.ts'

const CONCURRENCY = 2
const KEY_SIZE = 32

export function realPasswordWork(): PasswordHasher {
  const waiting: (() => void)[] = []
  let running = 0
  const next = (): void => {
    running--
    waiting.shift()?.()
  }
  return (password, salt, iterations, done) => {
    if (waiting.length >= limits.passwordWork) return void setImmediate(done, null)
    const begin = (): void => {
      running++
      pbkdf2(password, salt, iterations, KEY_SIZE, 'sha256', (error, salted) => {
        next()
        if (error !== null) throw error
        done(salted)
      })
    }
    if (running < CONCURRENCY) begin()
    else waiting.push(begin)
  }
}
