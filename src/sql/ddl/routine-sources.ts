/**
 * RoutineSources (F1): the texts of a routine whose names are resolved when it is created. These are its defaults, and
 * a body that is not a string. They are stored with qualified names, and the routine depends on what they name.
 */

import { qualifiedRelation, relationInLiteral } from '../binder/relation-literals.ts'
import { SqlFailure } from '../errors/failure.ts'
import { extensionDependency } from '../expression-binder/extension-calls.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { lookUpType } from '../expression-binder/named-type.ts'
import { foldName } from '../names/name-match.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { ExpressionSyntax, Literal, Name, SelectItem, WriteSyntax } from '../parser/query-syntax.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import type { ParsedStatement } from '../parser/syntax.ts'
import { type SyntaxNode, tablesInFrom, typesNamedIn, walkSyntax } from '../parser/walk.ts'
import { printText } from '../printer/expression.ts'
import { isTable, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { typeDependency } from '../schema/needed-objects.ts'
import type { Dependency, SchemaObject } from '../schema/objects.ts'
import { lookUpRelation, type NameResolution } from '../schema/resolver.ts'
import { regVariant } from '../types/postgres/builtin-types.ts'
import { withoutModifiers } from '../types/postgres/cast-rules.ts'
import { readPostgresText } from '../types/postgres/text-form.ts'
import type { SessionClock } from '../types/postgres/text-settings.ts'
import { builtinNamed } from '../types/postgres/type-names.ts'
import { elementOf, isComposite, type SqlType } from '../types/sql-type.ts'
import { objectConstant } from './object-constants.ts'
import { type TypedLiteral, withFixedLiterals } from './source-text.ts'

type Definition = TableDefinition | SchemaObject
type TableUse = { readonly table: QualifiedName; readonly alias: string }

const WRITES = ['insert', 'update', 'delete']

export class RoutineSources {
  readonly #resolution: NameResolution
  readonly #dependencies = new Map<string, Dependency>()
  /** The qualified names for the current text, by token number. */
  readonly #names = new Map<number, string>()
  readonly #literals = new Map<number, TypedLiteral>()
  readonly #clock: SessionClock

  constructor(resolution: NameResolution, clock: SessionClock) {
    this.#clock = clock
    this.#resolution = resolution
  }

  get dependencies(): readonly Dependency[] {
    return [...this.#dependencies.values()]
  }

  /** Records the tables and types of a statement. Binding it with the result records the rest. */
  observe({
    statement,
    literals,
  }: ParsedStatement): Pick<StatementInputs, 'onBound' | 'onFunctionSource' | 'onLiteral' | 'onRoutine'> {
    const { definitions } = this.#resolution
    const nodes = new Set<SyntaxNode>()
    walkSyntax(statement, null, (node) => nodes.add(node) && null)
    const read = new Set(tablesInFrom(statement, 'postgres'))
    const columns = columnNames(nodes)
    for (const node of nodes as Set<SyntaxNode & TableUse>)
      if (WRITES.includes(node.kind ?? '') || read.has(node.table)) this.#noteTable(node, columns)
    for (const type of typesNamedIn(statement)) {
      const found = builtinNamed(type) === null ? lookUpType(type, this.#resolution) : null
      if (found !== null) this.#note(type.at, found.member, type.name)
    }
    const types = new Map<ExpressionSyntax, SqlType>()
    return {
      onRoutine: ({ at }, { definition }) => {
        if (definitions.objectByOid(definition.oid) === null)
          throw new SqlFailure('NOT_SUPPORTED', ['a temporary function in a stored definition', ''])
        this.#note(at, definition)
      },
      onFunctionSource: (type, label) => {
        if (!isComposite(type)) return
        this.#depend(type.named.owner)
        const table = definitions.tableByOid(type.named.owner)
        if (table !== null) this.#noteColumns(table, label, columns)
      },
      onLiteral: ({ index, at = -1 }, type) => {
        const literal = literals[index]
        if (literal?.kind !== 'text') return
        this.#literals.set(at, {
          literal: literal.text,
          type,
          isInstant: elementOf(type).kind === 'datetime',
        })
        // The binder leaves the conversion to the first call, but an invalid literal must fail now.
        if (regVariant(type) === null)
          readPostgresText(literal.text, withoutModifiers(type), 'UTC', {
            ...this.#resolution.environment,
            clock: this.#clock,
          })
        this.#depend(typeDependency(type))
        if (type.kind !== 'oid') return
        if (type.variant === 'regclass') this.#noteLiteral(at, literal)
        const constant = this.#names.has(at)
          ? null
          : objectConstant(this.#resolution, type.variant, literal.text)
        if (constant === null) return
        this.#names.set(at, printText(constant.text))
        for (const oid of constant.oids) this.#depend(oid)
      },
      onBound: (syntax, expression) => {
        types.set(syntax, expression.type)
        this.#depend(extensionDependency(expression))
        if (syntax.kind === 'field') this.noteField(types.get(syntax.operand), syntax.name)
        // The name in nextval('s') becomes a constant without passing onLiteral.
        let [name] = syntax.kind === 'call' && /^(next|curr|set)val$/.test(syntax.name) ? syntax.args : []
        while (name?.kind === 'cast') name = name.operand
        if (name?.kind === 'literal') this.#noteLiteral(name.at, literals[name.index])
      },
    }
  }

  /** Records that the text reads this field from a value of the type. */
  noteField(type: SqlType | undefined, field: string | null): void {
    if (type === undefined || field === null || !isComposite(type)) return
    const { owner } = type.named
    const table = this.#resolution.definitions.tableByOid(owner)
    this.#depend(owner, table === null ? 0 : liveColumns(table).find(({ name }) => name === field)?.id)
  }

  /** The text of the statements that were observed since the last call, in a form that depends on no session. */
  qualify(text: string): string {
    const fixed = withFixedLiterals(text, this.#literals, {
      ...this.#resolution.environment,
      clock: this.#clock,
    })
    const qualified = replaceTokens(fixed, (at) => this.#names.get(at), true)
    this.#names.clear()
    this.#literals.clear()
    return qualified
  }

  #noteTable({ table, alias }: TableUse, columns: ReadonlySet<string>): void {
    const relation = lookUpRelation(this.#resolution, table)
    if (relation === null || relation.kind === 'system') return
    this.#note(table.at, relation)
    if (isTable(relation)) this.#noteColumns(relation, alias || table.name, columns)
  }

  #noteColumns(table: TableDefinition, label: string, columns: ReadonlySet<string>): void {
    const isUsed = (name: string): boolean => columns.has(`.${name}`) || columns.has(`${label}.${name}`)
    for (const { id, name } of liveColumns(table))
      if (isUsed('*') || isUsed(name) || isUsed(foldName(name))) this.#depend(table.oid, id)
  }

  #noteLiteral(at: number, literal: Literal | undefined): void {
    const relation = literal?.kind === 'text' ? relationInLiteral(this.#resolution, literal.text) : null
    if (relation === null || relation.kind === 'system') return
    this.#names.set(at, printText(qualifiedRelation(this.#resolution.definitions, relation)))
    this.#depend(relation.oid)
  }

  #note(at: number, { oid, namespace, name: own }: Definition, name = own): void {
    this.#names.set(at, qualifiedRelation(this.#resolution.definitions, { namespace, name }))
    this.#depend(oid)
  }

  #depend(oid = 0, column = 0): void {
    if (oid !== 0) this.#dependencies.set(`${oid} ${column}`, { oid, column })
  }
}

/** Each is `table.column`, where the table may be empty and the column may be a star. */
function columnNames(nodes: ReadonlySet<SyntaxNode>): ReadonlySet<string> {
  const names = new Set<string>()
  for (const node of nodes as Set<ExpressionSyntax | WriteSyntax | (Name & { kind?: undefined })>) {
    if (node.kind === 'column') names.add(`${node.table === 'excluded' ? '' : node.table}.${node.name}`)
    else if (node.kind === 'insert' && node.columns.length === 0)
      names.add(`${node.alias || node.table.name}.*`)
    else if (node.kind === undefined && 'text' in node) names.add(`.${node.text}`)
    // An item of a select list or of RETURNING. The star of count(*) uses no column.
    const { expression } = node as Partial<SelectItem>
    if (expression?.kind === 'star') names.add(`${expression.table}.*`)
  }
  return names
}
