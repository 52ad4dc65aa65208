/** Reads of files and directories that may be missing or unreadable, which then count as empty. */
import { readdirSync, readFileSync } from 'node:fs'

export function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

export function listOrEmpty(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch {
    return []
  }
}
