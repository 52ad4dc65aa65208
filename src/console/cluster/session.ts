/** Who is logged in. The session itself is a cookie that this code cannot read; its tickets live in memory only. */
import { brokenLink, refusalOf } from '../../client/link/error.ts'
import { drafts } from '../ui/drafts.ts'
import { Store } from '../ui/store.ts'
import type { Session } from '../wire.ts'
import { boot, places } from './boot.ts'

const TIMEOUT_MS = 15_000
const LEAVE_MS = 1_500

/** Null: nobody; undefined: not known yet. */
export const session = new Store<Session | null | undefined>(undefined)
/** Why that could not be found out. */
export const trouble = new Store<unknown>(null)

let ticketsAtMs = 0
let lastUser: string | null = null

/** By the wall clock, which goes on while a machine sleeps. */
export function ticketAgeMs(): number {
  return Date.now() - ticketsAtMs
}

/** fetch() for all that is asked of the own node: the header lets the cookie count. */
export function asConsole(url: string, init: RequestInit): Promise<Response> {
  return fetch(url, { ...init, headers: { ...init.headers, 'x-kvorum-console': '1' } })
}

export async function logIn(user: string, password: string): Promise<void> {
  take(await post('login', { user, password }))
}

/** Never fails: a session goes on while its node does not answer. */
export async function renewSession(): Promise<void> {
  try {
    take(await post('session'))
  } catch (error) {
    if (session.value === undefined) trouble.set(error)
  }
}

/** At the other members, too, as far as they answer; nothing of it stays in this page's memory. */
export async function logOut(): Promise<void> {
  const init = { method: 'POST', body: session.value?.lookTicket ?? '', credentials: 'omit' } as const
  await post('logout')
  session.set(undefined)
  const signal = AbortSignal.timeout(LEAVE_MS)
  // The own one, too: behind a load balancer another one may have answered.
  await Promise.allSettled(places.map(({ origin }) => fetch(`${origin}/console/leave`, { ...init, signal })))
  history.replaceState(null, '', '/console')
  location.reload()
}

function take(next: Session | null): void {
  if (next !== null && lastUser !== null && next.user !== lastUser) drafts.clear()
  lastUser = next?.user ?? lastUser
  ticketsAtMs = Date.now()
  trouble.set(null)
  session.set(next)
}

async function post(route: string, body: object = {}): Promise<Session | null> {
  const response = await asConsole(`/console/${route}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch((error: unknown) => Promise.reject(brokenLink(boot.node, error)))
  if (!response.ok) throw await refusalOf(response)
  return response.status === 204 ? null : response.json()
}
