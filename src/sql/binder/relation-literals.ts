/** Constants of the type regclass in views. A view records the OID of each, so that it follows renames. */

import { SqlFailure } from '../errors/failure.ts'
import { parseObjectName } from '../names/object-name.ts'
import { printName } from '../names/print-name.ts'
import { TEXT } from '../parser/lexer.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import { printText } from '../printer/expression.ts'
import type { Definitions, NamespaceMember } from '../schema/definition.ts'
import { schemaName } from '../schema/namespace-names.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import { lookUpRelation, type NameResolution } from '../schema/resolver.ts'

/** Returns null unless `literal` names a table, view or sequence. */
export function relationInLiteral(resolution: NameResolution, literal: string): NamespaceMember | null {
  // A number is an OID, even if a table has it as its name.
  if (/^\d+$/.test(literal)) return null
  try {
    return lookUpRelation(resolution, parseObjectName(literal))
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

export function qualifiedRelation(
  definitions: Definitions,
  { namespace, name }: Pick<NamespaceMember, 'namespace' | 'name'>,
): string {
  return `${printName(schemaName(definitions, namespace))}.${printName(name)}`
}

/** The view's text with today's names in its constants. Tokens keep their numbers. */
export function withCurrentLiterals(
  { text, references = [] }: ViewDefinition,
  definitions: Definitions,
): string {
  if (references.length === 0) return text
  const oids = new Map(references.map(({ at, oid }) => [at, oid]))
  return replaceTokens(text, (at, tokens) => {
    const oid = tokens.kinds[at] === TEXT ? oids.get(at) : undefined
    const relation = oid === undefined ? null : (definitions.tableByOid(oid) ?? definitions.objectByOid(oid))
    return relation === null ? undefined : printText(qualifiedRelation(definitions, relation))
  })
}
