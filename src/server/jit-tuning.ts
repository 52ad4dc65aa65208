/**
 * V8 compiler tuning. A request passes through hundreds of small functions, and none of them is hot by the standards of
 * a web page. With V8's defaults, most of them remain calls instead of being inlined.
 */
import { setFlagsFromString } from 'node:v8'

/** Functions with less bytecode are inlined regardless of their caller's budget. The default is 30 bytes. */
const SMALL_FUNCTION_BYTES = 100
/** Most functions run once in a request, so by default they would wait for 400 and 3,000 requests. */
const HOT_CALLS = { maglev: 100, turbofan: 1_000 }
/** Definitions of tables and indexes have optional fields, and thus more than the 4 shapes that V8 tracks. */
const SHAPES_MAX = 10
/** The longest delay that V8 accepts, about 25 days. Each full GC starts it again. */
const NEVER_MS = 2 ** 31 - 1

/**
 * By default, V8 shrinks the heap after 8 s of little work. That also discards the optimized code for all objects of
 * which none is alive, such as transactions, and the next burst of requests starts at a third of the speed. The flag
 * that turns this off is only read at startup. shrinkWhenIdle() in gc-tuning.ts returns the memory instead.
 */
export function keepCodeThroughPauses(): void {
  setFlagsFromString(`--memory-reducer-delay-ms=${NEVER_MS}`)
  setFlagsFromString(`--gc-memory-reducer-start-delay-ms=${NEVER_MS}`)
}

/** Applies to all threads, and to whatever is optimized from now on. The compiler works more in the first seconds. */
export function tuneCompilers(): void {
  setFlagsFromString(`--max-inlined-bytecode-size-small=${SMALL_FUNCTION_BYTES}`)
  setFlagsFromString(`--invocation-count-for-maglev=${HOT_CALLS.maglev}`)
  setFlagsFromString(`--invocation-count-for-turbofan=${HOT_CALLS.turbofan}`)
  setFlagsFromString(`--max-valid-polymorphic-map-count=${SHAPES_MAX}`)
}
