/** Syntax tree of CREATE, ALTER and DROP for functions and procedures. */

import type { QualifiedName } from '../names/object-name.ts'
import type { ParameterMode, RoutineDefinition } from '../schema/objects.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import type { Name, Positioned } from './query-syntax.ts'

export type RoutineWord = 'function' | 'procedure' | 'routine' | 'aggregate'

/** A type name, or table.column%TYPE. */
export type SignatureTypeSyntax = TypeSyntax | { readonly table: QualifiedName; readonly column: Name }

export interface ParameterSyntax extends Positioned {
  readonly name: string
  /** Null if none was written. */
  readonly mode: ParameterMode | null
  readonly type: SignatureTypeSyntax
  /** The text of the expression. */
  readonly default?: Name
}

/** A routine as ALTER, DROP and COMMENT name it. */
export interface RoutineName {
  readonly kind: 'routine'
  readonly word: RoutineWord
  readonly name: QualifiedName
  /** Null if there are no parentheses. The name must then be unique. */
  readonly parameters: readonly ParameterSyntax[] | null
}

/** The attributes that a statement omits are absent. */
export type RoutineAttributes = Partial<
  Pick<
    RoutineDefinition,
    'volatility' | 'isStrict' | 'isSecurityDefiner' | 'isLeakproof' | 'parallel' | 'cost' | 'rows'
  >
>

export interface SettingClause {
  /** Null for RESET ALL. */
  readonly name: string | null
  /** Null removes the setting. */
  readonly values: readonly string[] | 'current' | null
}

export interface RoutineOptions {
  readonly attributes: RoutineAttributes
  readonly settings: readonly SettingClause[]
}

export interface CreateRoutineSyntax
  extends Positioned,
    RoutineOptions,
    Pick<RoutineDefinition, 'language' | 'body' | 'bodyForm' | 'returnsSet'> {
  readonly kind: 'create routine'
  readonly word: RoutineWord
  readonly name: QualifiedName
  readonly isReplace: boolean
  /** The columns of RETURNS TABLE come last. */
  readonly parameters: readonly ParameterSyntax[]
  /** For an aggregate, it is the type of the state. */
  readonly result: SignatureTypeSyntax | null
  readonly aggregate?: AggregateSyntax
}

export interface AggregateSyntax {
  readonly transition: QualifiedName
  readonly final?: QualifiedName | undefined
  readonly initial?: string | undefined
  readonly hasFinalExtra: boolean
}

export type RoutineChange =
  | (RoutineOptions & { readonly kind: 'options' })
  | { readonly kind: 'rename' | 'set schema'; readonly to: Name }

export type RoutineStatementSyntax =
  | CreateRoutineSyntax
  | (Positioned & {
      readonly kind: 'alter routine'
      readonly word: RoutineWord
      readonly target: RoutineName
      readonly change: RoutineChange
    })
  | (Positioned & {
      readonly kind: 'drop routine'
      readonly word: RoutineWord
      readonly targets: readonly RoutineName[]
      readonly ifExists: boolean
      readonly isCascade: boolean
    })
