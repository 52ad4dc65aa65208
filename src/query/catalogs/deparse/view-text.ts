/** The text of a view, as pg_get_viewdef() prints it: with `*` expanded, and each column qualified. */

import { bindStatement } from '../../../sql/binder/bind-query.ts'
import { indexOf } from '../../../sql/binder/column-numbers.ts'
import { outputName } from '../../../sql/binder/select-list.ts'
import type { NamedColumn, SourceNames } from '../../../sql/binder/source-names.ts'
import { inputOf, sourceColumns, type ViewInput, viewText } from '../../../sql/binder/view-inputs.ts'
import { viewEnvironment } from '../../../sql/binder/views.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { Expression } from '../../../sql/expression/expression.ts'
import { isRowIndependent } from '../../../sql/expression-binder/call.ts'
import { commonType } from '../../../sql/expression-binder/coerce.ts'
import { inputsOf, type StatementInputs } from '../../../sql/expression-binder/inputs.ts'
import { quoteIdentifier } from '../../../sql/functions/postgres/strings.ts'
import { parseViewQuery } from '../../../sql/parser/parse.ts'
import type {
  ExpressionSyntax,
  GroupingElement,
  QueryBody,
  QuerySyntax,
  SelectSyntax,
  SourceSyntax,
} from '../../../sql/parser/query-syntax.ts'
import type { Definitions } from '../../../sql/schema/definition.ts'
import type { ViewDefinition } from '../../../sql/schema/objects.ts'
import { BOOLEAN, type SqlType, TEXT } from '../../../sql/types/sql-type.ts'
import type { CatalogObjects } from '../objects.ts'
import { BoundText, unprintable } from './bound-text.ts'
import { argumentsOf, direction, keyText, windowText } from './calls.ts'
import { ExpressionPrinter, type PrintedQuery } from './expression-printer.ts'
import { clause, HALF_STEP, lineBreak, render, STEP, separated, type TextLayout } from './layout.ts'
import type { PrintedTerm } from './term.ts'
import { list, type PrintStyle } from './term-builder.ts'

type Of<Kind extends SourceSyntax['kind']> = Extract<SourceSyntax, { readonly kind: Kind }>
type Leaf = Exclude<SourceSyntax, Of<'join'>>

export interface ViewStyle extends PrintStyle {
  input(input: ViewInput): string
}

export function printView(view: ViewDefinition, objects: CatalogObjects, style: ViewStyle): string {
  let text: string | null = null
  try {
    // The text of `classic` is read as `postgres` too, which adds the quotes that its names need there.
    text = render(new ViewPrinter({ ...view, queryDialect: 'postgres' }, objects, style).text())
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
  }
  return `${text ?? ` ${viewText(objects.reader.definitions, view)}`};`
}

function bindQueryOf(
  { namespace, sources }: ViewDefinition,
  query: QuerySyntax,
  definitions: Definitions,
  inputs: StatementInputs,
  listeners: Pick<Parameters<typeof bindStatement>[1], 'onSource'>,
): void {
  const context = { definitions, namespace, inputs, rowsOf: () => 0, isInView: true, ...listeners }
  bindStatement(query, context, (name) => sources.find(({ at }) => at === name.at) ?? unprintable())
}

/** What the user of a query expects of its columns. */
interface Output {
  /** They replace the query's own. */
  readonly names?: readonly string[] | undefined
  /** Those that literals get. */
  readonly types?: readonly SqlType[] | undefined
  /** Whether anything refers to the columns by name. */
  readonly isNamed: boolean
}

interface Item {
  readonly term: PrintedTerm
  readonly name: string
  /** The name that needs no AS. */
  readonly ownName: string | null
}

const UNNAMED = '?column?'

class ViewPrinter {
  readonly #view: ViewDefinition
  readonly #definitions: Definitions
  readonly #style: ViewStyle
  readonly #query: QuerySyntax
  readonly #source: BoundText
  readonly #printer: ExpressionPrinter
  /** What the binder found for each part of a FROM clause. */
  readonly #names = new Map<SourceSyntax, SourceNames>()
  /** The name of each table or alias in the text that is printed. */
  readonly #labels = new Map<SourceSyntax, string>()
  /** Those of the queries that are being printed. A nested query must not repeat them. */
  readonly #labelsInUse = new Set<string>()
  /** By column number. */
  readonly #columns = new Map<number, { readonly label: string; readonly name: string }>()
  /** The FROM clause of the innermost SELECT. */
  #from: readonly Leaf[] = []

  constructor(
    view: ViewDefinition,
    { reader: { definitions, environment }, meter }: CatalogObjects,
    style: ViewStyle,
  ) {
    const { query, literals } = parseViewQuery(view.text, 'postgres')
    this.#view = view
    this.#definitions = definitions
    this.#style = style
    this.#query = query
    this.#source = new BoundText(
      view.text,
      inputsOf(literals, [], meter, viewEnvironment(view, environment), definitions),
    )
    this.#printer = new ExpressionPrinter(this.#source, style, {
      column: (syntax) => this.#column(syntax),
      subquery: (inner) => this.#queryText(inner, { isNamed: false }),
    })
  }

  text(): TextLayout {
    const { columns } = this.#view
    bindQueryOf(this.#view, this.#query, this.#definitions, this.#source.inputs, {
      onSource: (syntax, names) => this.#names.set(syntax, names),
    })
    return this.#queryText(this.#query, { names: columns.map(({ name }) => name), isNamed: true }).text
  }

  #queryText(query: QuerySyntax, output: Output): PrintedQuery {
    const { body, order, limit, offset } = query
    const leaves = body.kind === 'select' && body.from !== null ? leavesOf(body.from) : []
    const outer = this.#from
    const labels = leaves.map((leaf) => this.#declare(leaf))
    const tables = this.#with(query)
    this.#from = leaves
    const items = body.kind === 'select' ? this.#items(body, output) : null
    const { text, types } =
      body.kind === 'select' ? this.#select(body, items ?? [], output) : this.#body(body, output)
    const keys = order.map((key) => [
      items === null ? this.#position(key.expression, body) : this.#key(key.expression, items),
      direction(key),
    ])
    const count = (syntax: ExpressionSyntax): TextLayout => {
      const term = this.#printer.term(syntax)
      return term.literal === null ? 'ALL' : this.#printer.build.typed(term, { kind: 'bigint' }).text
    }
    const end = [
      keys.length === 0 ? '' : clause([' ORDER BY ', separated(keys)], 1),
      offset === null ? '' : clause([' OFFSET ', count(offset)], 0),
      limit === null
        ? ''
        : clause(
            query.withTies ? [' FETCH FIRST (', count(limit), ') ROWS WITH TIES'] : [' LIMIT ', count(limit)],
            0,
          ),
    ]
    for (const label of labels) this.#labelsInUse.delete(label)
    this.#from = outer
    return { text: { scope: [tables, text, end] }, types }
  }

  #with({ with: tables, isRecursive }: QuerySyntax): TextLayout {
    if (tables.length === 0) return ''
    const texts = tables.map(({ name, columns, query, isMaterialized }) => [
      quoteIdentifier(name.text),
      columns.length === 0 ? '' : nameList(columns.map(({ text }) => text)),
      ` AS ${isMaterialized === null ? '' : isMaterialized ? 'MATERIALIZED ' : 'NOT MATERIALIZED '}(`,
      [
        lineBreak(),
        this.#queryText(query.kind === 'query' ? query : unprintable(), { isNamed: true }).text,
        lineBreak(),
        ')',
      ],
    ])
    return [{ indent: STEP }, isRecursive ? ' WITH RECURSIVE ' : ' WITH ', separated(texts), lineBreak(-STEP)]
  }

  #body(body: QueryBody, output: Output): PrintedQuery {
    if (body.kind === 'select') return this.#queryText(queryOf(body), output)
    if (body.kind === 'values') {
      const rows = body.rows.map((row) => this.#printer.terms(row))
      const types = this.#commonTypes(rows.map((row) => row.map(({ type }) => type)))
      const texts = rows.map((row) => [
        '(',
        separated(
          row.map((term, at) => this.#printer.build.typed(term, types[at]).text),
          ',',
        ),
        ')',
      ])
      return { text: [{ indent: STEP }, ' VALUES ', separated(texts)], types }
    }
    const types = output.types ?? this.#commonTypes(this.#operandTypes(body))
    const { left, right, operator, isAll } = body
    const first = this.#operand(left, { ...output, types })
    const second = this.#operand(right, { ...output, types, isNamed: false })
    const isNested = left.kind === 'set' && (left.operator !== operator || left.isAll !== isAll)
    const text = [
      isNested ? ['(', lineBreak(STEP), first, lineBreak(-STEP), ') '] : [first, lineBreak()],
      `${operator.toUpperCase()}${isAll ? ' ALL' : ''} `,
      right.kind === 'set' ? ['(', lineBreak(STEP), second, lineBreak(-STEP), ')'] : [lineBreak(), second],
    ]
    return { text, types }
  }

  #operand(body: QueryBody, output: Output): TextLayout {
    const inner = enclosedQuery(body)
    return inner === null
      ? { scope: this.#body(body, output).text }
      : ['(', this.#queryText(inner, output).text, ')']
  }

  /** The types of the columns of each operand, in which a literal has none yet. */
  #operandTypes(body: QueryBody): (readonly SqlType[])[] {
    if (body.kind === 'set') return [...this.#operandTypes(body.left), ...this.#operandTypes(body.right)]
    const typeOf = (syntax: ExpressionSyntax): SqlType => this.#printer.typeOf(syntax)
    if (body.kind === 'values') return body.rows.map((row) => row.map(typeOf))
    const leaves = body.from === null ? [] : leavesOf(body.from)
    const types = body.items.flatMap(({ expression }) =>
      expression.kind === 'star'
        ? this.#expanded(expression.table, body, leaves).map(({ shown }) => shown.type)
        : [typeOf(expression)],
    )
    return [types]
  }

  #commonTypes(rows: readonly (readonly SqlType[])[]): SqlType[] {
    const { inputs } = this.#source
    return (rows[0] ?? []).map(
      (_type, at) =>
        commonType(
          rows.map((row) => row[at] ?? TEXT),
          inputs,
        ) ?? TEXT,
    )
  }

  /** A sort key of a set operation. */
  #position(syntax: ExpressionSyntax, body: QueryBody): string {
    if (syntax.kind === 'ordinal') return `${syntax.number}`
    if (body.kind === 'set') return this.#position(syntax, body.left)
    const names = body.kind === 'select' ? body.items.map((item) => outputName(item, 'postgres')) : []
    const at = syntax.kind === 'column' && !names.includes('') ? names.indexOf(syntax.name) : -1
    return at < 0 ? unprintable() : `${at + 1}`
  }

  #items(select: SelectSyntax, { types }: Output): Item[] {
    const items = select.items.flatMap((item): Item[] => {
      const { expression: syntax } = item
      if (syntax.kind !== 'star') {
        const ownName =
          syntax.kind === 'column' ? this.#columnOf(this.#source.bound(syntax), syntax.name).name : null
        return [{ term: this.#printer.term(syntax), name: outputName(item, 'postgres'), ownName }]
      }
      return this.#expanded(syntax.table, select, this.#from).map(({ expression, shown: { name, type } }) => {
        const column = this.#columnOf(expression, name)
        return { term: { kind: 'column', type, text: qualified(column) }, name, ownName: column.name }
      })
    })
    return items.map((item, at) => ({ ...item, term: this.#printer.build.typed(item.term, types?.[at]) }))
  }

  #expanded(table: string, { from }: SelectSyntax, leaves: readonly Leaf[]): readonly NamedColumn[] {
    const source = table === '' ? from : leaves.find((leaf) => writtenName(leaf) === table)
    return this.#columnsOf(source ?? unprintable())
  }

  #columnsOf(source: SourceSyntax): readonly NamedColumn[] {
    return (this.#names.get(source) ?? unprintable()).columns().filter(({ isSystem }) => !isSystem)
  }

  #select(select: SelectSyntax, items: readonly Item[], { names, isNamed }: Output): PrintedQuery {
    const { distinct, from, where, having, windows } = select
    const keys = (all: readonly ExpressionSyntax[]): TextLayout =>
      separated(all.map((key) => this.#key(key, items)))
    const condition = (word: string, syntax: ExpressionSyntax | null, extra: number): TextLayout =>
      syntax === null ? '' : clause([` ${word} `, this.#printer.typed(syntax, BOOLEAN).text], extra)
    const columns = items.map(({ term, name: given, ownName }, at) => {
      const name = names?.[at] ?? given
      const isImplied = name === (ownName ?? (isNamed ? null : UNNAMED))
      return [term.text, isImplied ? '' : ` AS ${quoteIdentifier(name)}`]
    })
    const named = windows.map(({ name, window }) => [
      quoteIdentifier(name),
      ' AS ',
      windowText(this.#printer, window),
    ])
    const text = [
      [{ indent: STEP }, ' SELECT'],
      distinct === 'all'
        ? ''
        : distinct === 'distinct'
          ? ' DISTINCT'
          : [' DISTINCT ON (', keys(distinct), ')'],
      [' ', separated(columns, [',', clause('', HALF_STEP)])],
      from === null ? '' : clause([' FROM ', this.#sourceText(from)], 2),
      condition('WHERE', where, 1),
      this.#groupBy(select, items),
      condition('HAVING', having, 0),
      named.length === 0 ? '' : clause([' WINDOW ', separated(named)], 1),
    ]
    return { text, types: items.map(({ term }) => term.type) }
  }

  #groupBy({ group, groupingSets }: SelectSyntax, items: readonly Item[]): TextLayout {
    const keys = group.map((key) => this.#key(key, items))
    const some = (indexes: readonly number[], isEnclosed = false): TextLayout => {
      const text = separated(indexes.map((at) => keys[at] as TextLayout))
      return isEnclosed || indexes.length !== 1 ? ['(', text, ')'] : text
    }
    const element = (each: GroupingElement, isNested: boolean): TextLayout => {
      if (each.kind === 'keys') return some(each.keys, isNested)
      if (each.kind === 'sets')
        return ['GROUPING SETS (', separated(each.elements.map((inner) => element(inner, true))), ')']
      return [each.kind.toUpperCase(), '(', separated(each.items.map((item) => some(item))), ')']
    }
    const all = groupingSets?.elements.map((each) => element(each, false)) ?? keys
    return all.length === 0
      ? ''
      : clause([' GROUP BY ', groupingSets?.isDistinct ? 'DISTINCT ' : '', separated(all)], 1)
  }

  /** A key that the binder has not seen as an expression refers to an item of the select list. */
  #key(syntax: ExpressionSyntax, items: readonly Item[]): TextLayout {
    const isItem = syntax.kind === 'column' && this.#source.find(syntax) === undefined
    const item =
      syntax.kind === 'ordinal'
        ? items[syntax.number - 1]
        : items.find(({ name }) => isItem && name === syntax.name)
    return keyText(this.#printer, item?.term ?? this.#printer.term(syntax))
  }

  /** Chooses the name of a source, and notes how its columns are printed. */
  #declare(leaf: Leaf): string {
    const input = this.#inputOf(leaf)
    const wanted = leaf.alias || input?.name || writtenName(leaf)
    let label = wanted
    for (let number = 1; label !== '' && this.#labelsInUse.has(label); number++) label = `${wanted}_${number}`
    this.#labelsInUse.add(label)
    this.#labels.set(leaf, label)
    const current = new Map((input === null ? [] : sourceColumns(input)).map(({ id, name }) => [id, name]))
    for (const [at, { expression, shown }] of this.#columnsOf(leaf).entries()) {
      if (expression.kind !== 'column') continue
      const id = input?.kind === 'view' ? at + 1 : indexOf(expression.column)
      this.#columns.set(expression.column, {
        label,
        name: leaf.columns[at]?.text ?? current.get(id) ?? shown.name,
      })
    }
    return label
  }

  /** Null unless it is a table or a view. */
  #inputOf(leaf: Leaf): ViewInput | null {
    const source = this.#view.sources.find(({ at }) => leaf.kind === 'table' && at === leaf.table.at)
    return source === undefined ? null : inputOf(this.#definitions, source)
  }

  /** The merged column of a FULL JOIN belongs to neither side. */
  #columnOf(bound: Expression, name: string): { readonly label: string; readonly name: string } {
    return (bound.kind === 'column' && this.#columns.get(bound.column)) || { label: '', name }
  }

  #column(syntax: Extract<ExpressionSyntax, { readonly kind: 'column' | 'star' }>): string {
    const bound = this.#source.find(syntax)
    const isRow =
      syntax.kind === 'star' || (bound?.kind !== 'column' && (bound?.type.kind ?? 'record') === 'record')
    if (!isRow) return qualified(this.#columnOf(bound as Expression, syntax.name))
    const name = syntax.kind === 'star' ? syntax.table : syntax.name
    if (name === '') return '*'
    const source = this.#from.find((leaf) => writtenName(leaf) === name) ?? unprintable()
    return `${quoteIdentifier(this.#labels.get(source) ?? name)}.*`
  }

  #sourceText(source: SourceSyntax): TextLayout {
    if (source.kind === 'join') return this.#join(source)
    const label = this.#labels.get(source) ?? ''
    const alias = label === '' ? '' : ` ${quoteIdentifier(label)}`
    const names = this.#columnsOf(source).map(
      ({ expression, shown }) => this.#columnOf(expression, shown.name).name,
    )
    const renamed = source.columns.length === 0 ? '' : nameList(names)
    if (source.kind === 'query') {
      const { text } = this.#queryText(source.query, { isNamed: true })
      return [source.isLateral ? 'LATERAL (' : '(', text, ')', alias, renamed]
    }
    if (source.kind === 'function')
      return [this.#function(source), alias, this.#columnDefinitions(source, names)]
    const input = this.#inputOf(source)
    const name = input === null ? quoteIdentifier(source.table.name) : this.#style.input(input)
    return [name, source.alias === '' && label === (input ?? source.table).name ? '' : alias, renamed]
  }

  #function(source: Of<'function'>): TextLayout {
    const { name, args, hasOrdinality } = source
    const isLateral =
      this.#source.word(source.at - 1) === 'lateral' ||
      args.some((arg) => !isRowIndependent(this.#source.bound(arg)))
    const called = name === 'unnest' && args.length > 1 ? 'UNNEST' : quoteIdentifier(name)
    const text = [called, '(', list(argumentsOf(this.#printer, source)), ')']
    return [isLateral ? 'LATERAL ' : '', text, hasOrdinality ? ' WITH ORDINALITY' : '']
  }

  #columnDefinitions(source: Of<'function'>, names: readonly string[]): TextLayout {
    if (source.types.length === 0) return nameList(names)
    const columns = this.#columnsOf(source).map(
      ({ shown }) => `${quoteIdentifier(shown.name)} ${this.#style.type(shown.type)}`,
    )
    return ['(', separated(columns), ')']
  }

  #join(source: Of<'join'>): TextLayout {
    const { join, left, right, on } = source
    const { build } = this.#printer
    if (source.alias !== '') return unprintable()
    const [first, second] = [this.#sourceText(left), this.#sourceText(right)]
    if (this.#source.word(source.at) === ',') return [first, ',', clause(second, HALF_STEP)]
    const using = this.#using(source)
    const isCross = on === null && using.length === 0
    const word = join === 'inner' || join === 'cross' ? (isCross ? ' CROSS' : '') : ` ${join.toUpperCase()}`
    return build.enclosed([
      first,
      clause(
        [`${word} JOIN `, this.#style.isPretty && right.kind === 'join' ? ['(', second, ')'] : second],
        HALF_STEP,
      ),
      on === null ? '' : [' ON ', build.enclosed(this.#printer.typed(on, BOOLEAN).text)],
      using.length > 0 ? [' USING ', nameList(using)] : isCross && word !== ' CROSS' ? ' ON TRUE' : '',
    ])
  }

  #using({ left, right, using, isNatural }: Of<'join'>): readonly string[] {
    const sides = [left, right].map((side) => this.#columnsOf(side))
    const [ours = [], theirs = []] = sides.map((columns) => columns.map(({ shown }) => shown.name))
    const names = isNatural ? ours.filter((name) => theirs.includes(name)) : using.map(({ text }) => text)
    const isRenamed = ({ expression, shown: { name } }: NamedColumn): boolean =>
      names.includes(name) && this.#columnOf(expression, name).name !== name
    return sides.flat().some(isRenamed) ? unprintable() : names
  }
}

function leavesOf(source: SourceSyntax): Leaf[] {
  return source.kind === 'join' ? [...leavesOf(source.left), ...leavesOf(source.right)] : [source]
}

function writtenName(leaf: Leaf): string {
  return leaf.alias || (leaf.kind === 'table' ? leaf.table.name : leaf.kind === 'function' ? leaf.name : '')
}

function queryOf(body: SelectSyntax): QuerySyntax {
  const rest = { order: [], limit: null, offset: null, withTies: false }
  return { kind: 'query', with: [], isRecursive: false, body, ...rest, at: body.at }
}

/** The parser wraps an operand of a set operation that has its own WITH, ORDER BY or LIMIT in SELECT * FROM (…). */
function enclosedQuery(body: QueryBody): QuerySyntax | null {
  return body.kind === 'select' && body.from?.kind === 'query' && body.from.at === body.at
    ? body.from.query
    : null
}

function qualified({ label, name }: { readonly label: string; readonly name: string }): string {
  return `${label === '' ? '' : `${quoteIdentifier(label)}.`}${quoteIdentifier(name)}`
}

function nameList(names: readonly string[]): string {
  return `(${names.map(quoteIdentifier).join(', ')})`
}
