/** Measured load: random writes or reads over a key range, with their costs, for benchmarks that repeat runs. */
import { SeededRandom } from '../../lib/random.ts'
import type { LoopStats } from '../../testing/load/closed-loop.ts'
import { type OperationCosts, type ServerProcesses, withCosts } from '../../testing/load/costs.ts'
import { getRequest, RandomValues, scatteredKeyOf, setRequest } from '../../testing/load/requests.ts'
import { RespLoad, type RespWork, within } from '../../testing/load/resp-load.ts'

export interface MeasuredLoad {
  /** A mix has as many writes as reads, and no suffix. */
  readonly operation: 'set' | 'get' | 'mix'
  readonly port: number
  readonly connections: number
  readonly ms: number
  /** The number of keys to choose from at random. */
  readonly keys: number
  /** An optional command that is sent after each write and has its own reply. */
  readonly suffix?: string
}

export type MeasuredStats = LoopStats & OperationCosts

const values = new RandomValues()
const random = new SeededRandom(1)

export function measuredLoad(members: ServerProcesses, load: MeasuredLoad): Promise<MeasuredStats> {
  const { operation, port, connections, ms, keys, suffix = '' } = load
  const isSet = operation === 'set'
  const request = (): Buffer => {
    const n = random.below(keys)
    const writes = isSet || (operation === 'mix' && random.below(2) === 0)
    return writes ? setRequest(scatteredKeyOf(n), values.of(n), suffix) : getRequest(scatteredKeyOf(n))
  }
  const replies = isSet && suffix !== '' ? 2 : 1
  return measuredWork(members, port, connections, { next: within(ms, request), replies })
}

export async function measuredWork(
  members: ServerProcesses,
  port: number,
  connections: number,
  work: RespWork,
): Promise<MeasuredStats> {
  // Opening the connections does not count toward the cost of a command.
  const sockets = await RespLoad.open(port, connections)
  try {
    return await withCosts(members, () => sockets.run(work))
  } finally {
    sockets.close()
  }
}
