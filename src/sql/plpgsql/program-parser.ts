/**
 * ProgramParser: the state that the grammar of PL/pgSQL shares. It resolves variables and labels. As in PostgreSQL, it
 * only finds where an expression or SQL statement ends, and leaves that text to the SQL parser.
 */

import { SqlFailure } from '../errors/failure.ts'
import { PARAMETER, QUOTED_NAME, SqlTokens, WORD } from '../parser/lexer.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax, VariableConflict } from '../parser/query-syntax.ts'
import { isSizeFailure } from '../parser/statement-size.ts'
import { grammar } from '../parser/statements.ts'
import type { ParsedStatement } from '../parser/syntax.ts'
import { TokenReader } from '../parser/token-reader.ts'
import { walkSyntax } from '../parser/walk.ts'
import { onlyExpressionOf, type ResolveVariable, replaceVariables } from './embedded-sql.ts'
import type {
  EmbeddedSql,
  PlAction,
  PlHeader,
  PlLabel,
  PlReference,
  PlStatement,
  PlType,
  PlVariable,
} from './syntax.ts'

interface VariableScope {
  readonly label: PlLabel
  readonly outer: VariableScope | null
  /** A name is visible in the embedded SQL from the index `since` on. */
  readonly names: Map<string, { readonly variable: PlVariable; readonly since: number }>
}

/** Embedded SQL that has not been parsed yet. */
interface PendingSql {
  readonly sql: { -readonly [Field in keyof EmbeddedSql]: EmbeddedSql[Field] }
  readonly text: string
  readonly rewrite: ((parsed: ParsedStatement) => ParsedStatement) | undefined
  readonly scope: VariableScope | null
  readonly line: number
}

const UNPARSED = new SqlFailure('INTERNAL')
/** The memory of embedded SQL, and of each variable in it, beyond what the length of its text accounts for. */
const [SQL_BYTES, REFERENCE_BYTES] = [1_200, 100]
/** Each stands for several expressions that the text does not have. */
const HIDDEN_MAX = 1_000

export function invalidProgram(message: string): SqlFailure {
  return new SqlFailure('ROUTINE_SYNTAX', [message])
}

export function statementAt(position: string, action: PlAction): PlStatement {
  return { kind: action.kind, operand: action.operand ?? null, action, position }
}

function tokensOf(text: string): SqlTokens {
  const tokens = new SqlTokens()
  tokens.read(text, 'postgres')
  return tokens
}

export class ProgramParser {
  readonly reader: TokenReader
  readonly header: PlHeader
  conflict: VariableConflict = 'error'
  slots = 0
  nesting = 0
  hasQueries = false
  readonly declaredTypes: PlType[] = []
  readonly calledNames = new Set<string>()
  readonly usedVariables = new Set<PlVariable>()
  #scope: VariableScope | null = null
  readonly #pending: PendingSql[] = []
  #hidden = 0
  /** The index of the SQL that is found or parsed next. */
  #embedded = 0
  /** The line of the text at `#lineOffset`. */
  #line = 1
  #lineOffset = 0

  constructor(body: string, header: PlHeader) {
    this.reader = new TokenReader(tokensOf(body), grammar, 'postgres')
    this.reader.isStored = header.isStored === true
    this.header = header
  }

  get line(): number {
    const { tokens, at } = this.reader
    for (; this.#lineOffset < (tokens.starts[at] as number); this.#lineOffset++)
      if (tokens.text[this.#lineOffset] === '\n') this.#line++
    return this.#line
  }

  inScope<T>(label: PlLabel, read: () => T): T {
    const outer = this.#scope
    this.#scope = { label, outer, names: new Map() }
    const found = read()
    this.#scope = outer
    return found
  }

  /** Without a name, it is that of the innermost loop. */
  findLabel(name: string): PlLabel | undefined {
    let scope = this.#scope
    while (scope !== null && !(name === '' ? scope.label.isLoop : scope.label.name === name))
      scope = scope.outer
    return scope?.label
  }

  declare(name: string, traits: Partial<PlVariable> = {}): PlVariable {
    const variable = {
      name,
      slot: this.slots++,
      isConstant: false,
      isRequired: false,
      mayHaveFields: false,
      ...traits,
    }
    this.addName(name, variable)
    return variable
  }

  /** A variable for an intermediate result. Its name needs no quotes. */
  declareHidden(): PlVariable {
    if (++this.#hidden > HIDDEN_MAX)
      this.reader.unsupported('a body with so many CASE statements and assignments to nested fields')
    return this.declare(`__hidden_${this.slots}__`, { mayHaveFields: true })
  }

  addName(name: string, variable: PlVariable): void {
    const { names, outer } = this.#scope as VariableScope
    // FOUND hides a parameter of that name.
    if (names.has(name) && outer !== null) throw invalidProgram(`duplicate declaration of "${name}"`)
    names.set(name, { variable, since: this.#embedded })
  }

  /** The variable that a dotted name starts with, after an optional label, and the rest of the name. */
  findVariable(path: readonly string[]): readonly [variable: PlVariable, fields: readonly string[]] | null {
    for (let scope = this.#scope; scope !== null; scope = scope.outer) {
      const { label, names } = scope
      for (const index of label.name === path[0] ? [0, 1] : [0]) {
        const named = names.get(path[index] as string)
        const variable = named !== undefined && named.since <= this.#embedded ? named.variable : undefined
        if (variable === undefined || (path.length > index + 1 && !variable.mayHaveFields)) continue
        this.usedVariables.add(variable)
        return [variable, path.slice(index + 1)]
      }
    }
    return null
  }

  /** Null unless the whole name is that of a variable or of one of its fields. */
  findReference(path: readonly string[]): PlReference | null {
    const [variable, fields = []] = this.findVariable(path) ?? []
    return variable === undefined || fields.length > 1 ? null : { variable, field: fields[0] ?? null }
  }

  isPathNext(): boolean {
    return this.reader.kind === WORD || this.reader.kind === QUOTED_NAME || this.reader.kind === PARAMETER
  }

  /** a.b.c, where a may be `$1`. */
  path(): string[] {
    if (!this.isPathNext()) this.reader.fail('a variable is expected')
    const path = [this.reader.text(this.reader.at)]
    this.reader.advance()
    while (this.reader.take('.')) path.push(this.reader.anyName().text)
    return path
  }

  target(): PlReference {
    const path = this.path()
    const target = this.findReference(path)
    checkAssignable(target?.variable, path)
    return target as PlReference
  }

  targets(): PlReference[] {
    const targets = [this.target()]
    while (this.reader.take(',')) targets.push(this.target())
    return targets
  }

  /** The text up to the first of `ends` that is outside parentheses. It is not empty. */
  textUntil(...ends: string[]): string {
    const { at } = this.reader
    for (let depth = 0; depth > 0 || !this.#isOneOf(ends); this.reader.advance()) {
      if (this.reader.isEnd()) this.reader.fail(`${depth > 0 ? ')' : ends[0]?.toUpperCase()} is expected`)
      if (this.reader.is('(') || this.reader.is('[')) depth++
      if (this.reader.is(')') || this.reader.is(']')) depth--
    }
    if (this.reader.at === at) this.reader.fail()
    return this.reader.between(at, this.reader.at - 1)
  }

  #isOneOf(ends: readonly string[]): boolean {
    // The SQL lexer has no token for the two dots between the bounds of a loop.
    if (
      ends.includes('..') &&
      this.reader.tokens.text.startsWith('..', this.reader.tokens.starts[this.reader.at])
    )
      return true
    return ends.includes(this.reader.word) && (this.reader.kind !== WORD || this.reader.peek(-1) !== '.')
  }

  valueUntil(...ends: string[]): EmbeddedSql {
    return this.embed(`SELECT ${this.textUntil(...ends)}`)
  }

  /** The result is complete only after parseEmbedded(). */
  embed(text: string, rewrite?: PendingSql['rewrite'], target?: number): EmbeddedSql {
    const sql = { index: this.#embedded++, parsed: UNPARSED, references: [], expression: null, target }
    this.#pending.push({ sql, text, rewrite, scope: this.#scope, line: this.line })
    return sql
  }

  /** Parses all SQL of the body. It yields the memory of each piece, so its caller can pause. */
  *parseEmbedded(): Generator<number> {
    this.#lineOffset = this.reader.tokens.text.length
    for (const pending of this.#pending) {
      this.#scope = pending.scope
      this.#embedded = pending.sql.index
      this.#line = pending.line
      yield this.#parse(pending)
    }
  }

  #parse({ sql, text, rewrite = (parsed) => parsed }: PendingSql): number {
    let bytes = SQL_BYTES
    const references: PlReference[] = []
    const numbers = new Map<string, number>()
    const resolve: ResolveVariable = (path, isRow) => {
      const found = this.findReference(isRow ? [...path, '*'] : path)
      if (found === null) return null
      bytes += REFERENCE_BYTES
      const reference = isRow ? { ...found, field: null } : found
      const key = `${reference.variable.slot} ${reference.field ?? ''}`
      const number = numbers.get(key) ?? references.push(reference)
      numbers.set(key, number)
      return number
    }
    try {
      const parsed = rewrite(
        replaceVariables(parse(text, 'postgres', this.header)[0] as ParsedStatement, resolve, this.conflict),
      )
      const expression = onlyExpressionOf(parsed)
      if (expression === null) this.hasQueries = true
      else this.#noteCalls(expression)
      Object.assign(sql, { parsed, references, expression })
    } catch (error) {
      // PostgreSQL finds any other error only when it runs the statement.
      if (!(error instanceof SqlFailure) || error.form.state === '42601' || isSizeFailure(error)) throw error
      // The stack of a thrown error would keep the parser in memory.
      error.stack = ''
      sql.parsed = error
    }
    return bytes
  }

  #noteCalls(expression: ExpressionSyntax): void {
    walkSyntax(expression, null, (node) => {
      const part = node as ExpressionSyntax
      if (part.kind === 'call') this.calledNames.add(part.name)
      return null
    })
  }
}

export function checkAssignable(variable: PlVariable | undefined, path: readonly string[]): asserts variable {
  if (variable === undefined) throw invalidProgram(`"${path.join('.')}" is not a known variable`)
  if (variable.isConstant) throw new SqlFailure('CONSTANT_ASSIGNED', [variable.name])
}
