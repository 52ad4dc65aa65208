/** Who somebody is, and by which password he came: what he holds open ends with that one. */
import { type Principal, ROOT } from '../../api/execute.ts'
import { STRANGER } from './stranger.ts'

export interface Identity {
  readonly principal: Principal
  /** Of the account's verifiers; of root there is none. */
  readonly verifier: number
  /** Of a token or a console session: calls `ended` when that ends. The result unregisters it. */
  readonly whenEnded?: (ended: () => void) => () => void
}

export const AS_ROOT: Identity = { principal: ROOT, verifier: 0 }
export const AS_STRANGER: Identity = { principal: STRANGER, verifier: 0 }

/**
 * For what stays open: `changed` is called when the account may do something else than before, `ended` when the
 * password, the token or the console session is no longer valid. The result lets go of it.
 */
export function watchStanding(who: Identity, changed: () => void, ended: () => void): () => void {
  const { account } = who.principal
  const releaseAccount = account?.hold(() => (account.now === null ? ended() : changed()))
  const releaseSession = who.whenEnded?.(ended)
  return () => {
    releaseAccount?.()
    releaseSession?.()
  }
}
