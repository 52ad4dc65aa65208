/**
 * The tsquery type (F17): a tree of lexemes and operators. A value is its stored bytes, which are PostgreSQL's binary
 * form: the number of nodes as u32, and then the nodes, each operator before its right and then its left operand.
 *
 *   lexeme      1, weights u8, prefix u8, UTF-8, 0
 *   operator    2, code u8, and for a phrase its distance as u16
 *
 * No tree is deeper than `limits.sqlTsqueryDepth`, so code that walks one may recurse.
 */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { checkContentLength, checkLexemeLength } from './tsvector.ts'

export interface TsOperand {
  readonly kind: 'lexeme'
  /** In UTF-8. */
  readonly word: Buffer
  /** Bit `1 << weight` is set for each weight that matches. 0 matches all. */
  readonly weights: number
  readonly isPrefix: boolean
}

export interface TsBinary {
  readonly kind: 'and' | 'or' | 'phrase'
  readonly left: TsNode
  readonly right: TsNode
  /** It is 0 unless the node is a phrase. */
  readonly distance: number
}

export type TsNode = TsOperand | TsBinary | { readonly kind: 'not'; readonly operand: TsNode }

export const OPERATOR_CODES = { not: 1, and: 2, or: 3, phrase: 4 } as const
const OPERATORS = [undefined, 'not', 'and', 'or', 'phrase'] as const
const LEXEME = 1
const OPERATOR = 2

export class TsQuery {
  readonly bytes: Buffer
  #root: TsNode | null | undefined

  /** `bytes` must be in the stored format. Use tsQueryOf() to build a value. */
  constructor(bytes: Buffer) {
    this.bytes = bytes
  }

  /** The number of nodes. */
  get count(): number {
    return this.bytes.readUInt32BE(0)
  }

  /** Null for the empty query, which matches nothing. */
  get root(): TsNode | null {
    this.#root ??= decodeTree(this.bytes)
    return this.#root
  }
}

export function checkTreeSize(nodes: number, depth: number): void {
  if (nodes > limits.sqlTsqueryNodes)
    throw new SqlFailure('TSQUERY_TOO_COMPLEX', [
      `${limits.sqlTsqueryNodes} operands and operators`,
      'sqlTsqueryNodes',
    ])
  if (depth > limits.sqlTsqueryDepth)
    throw new SqlFailure('TSQUERY_TOO_COMPLEX', [`${limits.sqlTsqueryDepth} levels`, 'sqlTsqueryDepth'])
}

/** The nodes of a tree in stored order. It throws if the tree exceeds a limit. */
export function treeNodes(root: TsNode | null): TsNode[] {
  const nodes: TsNode[] = []
  const visit = (node: TsNode, depth: number): void => {
    checkTreeSize(nodes.push(node), depth)
    if (node.kind === 'not') visit(node.operand, depth + 1)
    else if (node.kind !== 'lexeme') {
      visit(node.right, depth + 1)
      visit(node.left, depth + 1)
    }
  }
  if (root !== null) visit(root, 1)
  return nodes
}

/** The lexemes of a query from right to left, with repetitions. */
export function operandsOf({ root }: TsQuery): TsOperand[] {
  return treeNodes(root).filter((node) => node.kind === 'lexeme')
}

export function tsQueryOf(root: TsNode | null): TsQuery {
  const nodes = treeNodes(root)
  let size = 4
  for (const node of nodes) {
    if (node.kind === 'lexeme') size += 4 + checkLexemeLength(node.word.length)
    else size += node.kind === 'phrase' ? 4 : 2
  }
  checkContentLength('tsquery', size)
  const bytes = Buffer.allocUnsafe(size)
  let to = bytes.writeUInt32BE(nodes.length)
  for (const node of nodes) {
    if (node.kind === 'lexeme') {
      bytes[to++] = LEXEME
      bytes[to++] = node.weights
      bytes[to++] = Number(node.isPrefix)
      bytes.set(node.word, to)
      to += node.word.length
      bytes[to++] = 0
    } else {
      bytes[to++] = OPERATOR
      bytes[to++] = OPERATOR_CODES[node.kind]
      if (node.kind === 'phrase') to = bytes.writeUInt16BE(node.distance, to)
    }
  }
  return new TsQuery(bytes)
}

/** It checks the structure, because it also reads what clients send. */
export function decodeTree(bytes: Buffer): TsNode | null {
  let from = 4
  let count = 0
  const invalid = (): never => {
    throw new SqlFailure('INVALID_BINARY', ['tsquery'])
  }
  const byte = (): number => bytes[from++] ?? invalid()
  const read = (depth: number): TsNode => {
    checkTreeSize(++count, depth)
    const tag = byte()
    if (tag === LEXEME) {
      const weights = byte()
      const isPrefix = byte() !== 0
      const start = from
      from = bytes.indexOf(0, start) + 1
      if (weights > 0xf || from <= start + 1) invalid()
      return { kind: 'lexeme', word: bytes.subarray(start, from - 1), weights, isPrefix }
    }
    const kind = (tag === OPERATOR && OPERATORS[byte()]) || invalid()
    if (kind === 'not') return { kind, operand: read(depth + 1) }
    const distance = kind === 'phrase' ? (byte() << 8) | byte() : 0
    const right = read(depth + 1)
    return { kind, left: read(depth + 1), right, distance }
  }
  const root = bytes.length > 4 ? read(1) : null
  return from === bytes.length && count === bytes.readUInt32BE(0) ? root : invalid()
}
