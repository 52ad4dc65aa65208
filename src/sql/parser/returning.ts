/** Grammar of RETURNING. */

import { parseItems } from './queries.ts'
import type { Name, ReturningClause } from './query-syntax.ts'
import type { TokenReader } from './token-reader.ts'

export function parseReturning(reader: TokenReader): ReturningClause {
  if (!reader.take('returning')) return { returning: [] }
  if (reader.dialect === 'classic' || !reader.takeAll('with (')) return { returning: parseItems(reader) }
  const versionNames: Record<string, Name> = {}
  do {
    if (Object.hasOwn(versionNames, reader.word))
      reader.fail(`${reader.word.toUpperCase()} cannot be specified multiple times`)
    const version = reader.expectOne(['old', 'new'])
    reader.expect('as')
    versionNames[version] = reader.name('an alias')
  } while (reader.take(','))
  reader.expect(')')
  return { versionNames, returning: parseItems(reader) }
}
