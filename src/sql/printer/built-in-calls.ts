/**
 * Qualification of built-in calls. The texts that are printed from definitions give every routine its schema, so all
 * other calls mean built-in functions. A newer routine must not take one over when such a text is bound again.
 */

import { POSTGRES } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { extensionFunctionsNamed, functionsNamed } from '../functions/function-table.ts'
import { foldName } from '../names/name-match.ts'
import { printName } from '../names/print-name.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import type { ParsedStatement } from '../parser/syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import type { Definitions } from '../schema/definition.ts'
import { installedExtension } from '../schema/extensions.ts'
import { DEFAULT_NAMESPACE, databaseOf, PG_CATALOG, schemaName } from '../schema/namespace-names.ts'
import { reverseIndex } from '../schema/reverse-index.ts'
import { lookUpRoutines } from '../schema/routines.ts'

const SELECT = 'SELECT '
const WORDS = /\w+/g

const routinesNamed = reverseIndex(
  (definition) => definition.kind === 'routine',
  ({ name }) => [name],
)

/**
 * Adds pg_catalog to the calls in `text`, which is in `postgres`, if any routine has their name. The function of an
 * extension gets the schema that the extension has now, in the database of `namespace`.
 */
export function qualifyCallsInStatements(text: string, definitions: Definitions, namespace: string): string {
  const environment = { ...POSTGRES, database: databaseOf(namespace) }
  const schemaOf = (name: string): string | undefined => {
    const [added] = functionsNamed(name, 'postgres').length === 0 ? extensionFunctionsNamed(name) : []
    const extension = installedExtension(definitions, environment.database, added?.extension)
    if (extension !== null) return schemaName(definitions, extension.namespace)
    return routinesNamed(definitions, name).length > 0 ? PG_CATALOG : undefined
  }
  if (!text.match(WORDS)?.some((word) => schemaOf(foldName(word)) !== undefined)) return text
  const calls = new Map<number, string>()
  for (const { statement } of statementsIn(text))
    walkSyntax(statement, null, (node) => {
      const syntax = node as ExpressionSyntax
      if (syntax.kind !== 'call' || syntax.schema === undefined) return null
      const { name, schema: written, at } = syntax
      const schema = schemaOf(name)
      const isSettled =
        written !== '' &&
        (schema === PG_CATALOG ||
          lookUpRoutines({ definitions, environment }, { namespace: written, name, at }).length > 0)
      if (schema !== undefined && !isSettled) calls.set(at, printName(schema))
      return null
    })
  return replaceTokens(
    text,
    (at, tokens) => (calls.has(at) ? `${calls.get(at)}.${tokens.slice(at)}` : undefined),
    true,
  )
}

export function qualifyCalls(
  expression: string,
  definitions: Definitions,
  namespace = DEFAULT_NAMESPACE,
): string {
  return qualifyCallsInStatements(SELECT + expression, definitions, namespace).slice(SELECT.length)
}

/** A printed text can exceed the limits of the parser, which must not make the whole catalog unreadable. */
function statementsIn(text: string): readonly ParsedStatement[] {
  try {
    return parse(text, 'postgres', { isStored: true })
  } catch (error) {
    if (error instanceof SqlFailure) return []
    throw error
  }
}
