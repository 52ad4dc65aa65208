/**
 * Statement size (F22): the limits on long lists. Binding, planning and compiling cannot pause, so these limits bound
 * how long a statement stalls the node. query/long-lists.timing.test.ts measures that for every list of the grammar.
 */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { LIST, type SqlTokens, SYMBOL } from './lexer.ts'
import { DATA_KINDS } from './parse-cache.ts'
import type { ExpressionSyntax } from './query-syntax.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { type SyntaxNode, walkSyntax } from './walk.ts'

/** No shorter statement exceeds a limit. */
const FEW_TOKENS = 2_000
const FEW_CHARACTERS = 2 * limits.sqlDefinitionTokens
/** These hold the text of a statement, which is checked when it is parsed. */
const KINDS_WITH_TEXT: readonly string[] = ['prepare', 'declare', 'copy to']
const DEFINITION_WORDS = /^(?:create|alter|drop|grant|revoke|truncate|lock|analyze)$/
const COMPARISONS: ReadonlySet<string> = new Set(['=', '<>', '!=', '<', '<=', '>', '>='])
const OTHER_OPERATORS: ReadonlySet<ExpressionSyntax['kind']> = new Set([
  'between',
  'like',
  'is',
  'distinct',
  'collate',
  'interval',
  'subscript',
  'field',
  'quantified',
])
/** A list can then have as many values as a statement can have parameters. */
const ITEM_OPERATIONS = 0.3
/** A definition's expressions are also checked for their stability, printed and stored. */
const DEFINITION_FACTOR = 6
/** For each item of a list that the parser counts: to stop a long chain early, or because it is not an expression. */
const LIST_OPERATIONS = { chain: 0.6, 'partition bound': 3, 'group by': 4, with: 5, merge: 5, grant: 8 }
/** From this many tokens on, binding each value of an IN list would stall the node. */
const JOINED_FROM = 80_000

type SizeLimit = 'sqlOperations' | 'sqlDefinitionTokens' | 'sqlListedObjects'

/** `reader` is at the end of the statement, whose first token is `first`. Throws SqlFailure. */
export function checkStatementSize(reader: TokenReader, statement: StatementSyntax, first: number): void {
  if (reader.isStored || (reader.at - first < FEW_TOKENS && reader.tokens.text.length < FEW_CHARACTERS))
    return
  const { kind } = statement
  if (kind === 'prepare') check(statement.types.length, 'parameters', 'sqlListedObjects')
  if (KINDS_WITH_TEXT.includes(kind)) return
  const isData =
    DATA_KINDS.includes(kind) ||
    ['explain', 'execute as', 'execute', 'call'].includes(kind) ||
    (kind === 'create table' && statement.contents !== undefined)
  if (!isData) checkDefinition(reader.tokens, first, reader.at)
  let operations = 0
  walkSyntax(statement, null, (node) => {
    if (isData) operations += isKeyMatch(node as ExpressionSyntax) ? 0.1 : operationsOf(node)
    else operations += DEFINITION_FACTOR * operationsOf(node)
    check(operations, 'operations', 'sqlOperations')
    return null
  })
}

/** Throws SqlFailure if a list with `count` items is too long by itself. */
export function checkList(reader: TokenReader, list: keyof typeof LIST_OPERATIONS, count: number): void {
  if (!reader.isStored) check(LIST_OPERATIONS[list] * count, 'operations', 'sqlOperations')
}

export function isSizeFailure(error: unknown): boolean {
  return error instanceof SqlFailure && ['STATEMENT_TOO_COMPLEX', 'TOO_MANY_TARGETS'].includes(error.code)
}

/** Only the statement at the cursor decides, so that it means the same in a long script as by itself. */
export function needsJoinedLists({ tokens, at, dialect, isStored }: TokenReader): boolean {
  if (tokens.count - at <= JOINED_FROM || dialect === 'classic' || isStored) return false
  for (let end = at; end < at + JOINED_FROM; end++)
    if (tokens.text[tokens.starts[end] as number] === ';') return false
  return true
}

/** The error has no position, which would take another pass over the text. */
function check(count: number, what: string, limit: SizeLimit): void {
  if (count > limits[limit]) throw new SqlFailure('STATEMENT_TOO_COMPLEX', [`${limits[limit]}`, what, limit])
}

/** Refuses the definition at the cursor before it is parsed, if it is too long before anything that may be a query. */
export function checkDefinitionAhead({ tokens, at: first, word, isStored }: TokenReader): void {
  if (isStored || tokens.count - first <= limits.sqlDefinitionTokens || !DEFINITION_WORDS.test(word)) return
  let end = first
  for (let depth = 0; end - first <= limits.sqlDefinitionTokens; end++) {
    const text = tokens.slice(end)
    if (text === ';' || (depth === 0 && /^as$/i.test(text))) return
    depth += text === '(' ? 1 : text === ')' ? -1 : 0
  }
  checkDefinition(tokens, first, end)
}

function checkDefinition(tokens: SqlTokens, first: number, end: number): void {
  let [count, items] = [end - first, 1]
  for (let at = first, depth = 0; at < end && count <= limits.sqlDefinitionTokens; at++) {
    if (tokens.kinds[at] === LIST) count += 2 * tokens.slice(at).split(',', limits.sqlDefinitionTokens).length
    const symbol = tokens.kinds[at] === SYMBOL ? tokens.slice(at) : ''
    if (symbol === '(') depth++
    else if (symbol === ')') depth--
    else if (symbol === ',' && depth === 0) items++
  }
  check(count, 'tokens', 'sqlDefinitionTokens')
  check(items, 'items in its lists', 'sqlListedObjects')
}

/** The work for a node without its children, where `column < value` is about 1. */
function operationsOf(given: SyntaxNode): number {
  const node = given as ExpressionSyntax | { readonly kind: 'check' | 'locking' }
  switch (node.kind) {
    case 'binary':
      if (node.operator === 'and' || node.operator === 'or') return 0
      return COMPARISONS.has(node.operator) ? 0.75 : 2
    case 'column':
      return 0.5
    case 'row':
      return node.items.length / 5
    case 'unary':
      // Every value in a long list of rows may be negative.
      return node.operand.kind === 'literal' ? 0.2 : 1.5
    case 'call':
      // The statement CALL has the same kind.
      return 'args' in node && node.args.length > 0 ? 1.5 + 0.75 * node.args.length : 0.5
    case 'cast':
      // Drivers write a cast after each value of a long list, and those casts share one expression.
      if (isInput(node.operand)) return 0.1
      // Prisma writes each value of an enum as CAST($1::text AS kind).
      return node.operand.kind === 'cast' && isInput(node.operand.operand) ? 0.4 : 1
    case 'in':
      if ('kind' in node.items) return 1
      // Each field of a row is compared with that of each item. PostgreSQL's stack overflows below 8,000 pairs.
      return node.operand.kind === 'row'
        ? node.items.length * node.operand.items.length
        : operationsOfItems(node.items)
    case 'case':
      return 2 + (node.operand === null ? 0 : node.branches.length)
    case 'array':
      return 1 + operationsOfItems(node.items)
    case 'locking':
    case 'check':
      return 5
    default:
      return OTHER_OPERATORS.has(node.kind) ? 2 : 0
  }
}

/** With its sign, a list of negative integers just reaches the length from which it is joined. */
function operationsOfItems(items: readonly ExpressionSyntax[]): number {
  return items.reduce((sum, { kind }) => sum + ITEM_OPERATIONS + (kind === 'unary' ? 0.24 : 0), 0)
}

/** Django's bulk_update() and Prisma's composite keys fill a statement with these, up to the limit on tokens. */
function isKeyMatch(node: ExpressionSyntax): boolean {
  return node.kind === 'binary' && node.operator === '=' && node.left.kind === 'column' && isInput(node.right)
}

function isInput({ kind }: ExpressionSyntax): boolean {
  return kind === 'literal' || kind === 'parameter'
}
