/** The clauses of CREATE INDEX that the catalogs and dumps print alike. Each is empty, or starts with a space. */

import { operatorClassNamed } from '../ddl/operator-classes.ts'
import type { IndexDefinition } from '../schema/definition.ts'
import type { ExtensionName } from '../schema/extensions.ts'

/** `qualifier` returns what precedes the names of an extension. */
export function operatorClassClause(
  { declaredMethod, operatorClasses }: IndexDefinition,
  key: number,
  qualifier: (extension: ExtensionName | undefined) => string,
): string {
  const name = operatorClasses?.[key] ?? ''
  const extension =
    name === 'citext_pattern_ops' ? 'citext' : operatorClassNamed(declaredMethod, name)?.extension
  return name === '' ? '' : ` ${qualifier(extension)}${name}`
}

/** PostgreSQL quotes the values that are numbers or reserved words. */
export function storageClause({ storageParameters }: IndexDefinition): string {
  const pairs = storageParameters?.map((pair) => pair.replace(/=(on|true|false|[^a-z].*)$/s, "='$1'"))
  return pairs === undefined ? '' : ` WITH (${pairs.join(', ')})`
}

export function nullsClause({ isNullUnique }: IndexDefinition): string {
  return isNullUnique ? ' NULLS NOT DISTINCT' : ''
}
