/** Parser for the timeouts of blocking commands, with Redis' rules. */

import { parseDouble } from './doubles.ts'
import { errorReply } from './reply.ts'

const NOT_A_FLOAT = errorReply('ERR timeout is not a float or out of range')
const NEGATIVE = errorReply('ERR timeout is negative')
const OUT_OF_RANGE = errorReply('ERR timeout is out of range')
/** The longest timeout, in ms: the deadline must still fit a 64-bit time. */
const END_MS = 2 ** 63 - 2 ** 41

/** Parses seconds into milliseconds, where 0 becomes Infinity. Returns an error reply for an invalid value. */
export function parseTimeout(word: Buffer): number | Buffer {
  const seconds = parseDouble(word)
  if (seconds === null) return NOT_A_FLOAT
  const ms = Math.ceil(seconds * 1000)
  if (ms > END_MS) return OUT_OF_RANGE
  if (ms < 0) return NEGATIVE
  return ms === 0 ? Number.POSITIVE_INFINITY : ms
}
