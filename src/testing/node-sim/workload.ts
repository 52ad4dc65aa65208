/** Workload: the base class of simulated clients, and the state that all clients of a cluster share. */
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
}

export abstract class Workload {
  protected readonly shared: ClientWorld
  protected readonly random: Random
  protected isStopped = false

  constructor(shared: ClientWorld, random: Random) {
    this.shared = shared
    this.random = random
  }

  /** No new request is sent. */
  stop(): void {
    this.isStopped = true
  }

  /** Calls `act` until the workload is stopped, each time after a random pause of `minMs` plus up to `spreadMs`. */
  protected repeat(label: string, spreadMs: number, act: () => void, minMs = 0): void {
    this.shared.world.schedule(minMs + spreadMs * this.random.float(), label, () => {
      if (this.isStopped) return
      act()
      this.repeat(label, spreadMs, act, minMs)
    })
  }

  /** Picks a running machine that is not leaving and whose binary supports the cluster version `level`. */
  protected pickMachine(level = 0): Machine | undefined {
    const up = this.shared.machines.filter(
      ({ node, leaving, version }) => node !== null && !leaving && version >= level,
    )
    return pickIfAny(this.random, up)
  }
}
