/** Workload: the state that all simulated clients of a cluster share, and their common steps. */
import type { Random } from '../../lib/random.ts'
import { pickIfAny } from '../random-choice.ts'
import type { SimWorld } from '../sim/world.ts'
import type { Machine } from './machine.ts'
import type { NodeSimParams } from './params.ts'
import type { HistoryRecorder } from './recorder.ts'

/** What all clients of one cluster share. */
export interface ClientWorld {
  readonly world: SimWorld
  readonly params: NodeSimParams
  readonly machines: readonly Machine[]
  readonly recorder: HistoryRecorder
  nextValue: number
  /** Once set, no client sends a new request. */
  isStopped: boolean
}

/** Calls `act` until the clients are stopped, each time after a random pause of `minMs` plus up to `spreadMs`. */
export function repeat(
  shared: ClientWorld,
  random: Random,
  label: string,
  spreadMs: number,
  act: () => void,
  minMs = 0,
): void {
  shared.world.schedule(minMs + spreadMs * random.float(), label, () => {
    if (shared.isStopped) return
    act()
    repeat(shared, random, label, spreadMs, act, minMs)
  })
}

/** Picks a running machine that is not leaving. */
export function pickMachine({ machines }: ClientWorld, random: Random): Machine | undefined {
  const up = machines.filter(({ node, leaving }) => node !== null && !leaving)
  return pickIfAny(random, up)
}
