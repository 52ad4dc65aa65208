/** Grammar of the options of sequences and identity columns. */

import { SqlFailure } from '../errors/failure.ts'
import { INTEGER } from './lexer.ts'
import type { SequenceOptions } from './object-syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { parseType } from './types.ts'

const BIGINT_DIGITS = 19

/** Parses options for as long as one follows. In ALTER COLUMN, SET precedes all but RESTART. */
export function parseSequenceOptions(reader: TokenReader, needsSet = false): SequenceOptions {
  const options: SequenceOptions = {}
  for (;;) {
    const { at } = reader
    const isOption =
      !needsSet || reader.is('restart') || (reader.peek() !== 'generated' && reader.take('set'))
    const option = isOption ? parseOption(reader) : null
    if (option === null) {
      reader.moveTo(at)
      return options
    }
    if (Object.keys(option).some((name) => name in options))
      throw new SqlFailure('CONFLICTING_CLAUSES', ['conflicting or redundant options'], at)
    Object.assign(options, option)
  }
}

function parseOption(reader: TokenReader): SequenceOptions | null {
  const number = (filler: string): bigint => {
    reader.take(filler)
    return parseBigint(reader)
  }
  if (reader.take('as')) return { type: parseType(reader) }
  if (reader.take('increment')) return { increment: number('by') }
  if (reader.take('minvalue')) return { min: parseBigint(reader) }
  if (reader.take('maxvalue')) return { max: parseBigint(reader) }
  if (reader.takeAll('no minvalue')) return { min: null }
  if (reader.takeAll('no maxvalue')) return { max: null }
  if (reader.take('start')) return { start: number('with') }
  if (reader.take('restart')) {
    const hasValue = reader.kind === INTEGER || ['with', '-', '+'].includes(reader.word)
    return { restart: hasValue ? number('with') : null }
  }
  if (reader.take('cache')) return { cache: parseBigint(reader) }
  if (reader.take('cycle')) return { isCycle: true }
  if (reader.takeAll('no cycle')) return { isCycle: false }
  if (reader.takeAll('sequence name')) return { name: reader.qualified('a sequence name') }
  return reader.takeAll('owned by') ? { owner: parseOwner(reader) } : null
}

function parseBigint(reader: TokenReader): bigint {
  const sign = reader.take('-') ? '-' : ''
  if (sign === '') reader.take('+')
  if (reader.kind !== INTEGER) reader.fail('an integer is expected')
  const { at } = reader
  const digits = reader.tokens.slice(at).replaceAll('_', '')
  const value = digits.length > BIGINT_DIGITS ? null : BigInt(sign + digits)
  if (value === null || BigInt.asIntN(64, value) !== value)
    throw new SqlFailure('OUT_OF_RANGE', ['bigint'], at)
  reader.advance()
  return value
}

/** [schema.]table.column, or NONE. */
function parseOwner(reader: TokenReader): NonNullable<SequenceOptions['owner']> | null {
  if (reader.peek() !== '.' && reader.take('none')) return null
  const { at } = reader
  const first = reader.anyName('a table name')
  reader.expect('.')
  const second = reader.anyName()
  if (!reader.take('.')) return { table: { namespace: '', name: first.text, at }, column: second }
  return { table: { namespace: first.text, name: second.text, at }, column: reader.anyName() }
}
