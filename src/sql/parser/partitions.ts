/** Grammar of partitions (F23): PARTITION BY, PARTITION OF, ATTACH PARTITION and DETACH PARTITION. */

import { isConstraintNext, parseColumnParts, parseConstraint } from './columns.ts'
import { parseWritten } from './indexes.ts'
import { checkList } from './statement-size.ts'
import type {
  BoundSyntax,
  ColumnSyntax,
  ConstraintSyntax,
  PartitionKeySyntax,
  PartitionOfSyntax,
  PartitionStatementSyntax,
  WrittenExpression,
} from './syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { withoutByteCollation } from './types.ts'

/** Returns null unless PARTITION BY follows. */
export function parsePartitionKey(reader: TokenReader): PartitionKeySyntax | null {
  const { at } = reader
  if (reader.dialect !== 'postgres' || !reader.takeAll('partition by')) return null
  const strategy = reader.expectOne(['list', 'range', 'hash']) as PartitionKeySyntax['strategy']
  const columns: PartitionKeySyntax['columns'][number][] = []
  reader.expect('(')
  do {
    const written = reader.expression()
    const key = withoutByteCollation(written)
    if (key.kind !== 'column' || key.table !== '' || !(reader.is(',') || reader.is(')')))
      return reader.unsupported('a partition key other than plain columns', '', key.at)
    columns.push({
      text: key.name,
      at: key.at,
      ...(written.kind === 'collate' && { collation: written.collation }),
    })
  } while (reader.take(','))
  reader.expect(')')
  return { strategy, columns, at }
}

/** Called after PARTITION OF. */
export function parsePartitionOf(reader: TokenReader): PartitionOfSyntax {
  const parent = reader.qualified()
  const columns: ColumnSyntax[] = []
  const constraints: ConstraintSyntax[] = []
  if (reader.take('(')) {
    do {
      if (isConstraintNext(reader)) constraints.push(parseConstraint(reader))
      else columns.push(parseColumnOptions(reader))
    } while (reader.take(','))
    reader.expect(')')
  }
  const bound = parseBound(reader)
  if (reader.is('partition')) reader.unsupported('a partition that is partitioned itself')
  return { parent, columns, constraints, bound }
}

function parseColumnOptions(reader: TokenReader): ColumnSyntax {
  const name = reader.name('a column name')
  reader.takeAll('with options')
  const column = parseColumnParts(reader, name, { name: '', parameters: [], isArray: false, at: name.at })
  if (column.isGenerated || column.identity !== null || column.computed !== null)
    reader.unsupported('an identity or generated column in PARTITION OF', '', name.at)
  return column
}

function parseBound(reader: TokenReader): BoundSyntax {
  const { at } = reader
  if (reader.take('default')) return { kind: 'default', at }
  reader.expect('for')
  reader.expect('values')
  if (reader.take('with')) return parseHashBound(reader, at)
  if (reader.expectOne(['in', 'from']) === 'in') return { kind: 'list', values: parseValues(reader), at }
  const from = parseValues(reader)
  reader.expect('to')
  return { kind: 'range', from, to: parseValues(reader), at }
}

/** (MODULUS m, REMAINDER r), in either order. */
function parseHashBound(reader: TokenReader, at: number): BoundSyntax {
  reader.expect('(')
  const isModulusFirst = reader.expectOne(['modulus', 'remainder']) === 'modulus'
  const first = reader.integer()
  reader.expect(',')
  reader.expect(isModulusFirst ? 'remainder' : 'modulus')
  const second = reader.integer()
  if (Math.max(first, second) >= 2 ** 31) reader.fail('a modulus must be below 2147483648')
  reader.expect(')')
  const [modulus, remainder] = isModulusFirst ? [first, second] : [second, first]
  return { kind: 'hash', modulus, remainder, at }
}

function parseValues(reader: TokenReader): WrittenExpression[] {
  reader.expect('(')
  const values = [parseWritten(reader)]
  while (reader.take(',')) checkList(reader, 'partition bound', values.push(parseWritten(reader)))
  reader.expect(')')
  return values
}

/** Called after ALTER TABLE and its name. Returns null for any other action. */
export function parsePartitionChange(
  reader: TokenReader,
  common: Pick<PartitionStatementSyntax, 'parent' | 'ifExists' | 'at'>,
): PartitionStatementSyntax | null {
  if (reader.dialect !== 'postgres') return null
  if (reader.takeAll('attach partition'))
    return { kind: 'attach partition', ...common, partition: reader.qualified(), bound: parseBound(reader) }
  if (!reader.takeAll('detach partition')) return null
  const partition = reader.qualified()
  if (reader.is('concurrently') || reader.is('finalize'))
    reader.unsupported(
      `DETACH PARTITION … ${reader.word.toUpperCase()}`,
      'leave it out: DETACH reads no rows',
    )
  return { kind: 'detach partition', ...common, partition }
}
