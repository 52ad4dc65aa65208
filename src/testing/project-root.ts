/** Locates the source checkout, for tests and tools. */
import { join } from 'node:path'

export function projectRoot(): string {
  return join(import.meta.dirname, '..', '..')
}
