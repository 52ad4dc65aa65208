/** Trigger workload (F2, F6, F8): clients write through all nodes while triggers and functions are replaced. */

import { ENGINE_LEVEL } from '../../../engine/level.ts'
import type { Random } from '../../../lib/random.ts'
import { SeededChoices } from '../../random-choice.ts'
import type { Machine } from '../machine.ts'
import type { NodeSimulation } from '../simulation.ts'
import { TransactionClient } from '../transactions/client.ts'
import { finalRows, leftoversOf } from '../transactions/workload.ts'
import { TriggerOracle } from './oracle.ts'
import { TriggerScripts } from './scripts.ts'
import { schemaOf } from './statements.ts'

const SETTLE_MS = 60_000

export class TriggerWorkload {
  readonly oracle = new TriggerOracle()
  readonly #simulation: NodeSimulation
  readonly #clients: TransactionClient[] = []

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation
  }

  /** It creates the schema before the faults begin. */
  begin(random: Random): void {
    const { shared, params, machines } = this.#simulation
    const { oracle } = this
    const isReady = ({ node }: Machine): boolean => node?.engine.engineLevel === ENGINE_LEVEL
    this.#await('the cluster starts', () => machines.map((machine) => (isReady(machine) ? '' : machine.name)))
    const schema = schemaOf(params.shards > 0 ? 'USER' : 'SHARED')
    const text = `DO $setup$ BEGIN ${schema}; EXCEPTION WHEN duplicate_table THEN END $setup$`
    finalRows(this.#simulation, machines[0] as Machine, text)
    for (let i = 0; i <= params.triggerWriters; i++) {
      const scripts = new TriggerScripts(shared, oracle, new SeededChoices(random.u32()))
      const script = () => (i === 0 ? scripts.administer() : scripts.write())
      this.#clients.push(new TransactionClient(shared, oracle.attempts, random.fork(`client ${i}`), script))
    }
  }

  /** Requires a healed cluster. */
  finish(members: readonly Machine[]): void {
    this.#await('clients finish', () => this.#clients.map(({ activity }) => activity ?? ''))
    this.#await('nothing outlives its connection', () => members.map(leftoversOf))
    this.oracle.verify()
  }

  #await(what: string, obstacles: () => readonly string[]): void {
    this.#simulation.runUntil(
      () => !obstacles().some(Boolean),
      () => `${what}: ${obstacles().join('; ')}`,
      SETTLE_MS,
    )
  }
}
