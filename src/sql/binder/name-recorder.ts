/**
 * NameRecorder (P10, F1): watches the binder read the text of a new view, unquoted body or stored expression, and
 * records what each name means and what the text depends on. stored-syntax.ts gives the names those meanings again.
 */

import { isReadable, type TypedLiteral } from '../ddl/source-text.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CatalogLookup } from '../expression/catalog-lookup.ts'
import type { Expression } from '../expression/expression.ts'
import { extensionDependency } from '../expression-binder/extension-calls.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { lookUpType, visibleBuiltin } from '../expression-binder/named-type.ts'
import { CASTS } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { typesNamedIn, walkSyntax } from '../parser/walk.ts'
import { collationNamed } from '../schema/collations.ts'
import { SEQ_COLUMN, type TableDefinition } from '../schema/definition.ts'
import { typeDependency } from '../schema/needed-objects.ts'
import type { Dependency, FunctionRow, NameReference, StoredNames, ViewSource } from '../schema/objects.ts'
import { FIRST_OID } from '../schema/oids.ts'
import type { NameResolution } from '../schema/resolver.ts'
import { numberedFields } from '../schema/user-types.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { elementOf, hasPart, isComposite, type SqlType } from '../types/sql-type.ts'
import { PRIMARY_KEY } from '../write-format/write-plan.ts'
import { type ColumnExpression, indexOf, relationOf } from './column-numbers.ts'
import type { BindingObserver } from './statement.ts'
import { objectsInConstant, storedConstant } from './stored-constants.ts'
import { sourceColumns, type ViewInput } from './view-inputs.ts'

export class NameRecorder implements BindingObserver {
  readonly hasReferences: boolean
  /** The strings that are read as values of other types, by token number. */
  readonly literals = new Map<number, TypedLiteral>()
  hasRecords = false
  /** It converts a computed record to a composite type, and so could not follow a change of that type's fields. */
  hasRecordCast = false
  readonly #resolution: NameResolution
  readonly #sources = new Map<number, ViewSource>()
  readonly #references = new Map<string, NameReference>()
  readonly #functionRows: FunctionRow[] = []
  readonly #dependencies = new Map<string, Dependency>()
  readonly #bound = new Map<ExpressionSyntax, Expression>()
  /** By token number: the OIDs of called routines, and of the composite types that rows are cast to. */
  readonly #routines = new Map<number, number>()
  readonly #rowTypes = new Map<number, number>()
  readonly #inWholeRows = new Set<Expression>()
  /** For the current statement: the source of each table's relation, and the origin of each column of a function. */
  readonly #tables = new Map<number, ViewSource>()
  readonly #origins = new Map<number, Dependency>()

  constructor(resolution: NameResolution, hasReferences = true) {
    this.#resolution = resolution
    this.hasReferences = hasReferences
  }

  get names(): StoredNames {
    const sources = [...this.#sources.values()].sort((a, b) => a.at - b.at)
    if (!this.hasReferences) return { sources }
    return {
      sources: this.hasRecords ? sources.map((source) => ({ ...source, hasCurrentRow: true })) : sources,
      references: [...this.#references.values()],
      functionRows: this.#functionRows,
    }
  }

  get dependencies(): readonly Dependency[] {
    return [...this.#dependencies.values()]
  }

  /** `bind` must bind `root` with the inputs that it is given, and with the recorder as the observer of any query. */
  record<Result>(root: object, inputs: StatementInputs, bind: (inputs: StatementInputs) => Result): Result {
    this.#tables.clear()
    this.#origins.clear()
    this.#bound.clear()
    this.#inWholeRows.clear()
    const implied: ExpressionSyntax[] = []
    const result = bind({
      ...inputs,
      onBound: (syntax, expression) => {
        this.#bound.set(syntax, expression)
        this.#noteRecord(expression)
      },
      onRoutine: (call, { definition: { namespace, oid } }) => {
        const { at } = call
        if (namespace === 'pg_temp')
          throw new SqlFailure('NOT_SUPPORTED', ['a temporary function in a stored definition', ''], at)
        this.#routines.set(at, oid)
        // In q.f, the row has no syntax of its own.
        if (call.kind === 'call' && call.args[0]?.at === at) implied.push(call.args[0])
      },
      onLiteral: ({ index, at = -1 }, type) => {
        const literal = inputs.values[index]
        if (index < inputs.literals && typeof literal === 'string') this.literals.set(at, { literal, type })
      },
    })
    if (this.#resolution.environment.dialect === 'classic') return result
    walkSyntax(root, false, (node, isInFrom) => {
      this.#noteSyntax(node as ExpressionSyntax, isInFrom)
      return 'definitions' in node
    })
    for (const row of implied) this.#noteRow(row)
    this.#noteTypes(root)
    return result
  }

  /** Records what the strings of all statements name. */
  recordConstants(catalogs: CatalogLookup | undefined): void {
    const { definitions, environment } = this.#resolution
    for (const [at, { literal, type }] of this.literals) {
      const constant = storedConstant(literal, type, definitions, catalogs, environment)
      if (constant === null) continue
      this.reference({ kind: 'constant', at, oid: typeDependency(type), constant })
      for (const oid of objectsInConstant(constant, definitions)) this.depend(oid)
    }
  }

  /** Undefined for what the binder has not read as an expression of the last statement. */
  boundOf(syntax: ExpressionSyntax): Expression | undefined {
    return this.#bound.get(syntax)
  }

  find(kind: NameReference['kind'], at: number): NameReference | undefined {
    return this.#references.get(`${kind} ${at}`)
  }

  reference(reference: NameReference): void {
    this.#references.set(`${reference.kind} ${reference.at}`, reference)
    // A definition depends on the type of an extension under a fixed OID.
    if (this.#resolution.definitions.objectByOid(reference.oid)?.kind !== 'extension')
      this.depend(reference.oid)
  }

  depend(oid = 0, column = 0): void {
    if (oid !== 0) this.#dependencies.set(`${oid} ${column}`, { oid, column })
  }

  /** Records the selection of a field, or of all if `name` is null. Those of an anonymous record cannot change. */
  fields(at: number, type: SqlType | undefined, name: string | null): void {
    if (type === undefined || !isComposite(type)) return
    const { definitions } = this.#resolution
    const oid = type.named.owner
    const fields = numberedFields(definitions, oid).filter((field) => name === null || field.name === name)
    if (name !== null && fields.length === 0) return
    this.reference({ kind: 'fields', at, oid, fields })
    if (definitions.objectByOid(oid)?.kind !== 'view') for (const { id } of fields) this.depend(oid, id)
  }

  source({ at }: QualifiedName, input: ViewInput, relation: number): void {
    const oid = input.kind === 'system' ? 0 : (input.oid ?? 0)
    const { namespace, name } = input
    const source = { at, oid, namespace, name, columns: sourceColumns(input) }
    this.#sources.set(at, source)
    if (input.kind !== 'view') this.#tables.set(relation, source)
    this.depend(oid)
  }

  readonly onGroupedByKey = ({ oid = 0 }: TableDefinition, relation: number): void => {
    const at = this.#tables.get(relation)?.at
    if (at !== undefined) this.reference({ kind: 'constraint', at, oid, number: PRIMARY_KEY })
  }

  functionRow(row: FunctionRow): void {
    this.#functionRows.push(row)
  }

  functionColumn({ column }: ColumnExpression, origin: Dependency): void {
    this.#origins.set(column, origin)
  }

  wholeRow(fields: readonly { readonly expression: Expression }[]): void {
    for (const { expression } of fields) this.#inWholeRows.add(expression)
  }

  expression(expression: Expression): void {
    if (this.#inWholeRows.has(expression)) return
    this.#noteRecord(expression)
    this.depend(typeDependency(expression.type))
    this.depend(extensionDependency(expression) || this.#sequenceIn(expression))
    if (expression.kind !== 'column') return
    const { column } = expression
    const origin = this.#origins.get(column)
    if (origin !== undefined) this.depend(origin.oid, origin.column)
    else if (indexOf(column) < SEQ_COLUMN)
      this.depend(this.#tables.get(relationOf(column))?.oid, indexOf(column))
  }

  #noteRecord(expression: Expression): void {
    const { type } = expression
    this.hasRecords ||= hasPart(type, ({ kind }) => kind === 'record')
    this.hasRecordCast ||= isRecordCast(expression)
    if (expression.kind !== 'call' || expression.function !== CONTAINER.row || !isComposite(type)) return
    const { at = -1 } = expression
    if (!this.#rowTypes.has(at)) this.#rowTypes.set(at, type.named.owner)
  }

  #noteSyntax(syntax: ExpressionSyntax, isInFrom: boolean): void {
    const { kind, at } = syntax
    const routine = this.#routines.get(at)
    if (routine !== undefined && (kind === 'call' || kind === 'column' || kind === 'field'))
      this.reference({ kind: kind === 'call' ? 'routine' : 'attribute call', at, oid: routine })
    else if (kind === 'call') this.#noteBuiltInCall(syntax, isInFrom)
    // Where (x).* is bound by itself, it is not expanded.
    else if (kind === 'field' && (syntax.name !== null || !this.#bound.has(syntax)))
      this.fields(at, this.#bound.get(syntax.operand)?.type, syntax.name)
    else if (kind === 'row' || kind === 'column' || kind === 'star') this.#noteRow(syntax)
    else if (kind === 'cast' && syntax.isTry) this.#noteTryCast(syntax.operand)
    else if (kind === 'cast') this.#checkRowCast(syntax)
    else if (kind === 'collate') this.#noteCollation(syntax)
  }

  #noteCollation({ collation, at }: Extract<ExpressionSyntax, { readonly kind: 'collate' }>): void {
    const oid = collationNamed(this.#resolution, collation)?.oid
    if (oid === undefined) return
    this.#references.set(`collation ${at}`, { kind: 'collation', at, oid })
    if (oid >= FIRST_OID) this.depend(oid)
  }

  /** An invalid string is no error in TRY_CAST, and stays as it is. */
  #noteTryCast({ at }: ExpressionSyntax): void {
    const typed = this.literals.get(at)
    if (typed !== undefined && !isReadable(typed)) this.literals.delete(at)
  }

  /** Records which fields get the values of ROW(…), or of the whole row of a subquery. */
  #noteRow(syntax: ExpressionSyntax): void {
    const { kind, at } = syntax
    const oid = this.#rowTypes.get(at)
    if (oid !== undefined && (kind === 'row' || isAnonymous(this.#bound.get(syntax))))
      this.reference({ kind: 'row', at, oid, fields: numberedFields(this.#resolution.definitions, oid) })
  }

  /** Any other record could not follow the fields of the type, and PostgreSQL has no such cast. */
  #checkRowCast(cast: Extract<ExpressionSyntax, { readonly kind: 'cast' }>): void {
    const bound = this.#bound.get(cast)
    if (bound !== undefined && isRecordCast(bound))
      throw new SqlFailure('CANNOT_CAST', ['record', postgresTypeText(bound.type)], cast.at)
  }

  /** The binder resolves the name in nextval('s') itself, and f(row) can mean the field f. */
  #noteBuiltInCall(syntax: Extract<ExpressionSyntax, { readonly kind: 'call' }>, isInFrom: boolean): void {
    let [first] = syntax.args
    const [result, operand] = [this.#bound.get(syntax), first && this.#bound.get(first)]
    if (result === undefined) return
    const isField =
      (result.kind === 'call' && result.function === CONTAINER.field) ||
      (operand?.kind === 'call' && operand.args.includes(result))
    if (isField && !isInFrom) this.fields(syntax.at, operand?.type, syntax.name)
    const oid = result.kind === 'call' ? this.#sequenceIn(result.args[0]) : 0
    while (first?.kind === 'cast') first = first.operand
    if (oid !== 0 && first?.kind === 'literal')
      this.reference({ kind: 'constant', at: first.at, oid, constant: { kind: 'regclass', oid } })
  }

  /** The OID of the sequence that a constant names, or 0. */
  #sequenceIn(expression: Expression | undefined): number {
    const oid =
      expression?.kind === 'constant' && expression.type.kind === 'oid' ? Number(expression.value) : 0
    return this.#resolution.definitions.objectByOid(oid)?.kind === 'sequence' ? oid : 0
  }

  /** A cast or a column definition can name a type that no bound expression has. */
  #noteTypes(root: object): void {
    for (const name of typesNamedIn(root)) {
      const found =
        visibleBuiltin(name, this.#resolution) === null ? lookUpType(name, this.#resolution) : null
      if (found === null) continue
      const { kind, oid = 0 } = found.member
      this.reference({ kind: 'type', at: name.at, oid, number: Number(found.isArray) })
      this.hasRecords ||= kind !== 'enum' && kind !== 'extension'
    }
  }
}

function isAnonymous(expression: Expression | undefined): boolean {
  const type = expression && elementOf(expression.type)
  return type?.kind === 'record' && type.named === undefined
}

function isRecordCast(expression: Expression): boolean {
  return (
    expression.kind === 'call' &&
    CASTS.has(expression.function) &&
    isComposite(elementOf(expression.type)) &&
    isAnonymous(expression.args[0])
  )
}
