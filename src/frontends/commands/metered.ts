/** The cost limit for commands that a node answers itself, where their work is the product of two inputs. */
import { costLimitReply } from '../../engine/state/abort.ts'
import { CostLimitExceeded, CostMeter } from '../../protocol/cost-meter.ts'

/** What `run` returns, or the error reply when it exceeds the limit. It must change nothing before its last charge. */
export function metered<T>(run: (meter: CostMeter) => T): T | Buffer {
  const meter = new CostMeter()
  meter.begin(true)
  try {
    return run(meter)
  } catch (error) {
    if (error instanceof CostLimitExceeded) return costLimitReply(error.resource)
    throw error
  }
}
