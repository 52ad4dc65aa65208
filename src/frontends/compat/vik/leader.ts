/**
 * Write routing in VikDB's API: the leader executes a write, and other nodes redirect to it. A node that was leader
 * recently forwards the write instead of redirecting again, so a leader change cannot cause a redirect loop.
 */
import type { NodeStatus } from '../../../api/execute.ts'
import type { FrontendContext } from '../../context.ts'
import { httpAddressOf } from '../http.ts'

/** How long a write waits for a leader, in milliseconds. */
const HOLD_MS = 1_000
const POLL_MS = 20
/** Longer than a client takes to follow a redirect. */
const LED_LATELY_MS = 10_000

/** `redirect`: the leader is at this address. `here`: this node executes it. `none`: there is no leader. */
export type WriteRoute =
  | { readonly kind: 'here' }
  | { readonly kind: 'redirect'; readonly address: string }
  | { readonly kind: 'none' }

/** Waits at most a second for a leader, and not at all while no majority is there to elect one. */
export async function routeWrite(frontend: FrontendContext): Promise<WriteRoute> {
  const endMs = frontend.clock.monotonicMs() + HOLD_MS
  for (;;) {
    const { leader, node } = frontend.executor.position()
    if (leader === node && leader !== '') return { kind: 'here' }
    if (leader !== '') return routeToLeader(frontend)
    if (frontend.executor.status().quorumLost || frontend.clock.monotonicMs() >= endMs)
      return { kind: 'none' }
    await new Promise<void>((resolve) => frontend.clock.setTimer(POLL_MS, resolve))
  }
}

function routeToLeader(frontend: FrontendContext): WriteRoute {
  if (frontend.executor.position().sinceLedMs <= LED_LATELY_MS) return { kind: 'here' }
  const address = leaderAddress(frontend.executor.status())
  // The leader's address is not known yet, so forward the write rather than fail it.
  return address === null ? { kind: 'here' } : { kind: 'redirect', address }
}

/** The leader's HTTP address as host:port, or null if unknown. */
export function leaderAddress({ leader, leaderHttpAddress, peers }: NodeStatus): string | null {
  const peer = peers.find(({ member }) => member.name === leader)?.member.peerAddress ?? ''
  return httpAddressOf(leaderHttpAddress, peer)
}
