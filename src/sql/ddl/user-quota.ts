/**
 * Column quota: how much role `user` may add to a table. New columns use up the slots of a table in which others
 * have rows, and their defaults are copied into every row that anyone writes.
 */

import { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { liveColumns, type TableDefinition } from '../schema/definition.ts'
import { encodeTable } from '../schema/definition-codec.ts'
import { paddedLength } from '../types/postgres/text-growth.ts'
import { isList } from '../types/value.ts'
import { writeValue } from '../types/value-codec.ts'

/** Throws SqlFailure when the columns that `after` adds exceed the quota. */
export function checkUserQuota(before: TableDefinition, after: TableDefinition, at: number): void {
  const refuse = (what: string, most: number, limit: string): never => {
    throw new SqlFailure('SCHEMA_LIMIT', [`${what} of a table for role user`, `${most}`, limit], at)
  }
  const [columns, slots] = [limits.sqlColumns / 2, limits.sqlColumnSlots / 2]
  if (liveColumns(after).length > columns) refuse('columns', columns, 'sqlColumns / 2')
  if (after.columns.length > slots) refuse('current and dropped columns', slots, 'sqlColumnSlots / 2')
  // Each column of an enum carries all of its labels.
  if (encodeTable(after).length - encodeTable(before).length > limits.sqlDefinitionBytes)
    refuse('bytes added to the definition', limits.sqlDefinitionBytes, 'sqlDefinitionBytes')
  if (defaultBytes(after) > Math.max(defaultBytes(before), limits.sqlUserDefaultBytes)) {
    refuse('bytes in the column defaults', limits.sqlUserDefaultBytes, 'sqlUserDefaultBytes')
  }
}

function defaultBytes(table: TableDefinition): number {
  const writer = new ByteWriter()
  let padding = 0
  for (const { type, default: stored } of liveColumns(table)) {
    for (const value of stored?.values ?? []) {
      writeValue(writer, value)
      // CHAR(n) is stored without its padding, but every reader receives it.
      padding +=
        paddedLength(type.kind === 'array' ? type.element : type) * (isList(value) ? value.length : 1)
    }
  }
  return writer.finish().length + padding
}
