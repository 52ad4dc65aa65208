/**
 * The abstract syntax tree of a Lua script, with names resolved. A local variable records its slot and whether an inner
 * function captures it. An upvalue records its index in its function's upvalues.
 */
import type { EvaluateExpression } from './frame.ts'

export interface Local {
  readonly name: string
  readonly slot: number
  /** An inner function uses it, so it lives in its own cell. */
  isCaptured: boolean
}

/** Where a new closure finds an upvalue: in the slots or in the upvalues of the enclosing function. */
export interface Upvalue {
  readonly name: string
  readonly isLocal: boolean
  readonly index: number
}

/** `depth` is the height of the subtree, which is used to bound the JavaScript stack. */
interface Node {
  readonly line: number
  readonly depth: number
}

export type LuaArithmetic = '+' | '-' | '*' | '/' | '%' | '^'
export type LuaComparison = '==' | '~=' | '<' | '<=' | '>' | '>='

export type ExpressionShape =
  | { readonly kind: 'constant'; readonly value: undefined | boolean | number | string }
  | { readonly kind: 'local'; readonly local: Local }
  | { readonly kind: 'upvalue'; readonly index: number; readonly name: string }
  | { readonly kind: 'global'; readonly name: string }
  | { readonly kind: 'varargs' }
  | { readonly kind: 'index'; readonly object: LuaExpression; readonly key: LuaExpression }
  | { readonly kind: 'call'; readonly callee: LuaExpression; readonly args: readonly LuaExpression[] }
  | {
      readonly kind: 'method'
      readonly object: LuaExpression
      readonly name: string
      readonly args: readonly LuaExpression[]
    }
  | { readonly kind: 'function'; readonly body: FunctionBody }
  | {
      readonly kind: 'binary'
      readonly operator: LuaArithmetic | LuaComparison
      readonly left: LuaExpression
      readonly right: LuaExpression
    }
  | { readonly kind: 'and' | 'or'; readonly left: LuaExpression; readonly right: LuaExpression }
  | { readonly kind: 'concat'; readonly parts: readonly LuaExpression[] }
  | { readonly kind: 'unary'; readonly operator: '-' | 'not' | '#'; readonly operand: LuaExpression }
  | { readonly kind: 'paren'; readonly inner: LuaExpression }
  | { readonly kind: 'table'; readonly items: readonly TableItem[] }
  // Not from the parser: flatten.ts puts this in place of an operand that an earlier step evaluates.
  | {
      readonly kind: 'evaluated'
      readonly result: EvaluateExpression
      readonly name: string
      readonly isMany: boolean
    }

export type LuaExpression = Node & ExpressionShape

/** An item without a key takes the next list position. */
export interface TableItem {
  readonly key: LuaExpression | null
  readonly value: LuaExpression
}

export type StatementShape =
  | { readonly kind: 'local'; readonly locals: readonly Local[]; readonly values: readonly LuaExpression[] }
  | {
      readonly kind: 'assign'
      readonly targets: readonly LuaExpression[]
      readonly values: readonly LuaExpression[]
    }
  | { readonly kind: 'localFunction'; readonly local: Local; readonly value: LuaExpression }
  | { readonly kind: 'call'; readonly call: LuaExpression }
  | { readonly kind: 'do'; readonly body: LuaBlock }
  | { readonly kind: 'while'; readonly condition: LuaExpression; readonly body: LuaBlock }
  | { readonly kind: 'repeat'; readonly condition: LuaExpression; readonly body: LuaBlock }
  | {
      readonly kind: 'if'
      readonly branches: readonly { readonly condition: LuaExpression; readonly body: LuaBlock }[]
      readonly otherwise: LuaBlock | null
    }
  | {
      readonly kind: 'numericFor'
      readonly local: Local
      readonly from: LuaExpression
      readonly to: LuaExpression
      readonly step: LuaExpression | null
      readonly body: LuaBlock
    }
  | {
      readonly kind: 'genericFor'
      readonly locals: readonly Local[]
      readonly values: readonly LuaExpression[]
      readonly body: LuaBlock
    }
  | { readonly kind: 'return'; readonly values: readonly LuaExpression[] }
  | { readonly kind: 'break' }

export type LuaStatement = Node & StatementShape

export interface LuaBlock {
  readonly statements: readonly LuaStatement[]
  /** The steps charged for one pass through the block, excluding nested blocks. */
  readonly cost: number
  readonly depth: number
}

export interface FunctionBody {
  readonly line: number
  readonly parameters: readonly Local[]
  readonly isVariadic: boolean
  readonly upvalues: readonly Upvalue[]
  readonly slotCount: number
  readonly body: LuaBlock
}

/** The description of an expression in error messages. */
export function nameOf(node: LuaExpression): string {
  switch (node.kind) {
    case 'local':
      return `local '${node.local.name}'`
    case 'upvalue':
      return `upvalue '${node.name}'`
    case 'global':
      return `global '${node.name}'`
    case 'index':
      return `field '${node.key.kind === 'constant' && typeof node.key.value === 'string' ? node.key.value : '?'}'`
    case 'evaluated':
      return node.name
    default:
      return 'value'
  }
}

/** Whether an expression may give any number of values. */
export function isMany(node: LuaExpression): boolean {
  if (node.kind === 'evaluated') return node.isMany
  return node.kind === 'call' || node.kind === 'method' || node.kind === 'varargs'
}
