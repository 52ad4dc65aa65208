/** Rewriting of a routine's default or unquoted body after a rename (F1). All names in such a text are qualified. */

import { SqlFailure } from '../errors/failure.ts'
import { printName } from '../names/print-name.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax, Name, SourceSyntax, WriteSyntax } from '../parser/query-syntax.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import { typesNamedIn, walkSyntax } from '../parser/walk.ts'
import { printText } from '../printer/expression.ts'

interface NameInSchema {
  readonly schema: string
  readonly name: string
}

export interface ObjectRename {
  readonly isRoutine: boolean
  readonly from: NameInSchema
  readonly to: NameInSchema
}

type NamingSyntax = ExpressionSyntax | SourceSyntax | WriteSyntax | (Name & { kind?: undefined })

const qualified = ({ schema, name }: NameInSchema): string => `${printName(schema)}.${printName(name)}`

/** Returns null if the new names could change what the statements mean. */
export function renamedText(text: string, renames: readonly ObjectRename[]): string | null {
  try {
    const names = newNames(text, renames)
    const result = names && replaceNames(text, names, renames)
    // Some forms, such as TABLE t, take no alias.
    if (result !== null) parse(result, 'postgres')
    return result
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

/** The replacements for tables, types and routines, by token number. */
function newNames(text: string, renames: readonly ObjectRename[]): ReadonlyMap<number, string> | null {
  const targets = new Map(renames.map(({ isRoutine, from, to }) => [`${isRoutine} ${qualified(from)}`, to]))
  const find = (schema: string, name: string, isRoutine = false): NameInSchema | undefined =>
    targets.get(`${isRoutine} ${qualified({ schema, name })}`)
  const names = new Map<number, string>()
  // A call or cast gives its name to a column, and a table without an alias to a source.
  const [changed, used] = [new Set<string>(), new Set<string>()]
  const [aliases, otherTables] = [new Set<string>(), new Set<string>()]
  let isSafe = true
  const replace = (at: number, name: string, to: NameInSchema | undefined): void => {
    if (to === undefined) return
    names.set(at, qualified(to))
    if (to.name !== name) changed.add(name).add(to.name)
  }
  const statements = parse(text, 'postgres').map(({ statement }) => statement)
  walkSyntax(statements, null, (given) => {
    const node = given as NamingSyntax
    if (node.kind === 'call') replace(node.at, node.name, find(node.schema ?? '', node.name, true))
    else if (node.kind === 'column' || node.kind === 'star') {
      used.add(node.table)
      isSafe &&= find(node.namespace ?? '', node.table) === undefined
    } else if ('table' in node && 'alias' in node) {
      const { namespace, name, at } = node.table
      const to = find(namespace, name)
      const needsAlias = node.alias === '' && to?.name !== name
      if (needsAlias) (to === undefined ? otherTables : aliases).add(name)
      if (to !== undefined) names.set(at, qualified(to) + (needsAlias ? ` AS ${printName(name)}` : ''))
    }
    if (node.kind === 'column' || node.kind === 'field') used.add(node.name ?? '')
    else if (node.kind === undefined && 'text' in node) used.add(node.text)
    return null
  })
  for (const { namespace = '', name, at } of typesNamedIn(statements)) {
    replace(at, name, find(namespace, name))
    isSafe &&= !name.startsWith('_') || find(namespace, name.slice(1)) === undefined
  }
  // A whole row and a natural join use the names of columns without spelling them.
  const usesAll = changed.size > 0 && (/\bnatural\b/i.test(text) || usesWholeRow(statements))
  const hasConflict =
    [...changed].some((name) => used.has(name)) || [...aliases].some((name) => otherTables.has(name))
  return isSafe && !usesAll && !hasConflict ? names : null
}

/** Whether the whole row of a subquery or function may be a value. */
function usesWholeRow(statements: object): boolean {
  const [sources, values] = [new Set<string>(), new Set<string>()]
  walkSyntax(statements, null, (given) => {
    const node = given as NamingSyntax
    if (node.kind === 'star' && node.table !== '') values.add(node.table)
    else if (node.kind === 'column' && node.table === '') values.add(node.name)
    else if (node.kind === 'query' || node.kind === 'function') sources.add(node.alias)
    else if (node.kind === 'table' && node.table.namespace === '') sources.add(node.alias || node.table.name)
    return null
  })
  return [...sources].some((name) => values.has(name))
}

/** Also replaces regclass constants. Returns null if a string with an old name is not clearly one. */
function replaceNames(
  text: string,
  names: ReadonlyMap<number, string>,
  renames: readonly ObjectRename[],
): string | null {
  const literal = (name: NameInSchema): string => printText(qualified(name))
  const literals = new Map(
    renames.filter(({ isRoutine }) => !isRoutine).map(({ from, to }) => [literal(from), literal(to)]),
  )
  let isSafe = true
  const result = replaceTokens(
    text,
    (at, tokens) => {
      const other = literals.get(tokens.slice(at))
      if (other === undefined) return names.get(at)
      const pair = (first: number): string =>
        first >= 0 && first + 1 < tokens.count ? tokens.slice(first) + tokens.slice(first + 1) : ''
      isSafe &&= /^(?:next|curr|set)val\($/i.test(pair(at - 2)) || /^::regclass$/i.test(pair(at + 1))
      return other
    },
    true,
  )
  return isSafe ? result : null
}
