/** Shell history file: newest line first, readable only by its owner, and without lines that contain passwords. */
import { readFileSync, writeFileSync } from 'node:fs'

const SECRET_LINE = /^\s*(auth|hello|config\s+set|migrate|acl)\b/i

export function loadHistory(path: string): string[] {
  try {
    return readFileSync(path, 'utf8')
      .split('\n')
      .filter((line) => line !== '')
  } catch {
    return []
  }
}

/** Best effort: an unwritable home directory must not end the session. Lines that match `secret` are omitted. */
export function saveHistory(path: string, history: readonly string[], secret = SECRET_LINE): void {
  try {
    writeFileSync(path, `${history.filter((line) => !secret.test(line)).join('\n')}\n`, { mode: 0o600 })
  } catch {
    return
  }
}
