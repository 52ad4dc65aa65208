/**
 * Cost forecast (C13): a lower bound on what the remaining commands of a transaction will be charged. A short command
 * on a long string costs as much as the whole string, so the forecast follows the lengths of strings. It ends at the
 * first command whose effect it does not know.
 */

import { mapKey } from '../../../lib/string-map.ts'
import { optionWord } from '../../../protocol/arguments.ts'
import { hasArity } from '../../../protocol/check-command.ts'
import type { DecodedCommand } from '../../../protocol/commands.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import type { CommandContext } from '../../context.ts'
import { RecordType } from '../../keyspace/records.ts'
import { COST } from '../../state/rows.ts'
import { PRICE } from '../../state/work.ts'
import { bitAt, parseBitOffset } from '../bitmap/bits.ts'
import { bitcount, getbit, setbit } from '../bitmap/single-bits.ts'
import { CELL_PRICE, lcs } from './lcs.ts'
import { append, getrangeCommands, setrange, strlen } from './ranges.ts'
import { bytesOf, STRING_BYTES_MAX } from './strings.ts'

const KNOWN = new Map(
  [append, setrange, setbit, bitcount, lcs, strlen, getbit, ...getrangeCommands].map((row) => [
    row.code,
    row,
  ]),
)
/** Each key that the forecast reads is charged, so it follows only this many. */
const KEYS_MAX = 32

interface FutureString {
  length: number
  /** The present value and the bits that will be set in it. Null once bytes will have been overwritten. */
  content: { readonly bytes: Buffer; readonly bits: Map<number, number> } | null
}

export function forecastCost(context: CommandContext, commands: readonly DecodedCommand[]): number {
  const strings = new Map<string, FutureString | null>()
  const stringAt = (database: number, key: Buffer): FutureString | null => {
    const name = `${database} ${mapKey(key)}`
    if (!strings.has(name) && strings.size < KEYS_MAX) {
      const record = context.preview(database, key)
      const bytes = record === null || record.type === RecordType.string ? bytesOf(record) : null
      strings.set(name, bytes && { length: bytes.length, content: { bytes, bits: new Map() } })
    }
    return strings.get(name) ?? null
  }
  let cost = 0
  for (const { code, database, args } of commands) {
    const row = KNOWN.get(code)
    if (row === undefined || !hasArity(row, args.length) || context.growthRefused) break
    if (row.kind === 'read' && row !== bitcount && row !== lcs) continue
    const [key, second, third] = args as [Buffer, Buffer, Buffer]
    const string = stringAt(database, key)
    if (string === null) continue
    if (row === append) cost += overwriteCost(string, string.length, second)
    else if (row === setrange) cost += overwriteCost(string, Number(parseInteger(second) ?? -1), third)
    else if (row === setbit)
      cost += setBitCost(string, parseBitOffset(second), Number(parseInteger(third) ?? -1))
    else if (row === bitcount) cost += args.length === 1 ? string.length * PRICE.scannedByte : 0
    else if (args.slice(2).every((option) => optionWord(option) === 'LEN')) {
      const cells = (string.length + 1) * ((stringAt(database, second)?.length ?? -1) + 1)
      if (cells <= limits.lcsCells) cost += cells * CELL_PRICE
    }
  }
  return cost
}

function overwriteCost(string: FutureString, start: number, { length }: Buffer): number {
  if (start < 0 || length === 0 || start + length > STRING_BYTES_MAX) return 0
  string.content = null
  return rewriteCost(string, start + length)
}

function setBitCost(string: FutureString, offset: number | null, bit: number): number {
  if (offset === null || (bit !== 0 && bit !== 1)) return 0
  const { content } = string
  const flips = content !== null && (content.bits.get(offset) ?? bitAt(content.bytes, offset)) !== bit
  content?.bits.set(offset, bit)
  const end = (offset >>> 3) + 1
  return flips || end > string.length ? rewriteCost(string, end) : 0
}

function rewriteCost(string: FutureString, end: number): number {
  string.length = Math.max(string.length, end)
  return string.length * COST.valueByte
}
