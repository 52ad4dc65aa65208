/** Cost limit for local commands whose work is the product of two inputs. */
import { costLimitReply } from '../../engine/state/abort.ts'
import { CostLimitExceeded, CostMeter } from '../../protocol/cost-meter.ts'

/**
 * Returns the result of `run`, or the error reply if it exceeds the limit. `run` must change nothing before its last
 * charge.
 */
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
