/** Callback adapter for tests that expect an operation to succeed. */
import type { ValueCallback } from '../storage/disk.ts'

export function orThrow<T>(use: (value: T) => void): ValueCallback<T> {
  return (error, value) => {
    if (error !== null) throw error
    use(value)
  }
}
