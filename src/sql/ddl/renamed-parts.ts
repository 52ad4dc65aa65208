/**
 * Rewriting of a routine's default or unquoted body after the rename of a column, field or enum label (F1). The meaning
 * of every token with the old name must be certain; otherwise the functions return null.
 */

import { foldName } from '../names/name-match.ts'
import { printName } from '../names/print-name.ts'
import { QUOTED_NAME, SqlTokens, TEXT, WORD } from '../parser/lexer.ts'
import { unquote, unquoteName } from '../parser/literals.ts'
import { parse } from '../parser/parse.ts'
import type { Assignment, ExpressionSyntax, SourceSyntax, WriteSyntax } from '../parser/query-syntax.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import { isExpanded, valuesOf, walkSyntax } from '../parser/walk.ts'
import { printText } from '../printer/expression.ts'
import type { NameCandidates } from './name-candidates.ts'

export interface PartRename {
  /** The OID of the relation or type. */
  readonly owner: number
  readonly from: string
  readonly to: string
}

type Node = ExpressionSyntax | WriteSyntax
/** By token number: whether the token means what is renamed. Uncertain tokens are absent. */
type Meanings = Map<number, boolean>

const COMPARISONS = ['=', '<>', '<', '<=', '>', '>=']

export function withRenamedColumn(
  text: string,
  { owner, from, to }: PartRename,
  names: NameCandidates,
): string | null {
  const words = mapTokens(text, (token, kind) =>
    kind === QUOTED_NAME ? unquoteName(token, -1) : kind === WORD ? foldName(token) : token,
  )
  if (words.includes(to)) return null
  const meanings: Meanings = new Map()
  for (const { statement } of parse(text, 'postgres')) {
    if (!names.enter(statement)) return null
    const references = new Set<boolean | undefined>()
    let [hasBareName, hasExpansion] = [false, false]
    for (const node of nodesOf(statement)) {
      if (node.kind === 'insert' || node.kind === 'update') {
        const listed = node.kind === 'insert' ? [...node.columns, ...(node.conflict?.columns ?? [])] : []
        for (const { at, text: name } of [...listed, ...assignmentsOf(node).map(({ column }) => column)])
          if (name === from) meanings.set(at, names.oidOf(node.table) === owner)
      } else if ((node.kind === 'column' || node.kind === 'field') && node.name === from) {
        const at = words.indexOf(from, node.at)
        record(
          meanings,
          at,
          owner,
          names.of(node).map((each) => each.owner),
        )
        references.add(meanings.get(at))
        hasBareName ||= node.kind === 'column' && node.table === ''
      }
      hasExpansion ||=
        node.kind === 'field' ? node.name === null : node.kind === 'star' && names.isParameter(node.table)
    }
    // In ORDER BY, a bare name can also mean an output column.
    if (hasBareName && (references.size > 1 || hasExpansion)) return null
    // Another column with the new name would make a reference ambiguous, or hide it.
    if (references.has(true) && names.isTaken(to)) return null
  }
  if (words.some((word, at) => word === from && (!meanings.has(at) || words[at + 1] === '.'))) return null
  return replaceTokens(text, (at) => (meanings.get(at) ? printName(to) : undefined), true)
}

/** A new or renamed column of `owner` can hide a parameter or another column, or change a natural join. */
export function mayCaptureName(
  text: string,
  owner: number,
  added: readonly string[],
  names: NameCandidates,
): boolean {
  const labelsOf = (node: Node | SourceSyntax): string[] => {
    // The text does not show which type a function returns.
    if (node.kind === 'function') return [node.alias || node.name]
    const isOwner = 'table' in node && 'alias' in node && names.oidOf(node.table) === owner
    return isOwner ? [node.alias || node.table.name] : []
  }
  return parse(text, 'postgres').some(({ statement }) => {
    const nodes = [...nodesOf(statement)]
    const labels = new Set(nodes.flatMap(labelsOf))
    const isAffected = (node: Node): boolean =>
      node.kind === 'column'
        ? (node.table === '' || labels.has(node.table)) && added.includes(node.name)
        : 'isNatural' in node && node.isNatural === true
    return labels.size > 0 && nodes.some(isAffected)
  })
}

/** `resultType` is the definer of the type to which the text is converted, or null. */
export function withRenamedLabel(
  text: string,
  { owner, from, to }: PartRename,
  names: NameCandidates,
  resultType: number | null,
): string | null {
  const meanings: Meanings = new Map()
  const note = (value: ExpressionSyntax, types: readonly (number | null | undefined)[]): void => {
    if (value.kind === 'literal') record(meanings, value.at, owner, types)
  }
  for (const { statement } of parse(text, 'postgres')) {
    const isPlain = names.enter(statement)
    const typesOf = (node: ExpressionSyntax): (number | null)[] =>
      isPlain ? names.of(node).map(({ type }) => type) : []
    for (const node of nodesOf(statement)) {
      if (node.kind === 'cast' && !node.type.isArray && names.oidOf(node.type) === owner)
        note(node.operand, [owner])
      else if (node.kind === 'binary' && COMPARISONS.includes(node.operator)) {
        note(node.left, typesOf(node.right))
        note(node.right, typesOf(node.left))
      } else if (node.kind === 'in' && !('kind' in node.items)) {
        const types = typesOf(node.operand)
        for (const item of node.items) note(item, types)
      } else if (node.kind === 'insert' || node.kind === 'update') {
        const columns = names.columnsOf(names.oidOf(node.table))
        for (const { column, value } of assignmentsOf(node)) note(value, [columns.get(column.text)?.type])
        if (node.kind === 'update') continue
        const targets =
          node.columns.length > 0 ? node.columns.map(({ text: name }) => name) : [...columns.keys()]
        for (const row of valuesOf(node)?.filter((each) => !each.some(isExpanded)) ?? [])
          for (const [at, value] of row.entries()) note(value, [columns.get(targets[at] ?? '')?.type])
      }
    }
  }
  const strings = mapTokens(text, (token, kind) => (kind === TEXT ? unquote(token, -1, 'postgres') : null))
  // The text is SELECT and one string.
  if (strings.length === 2) record(meanings, 1, owner, [resultType])
  // The constant of an array or row can contain the label, with quotes and escapes.
  const bare = (string: string): string => string.replace(/["\\]/g, '')
  const isUncertain = (string: string | null, at: number): boolean =>
    string === from
      ? !meanings.has(at)
      : string !== null && /^\s*[{([]/.test(string) && bare(string).includes(bare(from))
  if (strings.some(isUncertain)) return null
  return replaceTokens(
    text,
    (at) => (strings[at] === from && meanings.get(at) ? printText(to) : undefined),
    true,
  )
}

function record(
  meanings: Meanings,
  at: number,
  owner: number,
  candidates: readonly (number | null | undefined)[],
): void {
  if (candidates.some((oid) => typeof oid !== 'number')) return
  const answers = new Set(candidates.map((oid) => oid === owner))
  if (answers.size === 1) meanings.set(at, answers.has(true))
}

function assignmentsOf(write: Exclude<WriteSyntax, { readonly kind: 'delete' }>): readonly Assignment[] {
  return write.kind === 'update' ? write.assignments : (write.conflict?.assignments ?? [])
}

function nodesOf(statement: object): ReadonlySet<Node> {
  const nodes = new Set<Node>()
  walkSyntax(statement, null, (node) => nodes.add(node as Node) && null)
  return nodes
}

function mapTokens<T>(text: string, convert: (token: string, kind: number | undefined) => T): T[] {
  const tokens = new SqlTokens()
  tokens.read(text, 'postgres')
  return Array.from({ length: tokens.count }, (_, at) => convert(tokens.slice(at), tokens.kinds[at]))
}
