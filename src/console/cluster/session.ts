/** The login session. It is a cookie that this code cannot read; its tickets are kept only in memory. */
import { networkError, refusalOf } from '../../client/link/error.ts'
import { claimDrafts, dropKeptDrafts } from '../ui/drafts.ts'
import { Observable } from '../ui/store.ts'
import type { ConsoleSession } from '../wire.ts'
import { boot, memberOrigins } from './boot.ts'

const TIMEOUT_MS = 15_000
const RETRY_MS = 2_000
const LOGOUT_TIMEOUT_MS = 1_500

/** null if nobody is logged in; undefined if not known yet. */
export const session = new Observable<ConsoleSession | null | undefined>(undefined)
/** The error that prevented loading the session. */
export const sessionError = new Observable<unknown>(null)

let ticketsAtMs = 0

/** Uses the wall clock, which keeps running while the machine sleeps. */
export function ticketAgeMs(): number {
  return Date.now() - ticketsAtMs
}

/** fetch() for all requests to the local node, which accepts the cookie only with this header. */
export function consoleFetch(url: string, init: RequestInit): Promise<Response> {
  // Without the second header, `classic` would send NaN and the infinities as null.
  const headers = { ...init.headers, 'x-kvorum-console': '1', 'x-kvorum-non-finite': 'strings' }
  return fetch(url, { ...init, headers })
}

export async function logIn(user: string, password: string): Promise<void> {
  setSession(await post('login', { user, password }))
}

/** Never rejects: the session continues while its node is unreachable. The first one is tried until it is known. */
export async function renewSession(): Promise<void> {
  try {
    setSession(await post('session'))
  } catch (error) {
    if (session.value !== undefined) return
    sessionError.set(error)
    setTimeout(renewSession, RETRY_MS)
  }
}

/** Logs out at every reachable member, then reloads so that nothing stays in the page's memory. */
export async function logOut(): Promise<void> {
  const init = { method: 'POST', body: session.value?.lookTicket ?? '', credentials: 'omit' } as const
  await post('logout')
  session.set(undefined)
  const signal = AbortSignal.timeout(LOGOUT_TIMEOUT_MS)
  // Includes the local node: behind a load balancer, another member may have handled the logout.
  await Promise.allSettled(
    memberOrigins.map(({ origin }) => fetch(`${origin}/console/leave`, { ...init, signal })),
  )
  dropKeptDrafts()
  history.replaceState(null, '', '/console')
  location.reload()
}

function setSession(next: ConsoleSession | null): void {
  if (next !== null) claimDrafts(next.user)
  ticketsAtMs = Date.now()
  sessionError.set(null)
  session.set(next)
}

async function post(route: string, body: object = {}): Promise<ConsoleSession | null> {
  const response = await consoleFetch(`/console/${route}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch((error: unknown) => Promise.reject(networkError(boot.node, error)))
  if (!response.ok) throw await refusalOf(response)
  return response.status === 204 ? null : response.json()
}
