/**
 * FromNames: the names of tables and columns in the printed text of a view. Its tables may have new or renamed
 * columns, so a source gets column aliases where USING would otherwise miss a column or find two.
 */

import { relationOf } from '../../binder/column-numbers.ts'
import type { NamedColumn, SourceNames } from '../../binder/source-names.ts'
import { inputOf, sourceColumns, type ViewInput } from '../../binder/view-inputs.ts'
import type { Expression } from '../../expression/expression.ts'
import { fullNameOf } from '../../expression-binder/qualifier.ts'
import { NAME_BYTES, truncateName } from '../../names/name-match.ts'
import type { ColumnQualifier, SourceSyntax, WriteSyntax } from '../../parser/query-syntax.ts'
import type { Definitions } from '../../schema/definition.ts'
import type { ViewSource } from '../../schema/objects.ts'
import { type BoundText, unprintable } from './bound-text.ts'
import type { TermPrinter } from './calls.ts'

type Join = Extract<SourceSyntax, { readonly kind: 'join' }>

export interface FromColumn {
  /** Null if the view does not know the column. */
  readonly expression: Expression | null
  readonly name: string
}

export interface AliasedColumn extends FromColumn {
  /** The name that it would have without a list of aliases. */
  readonly ownName: string
}

/** The column that USING makes of two. */
export interface MergedColumn extends FromColumn {
  /** Its value is the first of these that is not NULL. */
  readonly sides: readonly Expression[]
}

/** The two columns that USING compares. */
interface UsingPair {
  readonly name: string
  readonly sides: readonly [Expression, Expression]
}

/** What the joins around a source require of its columns. */
interface UsingNames {
  readonly required: ReadonlyMap<Expression | null, string>
  /** No other column may have one of these. */
  readonly reserved: readonly string[]
}

const NO_USING: UsingNames = { required: new Map(), reserved: [] }
/** Units of the cost meter for trying one name. */
const NAME_COST = 300

export class FromNames {
  /** If USING would mean something else to PostgreSQL in one join, all are printed with ON and merge nothing. */
  readonly avoidsUsing: boolean
  readonly #definitions: Definitions
  readonly #text: BoundText
  readonly #bound: ReadonlyMap<SourceSyntax, SourceNames>
  readonly #rowNames: ReadonlySet<string>
  /** The sources whose whole rows must keep the columns that the view knows. */
  readonly #fixedRows = new Set<SourceSyntax>()
  readonly #columns = new Map<SourceSyntax, readonly AliasedColumn[]>()
  readonly #using = new Map<Join, readonly string[]>()
  readonly #merged = new Map<Expression, MergedColumn>()
  /** A column has a name in its table, and one in each join with an alias around that. */
  readonly #owners = new Map<Expression | null, { readonly source: SourceSyntax; readonly name: string }[]>()
  /** The same by column number for written tables, for whose columns the binder makes new expressions. */
  readonly #written = new Map<number, { readonly source: SourceSyntax; readonly name: string }[]>()
  /** How many columns of the view's sources have each name. Those that USING merges count once. */
  readonly #counts = new Map<string, number>()
  readonly #labels = new Map<SourceSyntax, string>()
  /** Those of the queries that are being printed. A nested query must not repeat them. */
  readonly #labelsInUse = new Set<string>()
  /** What the expression that is being printed can refer to, the innermost first. */
  #visible: readonly SourceSyntax[] = []

  /**
   * `bound` is what the binder has found for each part of a FROM clause, with joins after their sides.
   * `grouped` are the numbers of the relations whose primary keys a GROUP BY relies on.
   */
  constructor(
    definitions: Definitions,
    { source: text, build }: TermPrinter,
    bound: ReadonlyMap<SourceSyntax, SourceNames>,
    grouped: ReadonlySet<number>,
  ) {
    this.#definitions = definitions
    this.#text = text
    this.#bound = bound
    this.#rowNames = text.rowNames()
    this.avoidsUsing = [...bound.keys()].some(
      (source) =>
        source.kind === 'join' &&
        this.pairsOf(source).some(
          ({ sides }) => build.hidesEquality(sides) || showsOtherScale(source, sides),
        ),
    )
    const fixed = [...bound.keys()].filter(
      (source) => this.#rowNames.has(writtenName(source)) && !this.#storedOf(source)?.hasCurrentRow,
    )
    const isGrouped = ({ expression }: NamedColumn): boolean =>
      expression.kind === 'column' && grouped.has(relationOf(expression.column))
    // The subquery that restores the columns of a table would hide its primary key.
    for (const source of fixed.flatMap((each) => labeledIn(each, true)))
      if (source.kind !== 'table' || !this.starOf(source).some(isGrouped)) this.#fixedRows.add(source)
    for (const source of [...bound.keys()].reverse())
      if (!this.#columns.has(source) && !this.#using.has(source as Join)) this.#name(source, NO_USING)
  }

  /** Null unless it is a table or a view. */
  inputOf(source: SourceSyntax): ViewInput | null {
    const stored = this.#storedOf(source)
    return stored === undefined ? null : inputOf(this.#definitions, stored)
  }

  /** What `*` stood for when the view was created. */
  starOf(source: SourceSyntax): readonly NamedColumn[] {
    return this.#namesOf(source)
      .columns()
      .filter(({ isSystem }) => !isSystem)
  }

  columnsOf(source: SourceSyntax): readonly AliasedColumn[] {
    return this.#columns.get(source) ?? []
  }

  usingOf(join: Join): readonly string[] {
    return this.#using.get(join) ?? []
  }

  pairsOf({ left, right, using, isNatural }: Join): readonly UsingPair[] {
    const find = (side: SourceSyntax, name: string): NamedColumn | undefined =>
      this.#namesOf(side).find(name, 'postgres')[0]
    const column = (side: SourceSyntax, name: string): Expression =>
      (find(side, name) ?? unprintable()).expression
    const written = isNatural
      ? this.starOf(left).flatMap(({ shown: { name } }) =>
          find(right, name)?.isSystem === false ? [name] : [],
        )
      : using.map(({ text }) => text)
    return written.map((name) => ({ name, sides: [column(left, name), column(right, name)] }))
  }

  /** Whether the printed source has both columns of a pair that USING would merge. */
  hasExtraColumns(source: SourceSyntax): boolean {
    return this.avoidsUsing && source.kind === 'join'
  }

  /** The binder reports each row of a written table as a source. */
  rowsOf({ table }: WriteSyntax): readonly SourceSyntax[] {
    return [...this.#bound.keys()].filter((source) => source.kind === 'table' && source.table === table)
  }

  get labelsInUse(): ReadonlySet<string> {
    return this.#labelsInUse
  }

  setLabel(source: SourceSyntax, label: string): void {
    this.#labels.set(source, label)
  }

  labelOf(source: SourceSyntax): string {
    return this.#labels.get(source) ?? unprintable()
  }

  /** If the view reads whole rows of a table as they once were: the select list that restores them. */
  formerRowOf(source: SourceSyntax): readonly Omit<AliasedColumn, 'expression'>[] | null {
    const [stored, input] = [this.#storedOf(source), this.inputOf(source)]
    if (!stored || !input || !this.#fixedRows.has(source)) return null
    const now = new Map(sourceColumns(input).map(({ id, name }) => [id, name]))
    const kept = stored.columns.filter(({ id }) => now.has(id))
    const list = kept.map(({ id, name }) => ({ name, ownName: now.get(id) as string }))
    return list.length === now.size && list.every(({ name, ownName }) => name === ownName) ? null : list
  }

  /** Gives the sources of a FROM clause labels for as long as `print` runs. */
  labeling<Result>(from: readonly (SourceSyntax | null)[], print: () => Result): Result {
    const labels = from
      .flatMap((each) => (each === null ? [] : labeledIn(each, true)))
      .map((source) => {
        const wanted = source.alias || this.inputOf(source)?.name || writtenName(source) || 'unnamed_subquery'
        this.#labels.set(source, this.#unused(wanted, this.#labelsInUse))
        return this.labelOf(source)
      })
    const result = print()
    for (const label of labels) this.#labelsInUse.delete(label)
    return result
  }

  /** Makes sources visible for as long as `print` runs. */
  seeing<Result>(sources: readonly SourceSyntax[], print: () => Result): Result {
    const outer = this.#visible
    this.#visible = [...sources.flatMap((source) => labeledIn(source, false)), ...outer]
    const result = print()
    this.#visible = outer
    return result
  }

  sourceNamed({ namespace, table }: ColumnQualifier): SourceSyntax | undefined {
    const named = (name: string): SourceSyntax | undefined =>
      this.#visible.find((source) => this.#namesOf(source).tables.has(name))
    return (namespace === undefined ? undefined : named(fullNameOf(namespace, table))) ?? named(table)
  }

  /** The visible source that has a column, and the column's name there. */
  ownerOf(column: Expression): { readonly source: SourceSyntax; readonly name: string } | undefined {
    const owners =
      this.#owners.get(column) ?? (column.kind === 'column' ? this.#written.get(column.column) : [])
    const owner = owners?.find(({ source }) => this.#visible.includes(source))
    if (owner === undefined || !this.#fixedRows.has(owner.source)) return owner
    // Names repeat only in a whole row, and then only a star can select them.
    return this.columnsOf(owner.source).filter(({ name }) => name === owner.name).length > 1
      ? unprintable()
      : owner
  }

  mergedAs(column: Expression): MergedColumn | undefined {
    return this.#merged.get(column)
  }

  isAmbiguous(name: string): boolean {
    return this.avoidsUsing || this.#counts.get(name) !== 1
  }

  #namesOf(source: SourceSyntax): SourceNames {
    return this.#bound.get(source) ?? unprintable()
  }

  #storedOf(source: SourceSyntax): ViewSource | undefined {
    return source.kind === 'table' ? source.stored?.() : undefined
  }

  /** Returns the columns that the printed source has. */
  #name(source: SourceSyntax, around: UsingNames): readonly FromColumn[] {
    if (source.kind === 'join' && source.alias === '') return this.#join(source, around)
    const own = source.kind === 'join' ? this.#join(source, NO_USING) : this.#ownColumns(source)
    // Aliases would rename the fields of a subquery that stands for a table, unless a join has the row.
    const isFormer = this.formerRowOf(source) !== null && this.#rowNames.has(writtenName(source))
    const mayRepeat =
      this.#fixedRows.has(source) && this.inputOf(source) === null && !this.hasExtraColumns(source)
    const written = new Map<Expression | null, string | undefined>(
      this.starOf(source).map(({ expression }, at) => [
        expression,
        isFormer ? undefined : source.columns[at]?.text,
      ]),
    )
    const taken = new Set(around.reserved)
    const columns = own.map((column) => ({ ...column, ownName: column.name }))
    // The columns that the view knows choose first.
    for (const column of columns.toSorted((a, b) => Number(!a.expression) - Number(!b.expression))) {
      const { expression } = column
      const name =
        around.required.get(expression) ?? this.#choose(written.get(expression) ?? column.name, taken)
      column.name = name
      if (expression?.kind === 'column' && 'returning' in source)
        this.#written.set(expression.column, [{ source, name }])
      if (mayRepeat) taken.delete(name)
      if (expression !== null)
        this.#owners.set(expression, [...(this.#owners.get(expression) ?? []), { source, name }])
    }
    this.#columns.set(source, columns)
    return columns
  }

  #ownColumns(source: SourceSyntax): readonly FromColumn[] {
    const known = this.starOf(source)
    const [stored, input] = [this.#storedOf(source), this.inputOf(source)]
    if (!stored || !input) {
      const visible = new Set(known.map(({ expression }) => expression))
      return (this.#namesOf(source).returned ?? known).map(({ expression, shown: { name } }) => ({
        expression: visible.has(expression) ? expression : null,
        name,
      }))
    }
    const byId = new Map(stored.columns.map(({ id }, at) => [id, known[at]?.expression]))
    const columns = sourceColumns(input).map(({ id, name }) => ({ expression: byId.get(id) ?? null, name }))
    const byName = new Map(columns.map(({ name, expression }) => [name, expression]))
    return (
      this.formerRowOf(source)?.map(({ name, ownName }) => ({
        expression: byName.get(ownName) ?? null,
        name,
      })) ?? columns
    )
  }

  #join(source: Join, around: UsingNames): readonly FromColumn[] {
    const { left, right, join } = source
    const [required, taken] = [new Map(around.required), new Set(around.reserved)]
    const all = this.starOf(source)
    const merged = this.pairsOf(source).flatMap(({ name: written, sides: pair }, at): MergedColumn[] => {
      const { expression } = all[at] ?? unprintable()
      const name = this.avoidsUsing ? written : (required.get(expression) ?? this.#choose(written, taken))
      const sides = join === 'full' ? pair : join === 'right' ? pair.slice(1) : pair.slice(0, 1)
      const column = { expression, name, sides }
      if (!pair.includes(expression)) this.#merged.set(expression, column)
      if (this.avoidsUsing) return []
      for (const side of pair) required.set(side, name)
      return [column]
    })
    const names = new Set(merged.map(({ name }) => name))
    this.#using.set(source, [...names])
    const both = [left, right].flatMap((side) => this.#name(side, { required, reserved: [...taken] }))
    this.#text.inputs.meter.charge(NAME_COST * both.length)
    return [...merged, ...both.filter(({ name }) => !names.has(name))]
  }

  #choose(wanted: string, taken: Set<string>): string {
    const name = this.#unused(wanted, taken)
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1)
    return name
  }

  /** Numbers the name if it is taken, and takes it. */
  #unused(wanted: string, taken: Set<string>): string {
    let name = wanted
    for (let number = 1; taken.has(name); number++) {
      this.#text.inputs.meter.charge(NAME_COST)
      name = `${truncateName(wanted, NAME_BYTES - `_${number}`.length)}_${number}`
    }
    taken.add(name)
    return name
  }
}

/** PostgreSQL shows the side that needs no cast, such as 1.0, where the left side has the integer 1. */
function showsOtherScale({ join }: Join, [left, right]: UsingPair['sides']): boolean {
  return join === 'inner' && right.type.kind === 'numeric' && left.type.kind !== 'numeric'
}

/** The sources that have a label. The alias of a join hides those within it. */
function labeledIn(source: SourceSyntax, withHidden: boolean): SourceSyntax[] {
  if (source.kind !== 'join' || (source.alias !== '' && !withHidden)) return [source]
  const inner = [source.left, source.right].flatMap((side) => labeledIn(side, withHidden))
  return source.alias === '' ? inner : [...inner, source]
}

function writtenName(source: SourceSyntax): string {
  return (
    source.alias ||
    (source.kind === 'table' ? source.table.name : source.kind === 'function' ? source.name : '')
  )
}
