/** Whom a statement acts as. */

import type { Principal } from '../api/execute.ts'
import { ownerOf, type Role } from '../engine/accounts/account.ts'

export interface Actor {
  /** CURRENT_USER. */
  readonly user: string
  /** Of his rows in tables where each has one. */
  readonly owner: string
  readonly role: Role
  /** Of the account: another one when its rights have changed. */
  readonly revision: number
}

const ROOT: Actor = { user: 'root', owner: 'root', role: 'system', revision: 0 }

/** As this node knows the account now; null: it was dropped, or turned off. */
export function actorOf({ account }: Principal): Actor | null {
  if (account === null) return ROOT
  const { now } = account
  if (now?.isOn !== true) return null
  return { user: now.name, owner: ownerOf(now), role: now.role, revision: now.revision }
}
