/** Cost audit of transactions: compares the CPU time of each command of a case with the meter's charge. */

import { commandRow } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { intercept, undoAll } from '../patch.ts'
import { LocalSession } from '../postgres/local-session.ts'
import { SqlNode } from '../queries/sql-node.ts'
import type { TransactionCase } from './transaction-cases.ts'

export interface CommandCost {
  readonly command: string
  readonly chargedNs: number
  readonly cpuNs: number
}

/** Every run of a case has the same commands in the same order. */
export async function measureTransactions({ name, messages }: TransactionCase): Promise<CommandCost[]> {
  const node = new SqlNode().withBackfill()
  const costs: CommandCost[] = []
  let meter = new CostMeter()
  /** A local run starts the meter again after work that has a limit of its own. Null before the first start. */
  let earlierNs: number | null = null
  const measure = <T>(command: string, run: () => T): T => {
    earlierNs = null
    // This store sorts earlier writes at the next range read, which is no work of the command.
    node.executor.store.range('', '', 0)
    const since = process.cpuUsage()
    const sinceMs = performance.now()
    const result = run()
    const { user, system } = process.cpuUsage(since)
    // CPU time includes other threads, and elapsed time includes other processes.
    const cpuNs = Math.min((user + system) * 1e3, (performance.now() - sinceMs) * 1e6)
    costs.push({ command, chargedNs: (earlierNs ?? 0) + meter.cost, cpuNs })
    return result
  }
  const undo = undoAll(
    intercept(CostMeter.prototype, 'begin', ({ self, original }, ...how) => {
      earlierNs = earlierNs === null ? 0 : earlierNs + meter.cost
      meter = self
      original(...how)
    }),
    intercept(KvEngine.prototype, 'executeWrite', ({ original }, command, ...rest) =>
      measure(commandRow(command.code).name, () => original(command, ...rest)),
    ),
    intercept(KvEngine.prototype, 'executeRead', ({ original }, command, ...rest) =>
      measure(command.spec.name, () => original(command, ...rest)),
    ),
  )
  const sessions: LocalSession[] = []
  try {
    for (const [at, text] of messages) {
      sessions[at] ??= new LocalSession(node, { processId: at + 1 })
      const answer = await sessions[at].query(text)
      if ('error' in answer) throw new Error(`${name}: ${answer.error.M}`)
    }
  } finally {
    undo()
  }
  return costs
}
