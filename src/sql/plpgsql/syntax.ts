/** Syntax tree of PL/pgSQL (P26). The parser has already resolved the names of variables. */

import type { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { ParsedStatement } from '../parser/syntax.ts'

/** Variables are compared by identity, since an inner block may use a name again. */
export interface PlVariable {
  readonly name: string
  readonly isConstant?: boolean
  readonly isRequired?: boolean
  /** Its type may be a row. Otherwise `name.field` is a column of a table with the same name. */
  readonly mayHaveFields?: boolean
}

export interface PlReference {
  readonly variable: PlVariable
  /** Null for the whole value. */
  readonly field: string | null
}

/** An SQL statement, or an expression as a SELECT. Its parameters stand for `references`. */
export interface EmbeddedSql {
  /** An unsupported feature fails only the branch that uses it. */
  readonly parsed: ParsedStatement | SqlFailure
  readonly references: readonly PlReference[]
}

/** A type is that of a query's column or rows. So the type of a table takes the privilege to read it. */
export type PlType =
  | { readonly kind: 'record' }
  | { readonly kind: 'column' | 'row'; readonly query: EmbeddedSql }
  /** Only the schema can tell whether the name is that of a table or of an enum. */
  | {
      readonly kind: 'named'
      readonly name: QualifiedName
      readonly row: EmbeddedSql
      readonly column: EmbeddedSql
    }

export interface PlDeclaration {
  readonly variable: PlVariable
  readonly type: PlType
  readonly initial: EmbeddedSql | null
}

export type PlQuery =
  | { readonly kind: 'static'; readonly sql: EmbeddedSql }
  | { readonly kind: 'dynamic'; readonly text: EmbeddedSql; readonly using: readonly EmbeddedSql[] }

export interface PlHandler {
  /** SQLSTATEs, of which those that end in 000 stand for their class. Null stands for OTHERS. */
  readonly states: readonly (string | null)[]
  readonly body: readonly PlStatement[]
}

export interface PlBlock {
  readonly kind: 'block'
  readonly declarations: readonly PlDeclaration[]
  readonly body: readonly PlStatement[]
  readonly handlers: readonly PlHandler[]
  /** The variables SQLSTATE and SQLERRM of the handlers. */
  readonly sqlstate: PlVariable
  readonly sqlerrm: PlVariable
}

export interface PlRaise {
  readonly kind: 'raise'
  readonly level: string
  /** The condition as written, and its SQLSTATE. */
  readonly condition: readonly [name: string, state: string] | null
  /** The message, split at its placeholders. */
  readonly parts: readonly string[] | null
  readonly args: readonly EmbeddedSql[]
  readonly options: ReadonlyMap<string, EmbeddedSql>
}

export type PlLoop = { readonly body: readonly PlStatement[] } & (
  | { readonly kind: 'while'; readonly condition: EmbeddedSql | null }
  | {
      readonly kind: 'for range'
      readonly variable: PlVariable
      readonly from: EmbeddedSql
      readonly to: EmbeddedSql
    }
  | { readonly kind: 'for rows'; readonly targets: readonly PlReference[]; readonly query: PlQuery }
  | { readonly kind: 'foreach'; readonly target: PlReference; readonly array: EmbeddedSql }
)

export type PlAction =
  | PlBlock
  | PlRaise
  | PlLoop
  | { readonly kind: 'null' | 'return' | 'raise again' }
  | { readonly kind: 'exit' | 'continue'; readonly condition: EmbeddedSql | null }
  | { readonly kind: 'assign'; readonly target: PlReference; readonly value: EmbeddedSql }
  /** ELSE is a branch without a condition. */
  | {
      readonly kind: 'if'
      readonly branches: readonly {
        readonly condition: EmbeddedSql | null
        readonly body: readonly PlStatement[]
      }[]
    }
  | {
      readonly kind: 'sql' | 'perform'
      readonly query: PlQuery
      readonly targets: readonly PlReference[]
      readonly isStrict: boolean
    }
  | {
      readonly kind: 'diagnostics'
      readonly isStacked: boolean
      readonly items: readonly (readonly [target: PlReference, item: string])[]
    }

/** `line` counts from the start of the body. */
export type PlStatement = PlAction & { readonly line: number }

export interface PlProgram {
  /** The OUT parameters. */
  readonly outputs: readonly PlDeclaration[]
  readonly found: PlVariable
  readonly block: PlStatement
}
