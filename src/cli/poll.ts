/** Polling helper for conditions outside this process. */
import { setTimeout as pause } from 'node:timers/promises'

/** Calls `probe` every `intervalMs` until it returns non-null. Returns null after `timeoutMs`. */
export async function poll<T>(
  timing: { readonly timeoutMs: number; readonly intervalMs: number },
  probe: () => Promise<T | null> | T | null,
): Promise<T | null> {
  const end = performance.now() + timing.timeoutMs
  for (;;) {
    const result = await probe()
    if (result !== null) return result
    if (performance.now() >= end) return null
    await pause(timing.intervalMs)
  }
}
