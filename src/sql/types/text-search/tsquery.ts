/**
 * The tsquery type (F17): a tree of lexemes and operators. A value is its stored bytes, which are PostgreSQL's binary
 * form: the number of nodes as u32, and then the nodes, each operator before its right and then its left operand.
 *
 *   lexeme      1, weights u8, prefix u8, UTF-8, 0
 *   operator    2, code u8, and for a phrase its distance as u16
 *
 * No tree is deeper than `limits.sqlTsqueryDepth`, so code that walks one may recurse.
 */

import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { legacyCrcStep } from '../../../lib/legacy-crc32.ts'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { ObjectValue } from '../object-value.ts'
import { ELEMENT_EXTENT } from '../value.ts'
import { checkContentLength, checkLexemeLength, quotedLexeme } from './tsvector.ts'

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

const OPERATOR_CODES = { not: 1, and: 2, or: 3, phrase: 4 } as const
const OPERATORS = [undefined, 'not', 'and', 'or', 'phrase'] as const
const LEXEME = 1
const OPERATOR = 2

const PRECEDENCE = { or: 1, and: 2, phrase: 3, not: 4 } as const
const MAX_DISTANCE = 16_384
/** The memory of a decoded node. */
const NODE_BYTES = 200

export const TSQUERY_TAG = 16

export class TsQuery implements ObjectValue {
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

  get tag(): number {
    return TSQUERY_TAG
  }

  get extent(): number {
    return this.bytes.length + ELEMENT_EXTENT * this.count
  }

  get memory(): number {
    return 160 + this.bytes.length + NODE_BYTES * this.count
  }

  /** As in PostgreSQL, queries that differ only in weights and prefix marks are equal. */
  get key(): string {
    const parts = treeNodes(this.root).map((node) => {
      if (node.kind === 'lexeme') return `'${node.word.toString('latin1')}`
      return node.kind === 'phrase' ? node.distance : node.kind
    })
    return parts.join('\0')
  }

  /** PostgreSQL's order, in which the smaller value comes first. */
  compare(other: TsQuery): number {
    if (this.count !== other.count || this.isIdentical(other)) return this.count - other.count
    const size = (query: TsQuery): number =>
      operandsOf(query).reduce((sum, { word }) => sum + word.length + 1, 0)
    return size(this) - size(other) || compareTerms(termOf(this.root as TsNode), termOf(other.root as TsNode))
  }

  isIdentical(other: TsQuery): boolean {
    return this.bytes.equals(other.bytes)
  }

  write(writer: ByteWriter): void {
    writer.bytes(this.bytes)
  }

  toString(): string {
    return this.root === null ? '' : nodeText(this.root)
  }
}

/** An operator whose precedence is below `least` needs parentheses. */
export function nodeText(node: TsNode, least = 0): string {
  if (node.kind === 'lexeme') {
    let marks = node.isPrefix ? '*' : ''
    for (let at = 0; at < 4; at++) if (node.weights & (8 >> at)) marks += 'ABCD'[at]
    return quotedLexeme(node.word.toString()) + (marks && `:${marks}`)
  }
  const own = PRECEDENCE[node.kind]
  if (node.kind === 'not') return `!${nodeText(node.operand, own)}`
  const { kind, left, right, distance } = node
  const symbol = kind === 'phrase' ? `<${distance === 1 ? '-' : distance}>` : kind === 'and' ? '&' : '|'
  const text = `${nodeText(left, own)} ${symbol} ${nodeText(right, kind === 'phrase' ? own + 1 : own)}`
  return own < least ? `( ${text} )` : text
}

/** A node in the form in which it is compared. ts_rewrite() gives AND and OR more than two children. */
export interface TsTerm {
  readonly node: TsNode
  /** From right to left. They replace the operands of `node`. */
  readonly children: readonly TsTerm[]
  /** Terms sort by it in descending order: operators by their code, and then lexemes by their checksum. */
  readonly rank: number
}

export function termOf(node: TsNode): TsTerm {
  if (node.kind === 'lexeme') return { node, children: [], rank: checksumOf(node.word) }
  const children = node.kind === 'not' ? [termOf(node.operand)] : [termOf(node.right), termOf(node.left)]
  return { node, children, rank: 2 ** 31 + OPERATOR_CODES[node.kind] }
}

export function compareTerms(a: TsTerm, b: TsTerm): number {
  let order = b.rank - a.rank || b.children.length - a.children.length
  for (let at = 0; order === 0 && at < a.children.length; at++)
    order = compareTerms(a.children[at] as TsTerm, b.children[at] as TsTerm)
  if (order !== 0 || a.node.kind === 'not') return order
  if (a.node.kind === 'lexeme') return a.node.word.compare((b.node as TsOperand).word)
  return (b.node as TsBinary).distance - a.node.distance
}

function checksumOf(word: Buffer): number {
  let sum = -1
  for (let at = 0; at < word.length; at++) sum = legacyCrcStep(sum, word[at] as number)
  return ~sum
}

export function checkDistance(distance: number): number {
  if (distance >= 0 && distance <= MAX_DISTANCE) return distance
  throw new SqlFailure('INVALID_ARGUMENT', [
    `distance in phrase operator must be an integer value between zero and ${MAX_DISTANCE} inclusive`,
  ])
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
      if (node.kind === 'phrase') to = bytes.writeUInt16BE(checkDistance(node.distance), to)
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
