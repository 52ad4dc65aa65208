/** Stored source text (P25), with the names that its columns, objects and labels have today. */

import { printName } from '../names/print-name.ts'
import { TEXT } from '../parser/lexer.ts'
import { unquote } from '../parser/literals.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import type { ColumnDefinition, Definitions } from '../schema/definition.ts'
import type { GatewayExpression, StoredExpression } from '../schema/definition-parts.ts'
import { typeOfExtension } from '../schema/extensions.ts'
import { routinesUsedBy } from '../schema/gateway-expressions.ts'
import { schemaName } from '../schema/namespace-names.ts'
import { isUserType, SERVICE_AUTHOR } from '../schema/objects.ts'
import { postgresText, readPostgresText } from '../types/postgres/text-form.ts'
import { elementOf, type SqlType } from '../types/sql-type.ts'
import { printText } from './expression.ts'

/** Without `definitions`, only the names of columns change. */
export function withCurrentNames(
  { source, references }: Pick<GatewayExpression, 'source' | 'references'>,
  table: { readonly columns: readonly Pick<ColumnDefinition, 'id' | 'name'>[] },
  definitions: Definitions | null,
  keepsLayout = true,
): string {
  const byToken = new Map(references.map((reference) => [reference.at, reference]))
  const names = new Map(table.columns.map(({ id, name }) => [id, printName(name)]))
  return replaceTokens(
    source,
    (at, tokens) => {
      const { column, oid, type } = byToken.get(at) ?? {}
      if (column !== undefined) return names.get(column)
      if (definitions === null) return undefined
      if (type !== undefined) return relabeled(unquote(tokens.slice(at), at, 'postgres'), type, definitions)
      const object = definitions.objectByOid(oid ?? 0) ?? definitions.tableByOid(oid ?? 0)
      if (object === null) return undefined
      // A call of an extension's function refers to the extension, which gives it its schema.
      const own =
        object.kind === 'extension' && typeOfExtension(object) === null
          ? tokens.slice(at)
          : printName(object.name)
      const name = `${printName(schemaName(definitions, object.namespace))}.${own}`
      if (isUserType(object) && object.oid !== oid) return `${name}[]`
      return tokens.kinds[at] === TEXT ? printText(name) : name
    },
    keepsLayout,
  )
}

/** `then` has the labels as they were written. */
function relabeled(literal: string, then: SqlType, definitions: Definitions): string | undefined {
  const element = elementOf(then)
  const now = definitions.objectByOid(element.kind === 'enum' ? element.oid : 0)
  if (now?.kind !== 'enum') return undefined
  return printText(postgresText(readPostgresText(literal, then, 'UTC'), withElement(then, now), 'UTC'))
}

export function withElement(type: SqlType, element: SqlType): SqlType {
  return type.kind === 'array' ? { ...type, element } : element
}

/** F26: the comment by which a dump keeps the expression of a service from becoming that of whoever restores it. */
export const SERVICE_EXPRESSION_MARK = '/* written by kvorum_service */'

export function withAuthorMark(text: string, stored: StoredExpression, definitions: Definitions): string {
  if (stored.gateway?.author !== SERVICE_AUTHOR || text.includes(SERVICE_EXPRESSION_MARK)) return text
  const usesPrivileges = stored.gateway.isMutable || routinesUsedBy(stored, definitions).length > 0
  return usesPrivileges ? `(${SERVICE_EXPRESSION_MARK} ${text})` : text
}
