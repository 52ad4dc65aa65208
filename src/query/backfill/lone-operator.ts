/** An operator outside of any plan, which gives other work the memory and the temporary file of a query (O12). */

import { type Execution, OperatorRun, type Steps } from '../../sql/executor/operators/operator-run.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { GatewayContext } from '../gateway-context.ts'
import { currentDriver } from '../runtime/driver.ts'
import { QuerySpillSpace } from '../runtime/temporary-files.ts'
import type { StepReader } from '../scans/resumable-scan.ts'

export function* withOperator(
  { host, reads, caller }: StepReader,
  use: (operator: OperatorRun) => Pauses,
): Pauses {
  const { principal } = caller.options
  const { ready } = currentDriver()
  const memory = reads.memory.open(principal)
  const spill = new QuerySpillSpace(host.temporaryFiles, principal, memory, memory, ready)
  const execution: Execution = {
    frame: { values: [], context: new GatewayContext(host, principal.name) },
    memory,
    batchMemory: memory,
    spill,
    sources: noSources,
    subqueries: new Map(),
    state: new Map(),
    counts: null,
    ready,
    get slice() {
      return host.scheduler.currentSlice
    },
  }
  try {
    yield* use(new OperatorRun(execution, { node: null, columns: [], run: nothing }, 0))
  } finally {
    spill.close()
    memory.release()
  }
}

function noSources(): never {
  throw new Error('A lone operator reads no table')
}

function* nothing(): Steps {}
