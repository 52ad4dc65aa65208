/** Printing of the types, names and expressions of a definition, such that a dialect reads them back unchanged. */

import { must } from '../../lib/assert.ts'
import { DEFAULT_DATABASE, type Dialect } from '../environment.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { hasCall } from '../expression-binder/hoist.ts'
import { withoutPadding } from '../expression-binder/padding.ts'
import { writtenArguments } from '../expression-binder/session-zone.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { collationFunctions } from '../functions/postgres/collations.ts'
import { printName } from '../names/print-name.ts'
import { SqlTokens } from '../parser/lexer.ts'
import { collationByOid } from '../schema/collations.ts'
import type { Definitions, StoredExpression, TableDefinition } from '../schema/definition.ts'
import type { Partitioning } from '../schema/definition-parts.ts'
import { type ExtensionName, extensionOfType, installedExtension } from '../schema/extensions.ts'
import { isGateway } from '../schema/gateway-expressions.ts'
import { PG_CATALOG } from '../schema/namespace-names.ts'
import { reverseIndex } from '../schema/reverse-index.ts'
import { printedSchema } from '../schema/temporary.ts'
import { currentType, isTypeOwner, typeOwnerOf } from '../schema/user-types.ts'
import { declaredOid, postgresTypeText } from '../types/postgres/builtin-types.ts'
import { postgresText } from '../types/postgres/text-form.ts'
import { mayBeHidden } from '../types/postgres/type-names.ts'
import type { SqlType } from '../types/sql-type.ts'
import { type Collation, declaredCollation } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { qualifyCalls } from './built-in-calls.ts'
import { withAuthorMark, withCurrentNames } from './current-names.ts'
import { columnTypeText, storedText } from './describe.ts'
import { printCall, printLiteral, printText } from './expression.ts'
import { partitionKeyText } from './partition-text.ts'

const KEYWORDS = /^(?:current_(?:date|time|timestamp|user|role|catalog)|session_user|localtime(?:stamp)?)$/
const ASSIGNMENTS: readonly number[] = [FUNCTION.assignmentCast, FUNCTION.zonedAssignmentCast]

const typesNamed = reverseIndex(isTypeOwner, ({ name }) => [name])

/** Every name is qualified, so the text does not depend on the search path. */
export class DdlPrinter {
  readonly #definitions: Definitions
  readonly dialect: Dialect
  readonly #database: string

  /** `database` determines the schemas of the types of extensions. */
  constructor(definitions: Definitions, dialect: Dialect, database = DEFAULT_DATABASE) {
    this.#database = database
    this.#definitions = definitions
    this.dialect = dialect
  }

  partitionKey(table: TableDefinition, partitioning: Partitioning): string {
    return partitionKeyText(table, partitioning, this.#definitions, printName)
  }

  /** The schema of an extension and a dot; empty if there is none. */
  extensionQualifier(name: ExtensionName | undefined): string {
    const extension = installedExtension(this.#definitions, this.#database, name)
    return extension === null ? '' : this.qualified(extension).slice(0, -extension.name.length)
  }

  qualified({ namespace, name }: { readonly namespace: string; readonly name: string }): string {
    const schema = this.dialect === 'postgres' ? printedSchema(this.#definitions, namespace) : namespace
    return `${printName(schema)}.${printName(name)}`
  }

  type(type: SqlType): string {
    if (type.kind === 'array' && type.domain === undefined) return `${this.type(type.element)}[]`
    const named = typeOwnerOf(this.#definitions, declaredOid(type))
    if (named !== null) return this.qualified(named)
    const extension = installedExtension(this.#definitions, this.#database, extensionOfType(type))
    if (extension !== null)
      return postgresTypeText(type).replace(type.kind, (name) => this.qualified({ ...extension, name }))
    if (mayBeHidden(type) && typesNamed(this.#definitions, postgresTypeText(type)).length > 0)
      return `pg_catalog.${postgresTypeText(type)}`
    // CHARACTER without a length would mean CHARACTER(1), and BIT would mean BIT(1).
    if (type.kind === 'bit' && type.modifiers === undefined) return '"bit"'
    if (type.kind === 'text' && type.variant === 'bpchar' && type.modifiers === undefined) return 'bpchar'
    const isClassic = this.dialect === 'classic' || type.kind === 'embedding' || type.kind === 'file'
    return isClassic ? columnTypeText({ type, maxLength: 0 }) : postgresTypeText(type)
  }

  expression(stored: StoredExpression, table: TableDefinition): string {
    if (this.dialect === 'classic') return storedText(stored, table)
    const definitions = this.#definitions
    if (isGateway(stored))
      return withAuthorMark(
        qualifyCalls(withoutParentheses(withCurrentNames(stored, table, definitions)), definitions),
        stored,
        definitions,
      )
    const { source, references } = stored
    // Only the text knows which collations were written.
    if (source !== undefined && references !== undefined && this.#hasCollations(stored))
      return qualifyCalls(
        withoutParentheses(withCurrentNames({ source, references }, table, definitions)),
        definitions,
        table.namespace,
      )
    const print = (part: Expression): string => {
      if (part.kind === 'column')
        return printName(table.columns.find(({ id }) => id === part.column)?.name ?? '')
      if (part.kind === 'value') return this.#literal(stored.values[part.index] ?? null, part.type)
      if (part.kind === 'constant') return this.#literal(part.value, part.type)
      if (CASTS.has(part.function))
        return `CAST(${print(part.args[0] as Expression)} AS ${this.type(part.type)})`
      const text = keywordCall(part, print) ?? printCall(part, print)
      return part.args.length === 0 && part.type.kind === 'array'
        ? `CAST(${text} AS ${this.type(part.type)})`
        : text
    }
    // The column adds its cast again. An explicit one would cut a string that is too long, and not refuse it.
    const expression = withoutPadding(stored)
    const isAssigned = expression.kind === 'call' && ASSIGNMENTS.includes(expression.function)
    return qualifyCalls(
      print(isAssigned ? (expression.args[0] as Expression) : expression),
      this.#definitions,
    )
  }

  #hasCollations({ expression, references = [] }: StoredExpression): boolean {
    return (
      hasCall(expression, ({ function: number }) =>
        collationFunctions.some((each) => each.number === number),
      ) ||
      references.some(({ oid }) => oid !== undefined && collationByOid(this.#definitions, oid) !== undefined)
    )
  }

  collation(oid: number): string {
    const found = must(collationByOid(this.#definitions, oid), 'collation')
    return found.namespace === PG_CATALOG ? printName(found.name) : this.qualified(found)
  }

  /** It is empty, or starts with a space. */
  collateClause(collation: Collation | undefined): string {
    return collation === undefined || this.dialect === 'classic'
      ? ''
      : ` COLLATE ${this.collation(collation.oid)}`
  }

  /** A type as a column, attribute or domain declares it. */
  typeWithCollation(type: SqlType): string {
    const own = declaredCollation(type)
    const inherited = type.domain && declaredCollation(currentType(type, this.#definitions))
    if (own?.oid === inherited?.oid) return this.type(type)
    return this.type(type) + (own === undefined ? ' COLLATE "default"' : this.collateClause(own))
  }

  #literal(value: Value, type: SqlType): string {
    const { kind } = type
    const isPlainText = kind === 'text' && type.variant !== 'bpchar'
    if (isPlainText || kind === 'unknown' || (value !== null && (kind === 'boolean' || kind === 'int')))
      return printLiteral(value, type)
    if (value === null) return `CAST(NULL AS ${this.type(type)})`
    const relation = kind === 'oid' && type.variant === 'regclass' ? this.#relation(value as number) : null
    return `CAST(${printText(relation ?? postgresText(value, type, 'UTC'))} AS ${this.type(type)})`
  }

  #relation(oid: number): string | null {
    const found = this.#definitions.objectByOid(oid) ?? this.#definitions.tableByOid(oid)
    return found === null ? null : this.qualified(found)
  }
}

/** Returns null unless the function has a syntax of its own in `postgres`. */
function keywordCall(call: CallExpression, print: (part: Expression) => string): string | null {
  const { name } = functionOf(call.function)
  const args = writtenArguments(call)
  if (name === 'extract') return `EXTRACT(${args.map(print).join(' FROM ')})`
  return args.length === 0 && KEYWORDS.test(name) ? name.toUpperCase() : null
}

/** A statement puts the text in parentheses, which would otherwise add up with each export and import. */
function withoutParentheses(text: string): string {
  const tokens = new SqlTokens()
  tokens.read(text, 'postgres')
  const last = tokens.count - 1
  for (let at = 0, depth = 0; at < last; at++) {
    depth += Number(tokens.slice(at) === '(') - Number(tokens.slice(at) === ')')
    if (depth === 0) return text
  }
  return last < 2 ? text : withoutParentheses(text.slice(tokens.starts[1], tokens.ends[last - 1]))
}
