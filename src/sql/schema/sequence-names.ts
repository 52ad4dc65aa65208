/** Sequence names as functions take and return them: as text, such as 'public."My table_id_seq"'. */

import { SqlFailure } from '../errors/failure.ts'
import { quoteIdentifier } from '../functions/postgres/strings.ts'
import { matchName } from '../names/name-match.ts'
import { parseObjectName } from '../names/object-name.ts'
import { ofRelation } from '../names/qualifiers.ts'
import { shortened } from '../types/value.ts'
import { isTable, liveColumns, type NamespaceMember } from './definition.ts'
import { schemaName } from './namespace-names.ts'
import { ownedSequences } from './object-users.ts'
import type { SequenceDefinition } from './objects.ts'
import { lookUpRelation, type NameResolution } from './resolver.ts'

function relationNamed(resolution: NameResolution, text: string): NamespaceMember {
  const found = lookUpRelation(resolution, parseObjectName(text))
  if (found === null) throw new SqlFailure('NO_SUCH_RELATION', [shortened(text)])
  return found
}

export function sequenceNamed(resolution: NameResolution, text: string): SequenceDefinition {
  const found = relationNamed(resolution, text)
  if (found.kind === 'sequence') return found
  throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a sequence', ''])
}

/** The qualified name of the sequence that a column owns, or null. */
export function serialSequenceName(
  resolution: NameResolution,
  tableName: string,
  columnName: string,
): string | null {
  const { definitions } = resolution
  const table = relationNamed(resolution, tableName)
  if (!isTable(table)) return null
  const column = matchName(liveColumns(table), columnName, 'postgres')
  if (column === null) throw new SqlFailure('COLUMN_NOT_FOUND', [shortened(columnName), ofRelation(table)])
  const sequence = ownedSequences(definitions, table).find(({ owner }) => owner?.column === column.id)
  if (sequence === undefined) return null
  return `${quoteIdentifier(schemaName(definitions, sequence.namespace))}.${quoteIdentifier(sequence.name)}`
}
