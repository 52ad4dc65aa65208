/** Whether files that were written before an ALTER TABLE still say what the table does, for programs that read them. */
import { isSameType } from '../../../sql/expression/coerce.ts'
import { livingColumns, type TableDefinition } from '../../../sql/schema/definition.ts'

/**
 * Who reads files of both definitions goes by the names of columns, and takes NULL for one that a file lacks. So a
 * column may come whose older rows have NULL; one that went, or has another name or type, would be told wrong.
 */
export function filesStillHold(before: TableDefinition, after: TableDefinition): boolean {
  const known = new Map(livingColumns(before).map((column) => [column.id, column]))
  for (const { id, name, type, initial } of livingColumns(after)) {
    const column = known.get(id)
    if (column === undefined ? initial !== null : column.name !== name || !isSameType(column.type, type)) {
      return false
    }
    known.delete(id)
  }
  return known.size === 0
}
