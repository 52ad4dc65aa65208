/**
 * The keys under which a holder counts its session locks. What a service's code takes in an administrator's session is
 * counted separately, because that code may release nothing else (F26).
 */

import type { LockRequest } from '../../engine/locks/lock-request.ts'

const [CONFINED, UNCONFINED] = ['c', 'u']

export function countKey({ mode, name }: LockRequest, isConfined: boolean): string {
  return `${isConfined ? CONFINED : UNCONFINED}${mode} ${name}`
}

export function isConfinedKey(key: string): boolean {
  return key.startsWith(CONFINED)
}

export function requestOfKey(key: string): LockRequest {
  const space = key.indexOf(' ')
  return { mode: key.slice(1, space) as LockRequest['mode'], name: key.slice(space + 1) }
}

export function isCounted(counts: ReadonlyMap<string, number>, request: LockRequest): boolean {
  return counts.has(countKey(request, false)) || counts.has(countKey(request, true))
}
