/**
 * V8 compiler tuning. A request passes through hundreds of small functions, and none of them is hot by the standards of
 * a web page. With V8's defaults, most of them remain calls instead of being inlined.
 */
import { setFlagsFromString } from 'node:v8'

/** Functions with less bytecode are inlined regardless of their caller's budget. The default is 27 bytes. */
const SMALL_FUNCTION_BYTES = 100

const IDLE_MS = 10 * 60_000

/**
 * By default, V8 shrinks the heap after 8 s of little work. That also discards the optimized code for all objects of
 * which none is alive, such as transactions, and the next burst of requests starts at a third of the speed.
 */
export function keepCodeThroughPauses(): void {
  setFlagsFromString(`--memory-reducer-delay-ms=${IDLE_MS}`)
  setFlagsFromString(`--gc-memory-reducer-start-delay-ms=${IDLE_MS}`)
}

/** Applies to all threads, and to whatever is optimized from now on. */
export function optimizeSmallFunctions(): void {
  setFlagsFromString(`--max-inlined-bytecode-size-small=${SMALL_FUNCTION_BYTES}`)
}
