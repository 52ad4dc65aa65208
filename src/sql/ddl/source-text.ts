/**
 * The source text of stored expressions (P25). A definition keeps the text as it was written, together with what each
 * name in it meant, so that the text can be brought up to date after any rename.
 */

import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { configReferences } from '../expression-binder/config-names.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { namedType } from '../expression-binder/named-type.ts'
import { CASTS } from '../functions/function-numbers.ts'
import { matchName } from '../names/name-match.ts'
import { TEXT } from '../parser/lexer.ts'
import { unquote } from '../parser/literals.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import type { WrittenExpression } from '../parser/syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import { qualifyCalls } from '../printer/built-in-calls.ts'
import { withCurrentNames, withElement } from '../printer/current-names.ts'
import { printText } from '../printer/expression.ts'
import { DdlPrinter } from '../printer/expression-ddl.ts'
import { collationNamed } from '../schema/collations.ts'
import {
  type Definitions,
  liveColumns,
  type SourceReference,
  type StoredExpression,
  type TableDefinition,
} from '../schema/definition.ts'
import { extensionOfType, installedExtension } from '../schema/extensions.ts'
import { sequenceNamed } from '../schema/sequence-names.ts'
import { withoutModifiers } from '../types/postgres/cast-rules.ts'
import { withStandardSigns } from '../types/postgres/interval-input.ts'
import { postgresText, readPostgresText } from '../types/postgres/text-form.ts'
import type { SessionClock, TextSettings } from '../types/postgres/text-settings.ts'
import { CLOCK_WORDS } from '../types/postgres/time-input.ts'
import { isTemporal } from '../types/postgres/time-values.ts'
import { elementOf, hasKind, hasPart, holdsInstants, type SqlType } from '../types/sql-type.ts'

/** `bound` is what the binder has made of the text. A default has no table. */
export function sourceOf(
  { expression: syntax, text }: WrittenExpression,
  bound: Expression,
  table: TableDefinition | null,
  inputs: StatementInputs,
  clock?: SessionClock,
): Pick<StoredExpression, 'source' | 'references'> {
  const { dialect, timeZone, intervalStyle } = inputs.environment
  if (dialect !== 'postgres' || text === '') return {}
  const references = [...namesIn(syntax, table, inputs), ...configReferences(bound)]
  const literals = new Map<number, TypedLiteral>()
  const first = syntax.at - parseExpressionText(text).expression.at
  for (const [at, { literal, type }] of literalsIn(bound, inputs)) {
    const element = elementOf(type)
    literals.set(at - first, { literal, type, isInstant: hasPart(type, holdsInstants) })
    if (element.kind === 'record' && hasKind(element, 'enum')) references.push({ at, type })
    if (element.kind !== 'enum') continue
    const used = new Set([readPostgresText(literal, type, timeZone)].flat())
    const labels = element.labels.filter((each) => used.has(each.value))
    references.push({ at, type: withElement(type, { ...element, labels }) })
  }
  return {
    source: withFixedLiterals(text, literals, { timeZone, intervalStyle, clock }),
    references: references.map((each) => ({ ...each, at: each.at - first })),
  }
}

export interface TypedLiteral {
  readonly literal: string
  readonly type: SqlType
  /** It must be written with its offset, because the definition does not record the zone. */
  readonly isInstant?: boolean
  /** The name that it holds, with the schema in which the session has found it. */
  readonly qualified?: string | undefined
}

/** Whether the string is a value of its type. It does not test the names of objects, or words such as 'now'. */
export function isReadable({ literal, type }: TypedLiteral): boolean {
  if (elementOf(type).kind === 'oid' || (isTemporal(type) && CLOCK_WORDS.test(literal))) return true
  try {
    readPostgresText(literal, withoutModifiers(type), 'UTC')
    return true
  } catch (error) {
    if (error instanceof SqlFailure) return false
    throw error
  }
}

/** Rewrites the literals that depend on the clock or the session, such as 'now'. Tokens keep their numbers. */
export function withFixedLiterals(
  text: string,
  literals: ReadonlyMap<number, TypedLiteral>,
  settings: TextSettings,
): string {
  const isStandard = settings.intervalStyle === 'sql_standard'
  return replaceTokens(text, (at, tokens) => {
    const found = literals.get(at)
    if (found === undefined) {
      // INTERVAL '…' DAY TO HOUR is no cast.
      const isInterval =
        isStandard && tokens.kinds[at] === TEXT && at > 0 && /^interval$/i.test(tokens.slice(at - 1))
      return isInterval ? printText(withStandardSigns(unquote(tokens.slice(at), at, 'postgres'))) : undefined
    }
    const { literal, type, isInstant, qualified } = found
    if (qualified !== undefined) return printText(qualified)
    const varies =
      elementOf(type).kind === 'interval' ? isStandard : isTemporal(type) && CLOCK_WORDS.test(literal)
    // PostgreSQL rounds an interval as it reads it, and other constants only when it uses them.
    const isRounded = type.kind === 'interval' && 'modifiers' in type && isReadable(found)
    if (!varies && !isInstant && !isRounded) return undefined
    const read = isRounded ? type : withoutModifiers(type)
    return printText(postgresText(readPostgresText(literal, read, settings.timeZone, settings), read, 'UTC'))
  })
}

function namesIn(
  root: ExpressionSyntax,
  table: TableDefinition | null,
  inputs: StatementInputs,
): SourceReference[] {
  const { definitions, environment } = inputs
  const columns = table === null ? [] : liveColumns(table)
  const ids = new Map<string, number | undefined>()
  const found: SourceReference[] = []
  walkSyntax(root, null, (node) => {
    const syntax = node as ExpressionSyntax
    const written =
      syntax.kind === 'cast' ? syntax.type : syntax.kind === 'call' ? syntax.json?.type : undefined
    if (syntax.kind === 'column') {
      const column = ids.get(syntax.name) ?? matchName(columns, syntax.name, 'postgres')?.id
      ids.set(syntax.name, column)
      if (column !== undefined) found.push({ at: syntax.at, column })
    } else if (syntax.kind === 'collate') {
      const oid = collationNamed(inputs, syntax.collation)?.oid
      if (oid !== undefined) found.push({ at: syntax.collation.at, oid })
    } else if (written !== undefined) {
      const named = namedType(written, inputs)
      const type = named.domain === undefined ? elementOf(named) : named
      const owner =
        definitions && installedExtension(definitions, environment.database, extensionOfType(type))
      const oid = type.domain?.oid ?? (type.kind === 'enum' ? type.oid : owner?.oid)
      // The name of an array type, such as _mood, refers to the next OID.
      const offset = type !== named && !written.isArray && owner === null ? 1 : 0
      if (oid !== undefined) found.push({ at: written.at, oid: oid + offset })
    } else if (syntax.kind === 'call' && syntax.name === 'nextval' && definitions !== null) {
      let [name] = syntax.args
      while (name?.kind === 'cast') name = name.operand
      const text = name?.kind === 'literal' ? inputs.values[name.index] : null
      if (name !== undefined && typeof text === 'string')
        found.push({ at: name.at, oid: sequenceNamed({ definitions, environment }, text).oid })
    }
    return null
  })
  return found
}

/** The strings that are read as values of other types, by token number. */
function literalsIn(
  expression: Expression,
  inputs: StatementInputs,
  found = new Map<number, TypedLiteral>(),
): typeof found {
  if (expression.kind !== 'call') return found
  const [operand] = expression.args
  if (CASTS.has(expression.function) && operand?.kind === 'value' && operand.type.kind === 'unknown') {
    const literal = inputs.values[operand.index]
    if (typeof literal === 'string' && operand.at !== undefined)
      found.set(operand.at, { literal, type: expression.type })
  }
  for (const arg of expression.args) literalsIn(arg, inputs, found)
  return found
}

/** Text that means the expression today, in `postgres` and under any search path. */
export function currentSource(
  stored: StoredExpression,
  table: TableDefinition,
  definitions: Definitions,
  keepsLayout = true,
): string {
  const { source, references, expression, values } = stored
  const printer = new DdlPrinter(definitions, 'postgres')
  if (source !== undefined && references !== undefined)
    return qualifyCalls(
      withCurrentNames({ source, references }, table, definitions, keepsLayout),
      definitions,
      table.namespace,
    )
  if (source !== undefined && isUpToDate(source, stored, table)) return qualifyCalls(source, definitions)
  const value = expression.kind === 'value' ? (values[expression.index] ?? null) : null
  const text = value === null ? '' : postgresText(value, expression.type, 'UTC')
  // A number needs no cast to be the default of a numeric column.
  return /^-?\d+(\.\d+)?$/.test(text) && typeof value !== 'string' ? text : printer.expression(stored, table)
}

/** Cluster version 12 stored no references. Its text serves if it names only columns, and they still have the names. */
function isUpToDate(
  source: string,
  { expression, dependsOn }: StoredExpression,
  table: TableDefinition,
): boolean {
  const written: Extract<ExpressionSyntax, { readonly kind: 'column' }>[] = []
  walkSyntax(parseExpressionText(source).expression, null, (node) => {
    const syntax = node as ExpressionSyntax
    if (syntax.kind === 'column') written.push(syntax)
    return null
  })
  const names = new Set(written.sort((a, b) => a.at - b.at).map(({ name }) => name))
  const used = [...columnsOf(expression)].map((id) => table.columns.find((column) => column.id === id)?.name)
  return dependsOn === undefined && !hasInstant(expression) && [...names].join('\0') === used.join('\0')
}

/** Whether it has a constant that was read in the time zone of its creator. */
function hasInstant(expression: Expression): boolean {
  if (expression.kind === 'call') return expression.args.some(hasInstant)
  return expression.kind === 'value' && holdsInstants(expression.type)
}
