/** Helper for decoding a backup object: errors in the data go to the callback, while bugs are thrown. */
import { errorCode } from '../../lib/coded-error.ts'
import type { Callback } from '../disk.ts'

export function decodeInto<T>(decode: () => T, done: Callback<T>): void {
  let value: T
  try {
    value = decode()
  } catch (error) {
    const code = errorCode(error)
    if (code !== 'CORRUPT' && code !== 'WRONG_KEY') throw error
    return done(error as Error, undefined)
  }
  done(null, value)
}
