/** Grammar of LOCK TABLE. */

import type { QualifiedName } from '../names/object-name.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseTableTarget } from './table-target.ts'
import type { TokenReader } from './token-reader.ts'

/** PostgreSQL's modes, by what they become (P13). SHARE UPDATE EXCLUSIVE admits writers, but not itself. */
const MODES = [
  ['access share', 'read'],
  ['row share', 'shared'],
  ['row exclusive', 'shared'],
  ['share update exclusive', 'single'],
  ['share', 'exclusive'],
  ['share row exclusive', 'exclusive'],
  ['exclusive', 'exclusive'],
  ['access exclusive', 'exclusive'],
] as const

export function parseLockTable(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('lock')
  reader.take('table')
  const tables: QualifiedName[] = []
  do tables.push(parseTableTarget(reader))
  while (reader.take(','))
  const mode = reader.take('in')
    ? (MODES.find(([words]) => reader.takeAll(`${words} mode`))?.[1] ??
      reader.fail('a lock mode is expected'))
    : 'exclusive'
  return { kind: 'lock table', tables, mode, isNowait: reader.take('nowait'), at }
}
