/**
 * Qualification of built-in calls. The texts that are printed from definitions give every routine its schema, so all
 * other calls mean built-in functions. A newer routine must not take one over when such a text is bound again.
 */

import { SqlFailure } from '../errors/failure.ts'
import { foldName } from '../names/name-match.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import type { ParsedStatement } from '../parser/syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import type { Definitions } from '../schema/definition.ts'
import { PG_CATALOG } from '../schema/namespace-names.ts'

const SELECT = 'SELECT '
const UNQUALIFIED_WORDS = /(?<![.\w])\w+/g

const routineNames = new WeakMap<Definitions, ReadonlySet<string>>()

/** Adds pg_catalog to the calls in `text`, which is in `postgres`, if any routine has their name. */
export function qualifyCallsInStatements(text: string, definitions: Definitions): string {
  if (!definitions.hasRoutines) return text
  const names =
    routineNames.get(definitions) ??
    new Set(definitions.objects.flatMap(({ kind, name }) => (kind === 'routine' ? name : [])))
  routineNames.set(definitions, names)
  if (!text.match(UNQUALIFIED_WORDS)?.some((word) => names.has(foldName(word)))) return text
  const calls = new Set<number>()
  for (const { statement } of statementsIn(text))
    walkSyntax(statement, null, (node) => {
      const syntax = node as ExpressionSyntax
      if (syntax.kind === 'call' && syntax.schema === '' && names.has(syntax.name)) calls.add(syntax.at)
      return null
    })
  return replaceTokens(
    text,
    (at, tokens) => (calls.has(at) ? `${PG_CATALOG}.${tokens.slice(at)}` : undefined),
    true,
  )
}

export function qualifyCalls(expression: string, definitions: Definitions): string {
  return qualifyCallsInStatements(SELECT + expression, definitions).slice(SELECT.length)
}

/** A printed text can exceed the limits of the parser, which must not make the whole catalog unreadable. */
function statementsIn(text: string): readonly ParsedStatement[] {
  try {
    return parse(text, 'postgres')
  } catch (error) {
    if (error instanceof SqlFailure) return []
    throw error
  }
}
