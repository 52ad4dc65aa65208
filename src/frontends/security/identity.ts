/** An authenticated identity: the principal and the password that it used. */
import { type Principal, ROOT } from '../../api/execute.ts'
import { UNAUTHENTICATED } from './unauthenticated.ts'

export interface Identity {
  readonly principal: Principal
  /** Identifies one of the account's password verifiers. Root has none. */
  readonly verifier: number
  /** For a token or a console session: calls `ended` when it becomes invalid. The result unregisters it. */
  readonly whenEnded?: (ended: () => void) => () => void
}

export const AS_ROOT: Identity = { principal: ROOT, verifier: 0 }
export const AS_UNAUTHENTICATED: Identity = { principal: UNAUTHENTICATED, verifier: 0 }

/**
 * Watches the identity of a long-lived connection. Calls `changed` when the account's privileges change, and `ended`
 * when the password, token or console session becomes invalid. The result stops watching.
 */
export function watchIdentity(who: Identity, changed: () => void, ended: () => void): () => void {
  const { account } = who.principal
  const releaseAccount = account?.hold(() => (account.now === null ? ended() : changed()))
  const releaseSession = who.whenEnded?.(ended)
  return () => {
    releaseAccount?.()
    releaseSession?.()
  }
}
