/** The errors for a log, snapshot or manifest that only a newer version, or another draft, can read (R7). */
import { codedError, errorCode } from '../lib/coded-error.ts'
import { draftText } from '../protocol/draft.ts'
import { draftOf } from './level.ts'

const CODE = 'UNSUPPORTED'

/** The error to throw. The node must not guess, so it cannot continue with this data. */
export function tooNew(what: string): Error {
  const remedy = 'start the node with the version that wrote its data directory, or a later one'
  return codedError(CODE, `this version of kvorum does not support ${what}; ${remedy}`)
}

/** Throws an error like tooNew() unless this binary executes that draft of the cluster version. */
export function requireDraft(level: number, draft: number): void {
  if (draft === draftOf(level)) return
  const what = `the data was written at ${draftText(draft)} of cluster version ${level}`
  const remedy = 'use the build that wrote it, and see "Drafts" in docs/operations/upgrade.md'
  throw codedError(CODE, `${what}, but this build supports only ${draftText(draftOf(level))}; ${remedy}`)
}

export function isTooNew(error: unknown): error is Error {
  return errorCode(error) === CODE
}
