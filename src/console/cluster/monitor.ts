/**
 * Cluster monitor: polls every member once a second for metrics, and fails over when the local node fails and another
 * is ready. Behind a load balancer the page's own address recovers by itself, so no failover happens.
 * It reloads the page when the node learns of a member that the page may not reach.
 */
import { sleep } from '../../client/link/scope.ts'
import type { MemberSample, PolledCluster } from '../model/cluster-view.ts'
import { Observable } from '../ui/store.ts'
import type { MemberOrigin, PollResponse } from '../wire.ts'
import { barredOf, boot, memberOrigins } from './boot.ts'
import { handOverTo, mayReload, reloadForMembers } from './handover.ts'
import { addPoint } from './points.ts'
import { ratesOf } from './rates.ts'
import { renewSession, session, ticketAgeMs } from './session.ts'

const ROUND_MS = 1_000
/** How long a round waits for the slowest member. */
const ROUND_WAIT_MS = 700
const TIMEOUT_MS = 4_000
/** Older responses are ignored. */
const FRESH_MS = 6_000
const RENEW_MS = 60_000
/** Consecutive rounds in this state, with another member ready, before failing over. An election must not be enough. */
const ROUNDS_TO_MOVE = { silent: 3, unready: 8 }
/** The number of rounds that the other member has to respond to a failover. */
const MOVE_ROUNDS = 10

export const view = new Observable<PolledCluster>({ own: boot.node, state: 'unknown', members: [] })
/** The members that the page can reach only after a reload. */
export const barred = new Observable<readonly MemberOrigin[]>([])

export async function monitor(signal: AbortSignal): Promise<void> {
  const members = new Members()
  let strikes = 0
  let reloadAtMs = 0
  while (!signal.aborted) {
    const roundEnd = sleep(ROUND_MS, signal)
    const now = await members.look(signal)
    if (signal.aborted) return
    view.set(now)
    addPoint(now)
    const other = now.members.find(
      ({ isReady, origin, node }) => isReady && origin !== '' && node !== now.own,
    )
    if (other === undefined || now.state === 'ready' || now.state === 'unknown') strikes = 0
    else if (++strikes >= ROUNDS_TO_MOVE[now.state]) {
      strikes = -MOVE_ROUNDS
      handOverTo(other.origin, now.own, now.state)
    }
    if (now.state === 'ready' && barred.value.length > 0 && Date.now() >= reloadAtMs && mayReload()) {
      reloadAtMs = Date.now() + MOVE_ROUNDS * ROUND_MS
      reloadForMembers()
    }
    await roundEnd
  }
}

class Members {
  readonly #seen = new Map<string, MemberSample>()
  /** Origins whose last poll is still in flight. */
  readonly #inFlight = new Set<string>()
  #own = boot.node
  #state: PolledCluster['state'] = 'unknown'

  async look(signal: AbortSignal): Promise<PolledCluster> {
    const others = memberOrigins.filter(({ name }) => name !== this.#own).map(({ origin }) => origin)
    const asked = ['', ...others]
      .filter((origin) => !this.#inFlight.has(origin))
      .map((one) => this.#poll(one))
    await Promise.race([Promise.all(asked), sleep(ROUND_WAIT_MS, signal)])
    const members = [...this.#seen.values()].filter(({ atMs }) => Date.now() - atMs < FRESH_MS)
    return { own: this.#own, state: this.#state, members }
  }

  async #poll(origin: string): Promise<void> {
    this.#inFlight.add(origin)
    const answer = await pollMember(origin)
    if (typeof answer !== 'string') this.#record(origin, answer)
    else {
      for (const [name, seen] of this.#seen) if (seen.origin === origin) this.#seen.delete(name)
      if (origin === '' && answer === 'silent') this.#state = 'silent'
    }
    const needsTickets = answer === 'refused' || (answer !== 'silent' && ticketAgeMs() > RENEW_MS)
    if (origin === '' && needsTickets) await renewSession()
    this.#inFlight.delete(origin)
  }

  #record(origin: string, look: PollResponse): void {
    const before = this.#seen.get(look.node)?.figures
    const rates = before && look.figures ? ratesOf(before, look.figures) : null
    this.#seen.set(look.node, { ...look, origin, rates, atMs: Date.now() })
    if (origin !== '') return
    // Behind a load balancer, the nodes may disagree about the members, and the page would reload forever.
    if (look.node === boot.node) barred.set(barredOf(look.members ?? []))
    this.#own = look.node
    this.#state = look.isReady ? 'ready' : 'unready'
  }
}

/** Anything but a member at this address counts as silent, and never gets the ticket that opens a session. */
async function pollMember(origin: string): Promise<PollResponse | 'refused' | 'silent'> {
  try {
    const response = await fetch(`${origin}/console/look`, {
      method: 'POST',
      body: session.value?.lookTicket ?? '',
      credentials: 'omit',
      redirect: 'error',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    const look: PollResponse = await response.json()
    if (response.status === 401 || response.status === 429) return 'refused'
    return response.ok && look.clusterId === session.value?.clusterId ? look : 'silent'
  } catch {
    return 'silent'
  }
}
