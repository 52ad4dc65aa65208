/**
 * V8 compiler tuning. A request passes through hundreds of small functions, and none of them is hot by the standards of
 * a web page. With V8's defaults, they are optimized only after tens of thousands of requests, and most remain calls.
 * These flags raise the rate of short SQL transactions on three nodes by about a fifth.
 */
import { setFlagsFromString } from 'node:v8'

/** Functions with less bytecode are inlined regardless of their caller's budget. The default is 27 bytes. */
const SMALL_FUNCTION_BYTES = 100
/** The bytecode that a function runs between two checks of whether it is hot. The default is four times as much. */
const INTERRUPT_BUDGET_BYTES = 16_000

/** Applies to all threads, and to whatever is optimized from now on. */
export function optimizeSmallFunctions(): void {
  setFlagsFromString(`--max-inlined-bytecode-size-small=${SMALL_FUNCTION_BYTES}`)
  // Later versions count calls instead, and would print an error for this flag.
  if (process.versions.node.startsWith('20.'))
    setFlagsFromString(`--interrupt-budget=${INTERRUPT_BUDGET_BYTES}`)
}
