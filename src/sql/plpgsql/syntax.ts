/**
 * Syntax tree of PL/pgSQL (F5). The parser has resolved variables and labels, and has rewritten ELSIF, CASE and WHILE
 * to IF and EXIT. The tree does not depend on the schema.
 */

import type { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { ParsedStatement } from '../parser/syntax.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'

/** The memory of a syntax tree for each character of its text. */
export const SYNTAX_BYTES = 48

export interface PlVariable {
  readonly name: string
  /** Its index among all variables of the program. */
  readonly slot: number
  readonly isConstant: boolean
  readonly isRequired: boolean
  /** Its type may be a row. Otherwise `name.field` is a column of a table with the same name. */
  readonly mayHaveFields: boolean
  /** Set for a bound cursor. Its query can refer to the variables of `parameters`. */
  readonly bound?: Omit<PlOpening, 'cursor'> & {
    readonly parameters: readonly { readonly variable: PlVariable; readonly type: PlType }[]
  }
}

export interface PlReference {
  readonly variable: PlVariable
  /** Null for the whole value. */
  readonly field: string | null
}

/** An SQL statement, or an expression as a SELECT. Its parameters stand for `references`. */
export interface EmbeddedSql {
  /** Its position among all of the program. */
  readonly index: number
  /** An unsupported feature fails only the branch that uses it. */
  readonly parsed: ParsedStatement | SqlFailure
  readonly references: readonly PlReference[]
  /** Set if the statement only selects this expression, and has no subquery. */
  readonly expression: ExpressionSyntax | null
  /** The slot of the variable that the result is assigned to as a whole. */
  readonly target?: number | undefined
}

export type PlType =
  | { readonly kind: 'record' }
  | { readonly kind: 'named'; readonly syntax: TypeSyntax }
  /** variable%TYPE */
  | { readonly kind: 'variable'; readonly source: PlReference }
  /** table.column%TYPE, or table%ROWTYPE if `column` is null. */
  | { readonly kind: 'relation'; readonly name: QualifiedName; readonly column: string | null }

export type PlQuery =
  | { readonly kind: 'static'; readonly sql: EmbeddedSql }
  | { readonly kind: 'dynamic'; readonly text: EmbeddedSql; readonly using: readonly EmbeddedSql[] }

export interface PlHandler {
  /** SQLSTATEs, of which those that end in 000 stand for their class. Null stands for OTHERS. */
  readonly states: readonly (string | null)[]
  readonly body: readonly PlStatement[]
}

/** What EXIT and CONTINUE refer to. Labels are compared by identity, and each block and loop has one. */
export interface PlLabel {
  /** '' if none is written. */
  readonly name: string
  readonly isLoop: boolean
}

export interface PlBody {
  readonly label: PlLabel
  readonly body: readonly PlStatement[]
}

export interface PlRaise {
  readonly kind: 'raise'
  readonly level: string
  /** The condition as written, and its SQLSTATE. */
  readonly condition: { readonly name: string; readonly states: readonly string[] } | null
  /** The message, split at its placeholders. */
  readonly parts: readonly string[] | null
  readonly args: readonly EmbeddedSql[]
  readonly options: readonly (readonly [name: string, value: EmbeddedSql])[]
}

/** A cursor variable, and the query that it is opened for. */
export interface PlOpening {
  readonly cursor: PlVariable
  readonly query: PlQuery
  /** False for NO SCROLL. */
  readonly isScrollable: boolean
}

export interface PlFetch {
  readonly kind: 'fetch'
  readonly cursor: PlVariable
  readonly direction: 'forward' | 'absolute' | 'relative'
  /** The distance is `count`, times the value of `factor` if there is one. */
  readonly count: number
  readonly factor: EmbeddedSql | null
  /** Empty for MOVE. */
  readonly targets: readonly PlReference[]
}

export type PlFor = PlBody &
  (
    | {
        readonly kind: 'for range'
        readonly variable: PlVariable
        readonly from: EmbeddedSql
        readonly to: EmbeddedSql
        readonly step: EmbeddedSql | null
        readonly isReverse: boolean
      }
    | { readonly kind: 'for rows'; readonly targets: readonly PlReference[]; readonly query: PlQuery }
    | (PlOpening & { readonly kind: 'for cursor'; readonly variable: PlVariable })
    | {
        readonly kind: 'foreach'
        readonly targets: readonly PlReference[]
        readonly slice: number
        readonly array: EmbeddedSql
      }
  )

export interface PlSql {
  readonly kind: 'sql' | 'perform'
  readonly query: PlQuery
  readonly targets: readonly PlReference[]
  readonly isStrict: boolean
}

/** The statements of a block with exception handlers. */
export interface PlTry {
  readonly kind: 'try'
  readonly body: readonly PlStatement[]
  readonly handlers: readonly PlHandler[]
  readonly sqlstate: PlVariable
  readonly sqlerrm: PlVariable
}

/** The interpreter evaluates `operand` before it performs the action. */
export type PlAction = { readonly operand?: EmbeddedSql | null } & (
  | PlRaise
  | PlFor
  | PlSql
  | PlTry
  | PlFetch
  | (PlOpening & { readonly kind: 'open' })
  | { readonly kind: 'close'; readonly cursor: PlVariable }
  | (PlBody & { readonly kind: 'block' | 'loop' })
  | { readonly kind: 'null' | 'return' | 'return next' | 'raise again' | 'case not found' }
  /** Without a type, the variable gets that of the operand. */
  | { readonly kind: 'declare'; readonly variable: PlVariable; readonly type: PlType | null }
  | { readonly kind: 'assign'; readonly target: PlReference }
  /** `while` leaves its loop unless the operand is true. */
  | { readonly kind: 'exit' | 'continue' | 'while'; readonly label: PlLabel }
  | { readonly kind: 'if'; readonly body: readonly PlStatement[]; readonly otherwise: readonly PlStatement[] }
  | { readonly kind: 'return query'; readonly query: PlQuery }
  | { readonly kind: 'assert'; readonly condition: EmbeddedSql; readonly message: EmbeddedSql | null }
  | { readonly kind: 'commit' | 'rollback'; readonly isChained: boolean }
  | {
      readonly kind: 'diagnostics'
      readonly items: readonly (readonly [target: PlReference, item: string])[]
    }
)

/** All statements have one shape, which keeps the interpreter's loop fast. */
export interface PlStatement {
  readonly kind: PlAction['kind']
  readonly operand: EmbeddedSql | null
  readonly action: PlAction
  /** For the context of errors, such as 'line 3 at RAISE'. Lines count from the start of the body. */
  readonly position: string
}

/** What the parser must know of a routine besides its body. */
export interface PlHeader {
  /** The limits on lists apply when a routine is created, and not when it runs. */
  readonly isStored?: boolean
  /** It is the label of the parameters. */
  readonly name: string
  readonly parameters: readonly { readonly name: string; readonly mayHaveFields: boolean }[]
  /** What RETURN and RETURN NEXT return. The first three are written after them; `record` has no declared fields. */
  readonly returns: 'value' | 'record' | 'trigger' | 'outputs' | 'void'
  readonly returnsSet: boolean
  readonly isProcedure: boolean
  readonly hasPolymorphicResult: boolean
}

export const TRIGGER_VARIABLES = [
  'new',
  'old',
  'tg_name',
  'tg_when',
  'tg_level',
  'tg_op',
  'tg_relid',
  'tg_relname',
  'tg_table_name',
  'tg_table_schema',
  'tg_nargs',
  'tg_argv',
] as const

export interface PlProgram {
  readonly header: PlHeader
  readonly parameters: readonly PlVariable[]
  readonly found: PlVariable
  /** $0, which has the type of a polymorphic result. */
  readonly result: PlVariable | null
  /** Those that the body names. */
  readonly triggerVariables: readonly PlVariable[]
  readonly slots: number
  readonly bytes: number
  readonly declaredTypes: readonly PlType[]
  readonly body: readonly PlStatement[]
  /** It has an SQL statement or a subquery. If not, only the routines among `calledNames` can use tables. */
  readonly hasQueries: boolean
  readonly calledNames: ReadonlySet<string>
  /** The option print_strict_params, if the body sets it. */
  readonly printsParameters: boolean | null
}
