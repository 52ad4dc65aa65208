/** FromPrinter: prints the FROM clauses of a view, and the references to their columns and rows. */

import type { ViewInput } from '../../binder/view-inputs.ts'
import type { Expression } from '../../expression/expression.ts'
import { isRowIndependent } from '../../expression-binder/call.ts'
import { namedType } from '../../expression-binder/named-type.ts'
import { isSqlJson } from '../../expression-binder/sql-json.ts'
import { quoteIdentifier } from '../../functions/postgres/strings.ts'
import type {
  ExpressionSyntax,
  QuerySyntax,
  SourceCallSyntax,
  SourceSyntax,
} from '../../parser/query-syntax.ts'
import { BOOLEAN, type SqlType } from '../../types/sql-type.ts'
import { unprintable } from './bound-text.ts'
import { argumentsOf, routineCallText, type TermPrinter } from './calls.ts'
import type { FromNames } from './from-names.ts'
import { clause, HALF_STEP, separated, type TextLayout } from './layout.ts'
import { extensionOfCall } from './operand-types.ts'
import { jsonCallText } from './sql-json.ts'
import type { NamedTerm, PrintedTerm } from './term.ts'
import { list } from './term-builder.ts'

type Of<Kind extends SourceSyntax['kind']> = Extract<SourceSyntax, { readonly kind: Kind }>

/** Prints what a FROM clause reads. */
interface InputPrinter {
  query(query: QuerySyntax): TextLayout
  input(input: ViewInput): string
}

export class FromPrinter {
  /** P29: the query that is being printed has one source, whose label is left out. */
  omitsLabels = false
  readonly #names: FromNames
  readonly #printer: TermPrinter
  readonly #inputs: InputPrinter

  constructor(names: FromNames, printer: TermPrinter, inputs: InputPrinter) {
    this.#names = names
    this.#printer = printer
    this.#inputs = inputs
  }

  /** A column, or a whole row. */
  reference(syntax: Extract<ExpressionSyntax, { readonly kind: 'column' | 'star' | 'field' }>): PrintedTerm {
    const bound = this.#printer.source.bound(syntax)
    const { type } = bound
    if (syntax.kind === 'star') return this.#row(this.#names.sourceNamed(syntax) ?? unprintable(), type)
    const column = this.#column(bound)
    if (column !== null) return column
    if (syntax.kind === 'field') return unprintable()
    if (bound.kind !== 'column')
      return this.#row(this.#names.sourceNamed({ table: syntax.name }) ?? unprintable(), type)
    // It is a system column, or one of VALUES.
    return this.#qualified(this.#names.sourceNamed(syntax), syntax.name, type)
  }

  star(source: SourceSyntax): NamedTerm[] {
    return this.#names
      .starOf(source)
      .map(({ expression, shown: { name } }) => ({ name, term: this.#column(expression) ?? unprintable() }))
  }

  #column(bound: Expression): PrintedTerm | null {
    const { type } = bound
    const owner = this.#names.ownerOf(bound)
    if (owner !== undefined) return this.#qualified(owner.source, owner.name, type)
    const merged = this.#names.mergedAs(bound)
    if (merged === undefined) return null
    // No table can qualify a merged column, so its value is spelled out if the name could mean another.
    if (!this.#names.isAmbiguous(merged.name)) return this.#qualified(undefined, merged.name, type)
    const sides = merged.sides.map((side) =>
      this.#printer.build.cast(this.#column(side) ?? unprintable(), type),
    )
    return sides.length === 1
      ? (sides[0] as PrintedTerm)
      : { kind: 'keyword', type, text: ['COALESCE(', list(sides), ')'] }
  }

  #qualified(source: SourceSyntax | undefined, name: string, type: SqlType): PrintedTerm {
    const label =
      source === undefined || this.omitsLabels ? '' : `${quoteIdentifier(this.#names.labelOf(source))}.`
    return { kind: 'column', type, text: label + quoteIdentifier(name), columnName: name }
  }

  #row(source: SourceSyntax, type: SqlType): PrintedTerm {
    const names = this.#names
    if (names.hasExtraColumns(source)) {
      const items = this.star(source).map(({ name, term }) => [term.text, ` AS ${quoteIdentifier(name)}`])
      return { kind: 'atom', type, text: ['(SELECT q.*::record FROM (SELECT ', separated(items), ') q)'] }
    }
    const input = names.formerRowOf(source) === null ? names.inputOf(source) : null
    // Only the row of a table or view keeps its field names under a list of aliases.
    const fields = (type.kind === 'record' ? type.fields : []).map(({ name }) => name)
    if (input === null && nameList(fields) !== nameList(names.columnsOf(source).map(({ name }) => name)))
      return unprintable()
    const rowType = input === null ? 'record' : this.#inputs.input(input)
    return { kind: 'column', type, text: `${quoteIdentifier(names.labelOf(source))}.*`, rowType }
  }

  /** A lateral source can refer to those in `preceding`. */
  text(source: SourceSyntax, preceding: readonly SourceSyntax[] = []): TextLayout {
    const names = this.#names
    if (source.kind === 'join' && source.alias === '') return this.#join(source, preceding)
    const label = names.labelOf(source)
    const columns = names.columnsOf(source)
    const isRenamed =
      columns.some(({ name, ownName }) => name !== ownName) ||
      (source.columns.length > 0 && names.inputOf(source) === null)
    const alias = [' ', quoteIdentifier(label), isRenamed ? nameList(columns.map(({ name }) => name)) : '']
    switch (source.kind) {
      case 'join':
        return [this.#enclosed(this.#join(source, preceding)), alias]
      case 'query': {
        const text = names.seeing(source.isLateral ? preceding : [], () => this.#inputs.query(source.query))
        return [source.isLateral ? 'LATERAL (' : '(', text, ')', alias]
      }
      case 'function':
        return names.seeing(preceding, () => this.#function(source))
      default:
        return this.#table(source, alias, isRenamed || source.alias !== '')
    }
  }

  #table(source: Of<'table' | 'vector search'>, alias: TextLayout, needsAlias: boolean): TextLayout {
    const input = this.#names.inputOf(source)
    // Only a sequence has an OID but no input.
    if (input === null && source.table.oid !== undefined)
      return [this.#printer.build.style.relation(source.table.oid), alias]
    const name = input === null ? quoteIdentifier(source.table.name) : this.#inputs.input(input)
    const table = source.table.isOnly ? `ONLY ${name}` : name
    const former = this.#names
      .formerRowOf(source)
      ?.map(({ name, ownName }) => `${quoteIdentifier(ownName)} AS ${quoteIdentifier(name)}`)
    if (former !== undefined) return ['(SELECT ', separated(former), ' FROM ', table, ')', alias]
    return [table, needsAlias || this.#names.labelOf(source) !== (input ?? source.table).name ? alias : '']
  }

  #function(source: Of<'function'>): TextLayout {
    const { calls, hasOrdinality, at } = source
    const { source: text, build } = this.#printer
    const args = calls.flatMap(({ call }) => call.args)
    const isLateral =
      text.word(at - 1) === 'lateral' || args.some((arg) => !isRowIndependent(text.bound(arg)))
    const hasTypes = calls.some(({ definitions }) => definitions.length > 0)
    const isRowsFrom = calls.length > 1 || (hasTypes && hasOrdinality)
    const columns = this.#names
      .columnsOf(source)
      .map(({ name, expression }) => [
        quoteIdentifier(name),
        !hasTypes || isRowsFrom || expression === null ? '' : ` ${build.style.type(expression.type)}`,
      ])
    return [
      [isLateral ? 'LATERAL ' : '', this.#calls(calls, isRowsFrom), hasOrdinality ? ' WITH ORDINALITY' : ''],
      [' ', quoteIdentifier(this.#names.labelOf(source)), '(', separated(columns), ')'],
    ]
  }

  /** UNNEST(a, b) and ROWS FROM(unnest(a), unnest(b)) are the same, and are printed alike. */
  #calls(written: readonly SourceCallSyntax[], isRowsFrom: boolean): TextLayout {
    const printer = this.#printer
    const { source, build } = printer
    const isUnnest = ({ call, definitions }: SourceCallSyntax): boolean =>
      call.name === 'unnest' && definitions.length === 0 && !source.routines.has(call)
    const calls = written.flatMap((one) =>
      isUnnest(one) ? one.call.args.map((arg) => ({ ...one, call: { ...one.call, args: [arg] } })) : one,
    )
    if (calls.length > 1 && calls.every(isUnnest))
      return ['UNNEST(', list(calls.flatMap(({ call }) => argumentsOf(printer, call))), ')']
    const texts = calls.map(({ call, definitions }) => {
      const columns = definitions.map(
        ({ name, type }) =>
          `${quoteIdentifier(name.text)} ${build.style.type(namedType(type, source.inputs))}`,
      )
      return [
        routineCallText(printer, call) ?? this.#builtInCall(call),
        isRowsFrom && columns.length > 0 ? [' AS (', separated(columns), ')'] : '',
      ]
    })
    return isRowsFrom ? ['ROWS FROM(', separated(texts), ')'] : texts
  }

  #builtInCall(call: SourceCallSyntax['call']): TextLayout {
    if (isSqlJson(call)) return jsonCallText(this.#printer, call)
    const terms = argumentsOf(this.#printer, call)
    return [
      this.#printer.build.style.function(call.name, extensionOfCall(call.name, terms)),
      '(',
      list(terms),
      ')',
    ]
  }

  #join(source: Of<'join'>, preceding: readonly SourceSyntax[]): TextLayout {
    const { join, left, right } = source
    const { build, source: text } = this.#printer
    const [first, second] = [this.text(left, preceding), this.text(right, [...preceding, left])]
    if (text.word(source.at) === ',') return [first, ',', clause(second, HALF_STEP)]
    const using = this.#names.usingOf(source)
    const condition = this.#names.seeing([left, right], () => this.#condition(source))
    const isCross = condition === null && using.length === 0
    const word = join === 'inner' || join === 'cross' ? (isCross ? ' CROSS' : '') : ` ${join.toUpperCase()}`
    return build.enclosed([
      first,
      clause(
        [`${word} JOIN `, right.kind === 'join' && right.alias === '' ? this.#enclosed(second) : second],
        HALF_STEP,
      ),
      condition === null ? '' : [' ON ', build.enclosed(condition.text)],
      using.length > 0 ? [' USING ', nameList(using)] : isCross && word !== ' CROSS' ? ' ON TRUE' : '',
    ])
  }

  #condition(source: Of<'join'>): PrintedTerm | null {
    const { build } = this.#printer
    if (source.on !== null) return this.#printer.typed(source.on, BOOLEAN)
    const column = (side: Expression): PrintedTerm => this.#column(side) ?? unprintable()
    const tests = (this.#names.avoidsUsing ? this.#names.pairsOf(source) : []).map(
      ({ sides: [left, right] }) => build.infix('=', column(left), column(right)),
    )
    return tests.length === 0 ? null : build.logic('and', tests)
  }

  /** In the plain style, every join has its parentheses already. */
  #enclosed(join: TextLayout): TextLayout {
    return this.#printer.build.style.isPretty ? ['(', join, ')'] : join
  }
}

export function nameList(names: readonly string[]): string {
  return `(${names.map(quoteIdentifier).join(', ')})`
}
