/** Function numbers of the sequence functions that the binder builds calls of. */

export const SEQUENCE = {
  next: 1850,
  set: 1851,
  current: 1852,
  last: 1853,
  ofSession: 1854,
  named: 1855,
  lastValue: 1856,
  ofColumn: 1859,
  counter: 1857,
} as const
