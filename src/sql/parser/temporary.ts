/** Grammar of temporary tables, views and sequences (F11). TEMPORARY means the same as the schema `pg_temp`. */

import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { PG_TEMP } from '../schema/temporary.ts'
import type { OptionSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** The name of the option that stands for the clause. */
export const ON_COMMIT = 'on commit'

/** [GLOBAL | LOCAL] { TEMP | TEMPORARY } */
const TEMPORARY_WORDS = ['', 'local ', 'global '].flatMap((scope) => [`${scope}temp`, `${scope}temporary`])

export function takeTemporary(reader: TokenReader): boolean {
  return reader.dialect === 'postgres' && TEMPORARY_WORDS.some((words) => reader.takeAll(words))
}

/** Takes `before`, the words for TEMPORARY and `after`, or else nothing. */
export function takeCreateTemporary(reader: TokenReader, before: string, after: string): boolean {
  const { at } = reader
  if (reader.takeAll(before) && takeTemporary(reader) && reader.takeAll(after)) return true
  reader.moveTo(at)
  return false
}

/** Throws SqlFailure if the name has another schema. */
export function temporaryName(name: QualifiedName): QualifiedName {
  if (name.namespace === '') return { ...name, namespace: PG_TEMP }
  if (/^pg_temp(_\d+)?$/.test(name.namespace)) return name
  throw new SqlFailure('NOT_TEMPORARY_SCHEMA', [], name.at)
}

/** ON COMMIT { PRESERVE ROWS | DELETE ROWS | DROP }. Returns null if something else follows. */
export function parseOnCommit(reader: TokenReader): OptionSyntax | null {
  const { at } = reader
  if (reader.dialect !== 'postgres' || !reader.takeAll(ON_COMMIT)) return null
  const value = reader.expectOne(['preserve', 'delete', 'drop'])
  if (value !== 'drop') reader.expect('rows')
  return { name: ON_COMMIT, value, at }
}
