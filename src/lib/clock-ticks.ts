/** Clock ticks: distinct readings in microseconds from a clock that counts milliseconds. */

/** How far many readings in a short time may get ahead of the clock. Beyond that, they repeat. */
const MAX_LEAD_MICROS = 1_000_000

/** The reading that follows `last`. If that is too far ahead, the clock has been set back. */
export function nextTick(last: number, clockMicros: number): number {
  const latest = clockMicros + MAX_LEAD_MICROS
  return last < clockMicros || last > latest ? clockMicros : Math.min(last + 1, latest)
}

/** Whether a clock that differs a little from this one could still repeat the reading. */
export function isRecentTick(tick: number, clockMicros: number): boolean {
  return Math.abs(tick - clockMicros) <= MAX_LEAD_MICROS
}
