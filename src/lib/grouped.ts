/** Formats numbers with grouped digits, as the manual writes them: 4,000,000. */

/** `count` must be a non-negative integer. */
export function grouped(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ',')
}
