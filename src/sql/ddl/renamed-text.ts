/** Rewriting of a routine's default or unquoted body after a rename (F1). All names in such a text are qualified. */

import { SqlFailure } from '../errors/failure.ts'
import { foldName } from '../names/name-match.ts'
import { printName } from '../names/print-name.ts'
import { TEXT } from '../parser/lexer.ts'
import { unquote } from '../parser/literals.ts'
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
  /** Objects of different kinds can have the same name. Relations count as types. */
  readonly kind: 'type' | 'routine' | 'index'
  readonly from: NameInSchema
  readonly to: NameInSchema
}

type NamingSyntax = ExpressionSyntax | SourceSyntax | WriteSyntax | (Name & { kind?: undefined })

/** The new names, by kind and old name. */
type Targets = ReadonlyMap<string, NameInSchema>

const NAME = String.raw`(?:"(?:[^"]|""){1,255}"|[^\s".,()[]+)`
const NAME_IN_CONSTANT = new RegExp(String.raw`(?<=^|[(,])${NAME}\.${NAME}(?=$|[(),[])`, 'g')

const qualified = ({ schema, name }: NameInSchema): string => `${printName(schema)}.${printName(name)}`

/** Returns null if the new names could change what the statements mean. */
export function renamedText(text: string, renames: readonly ObjectRename[]): string | null {
  try {
    const targets = new Map(renames.map(({ kind, from, to }) => [`${kind} ${qualified(from)}`, to]))
    const names = newNames(text, targets)
    const result = names && replaceNames(text, names, targets)
    // Some forms, such as TABLE t, take no alias.
    if (result !== null) parse(result, 'postgres')
    return result
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

/** The replacements for tables, types, routines and constraints, by token number. */
function newNames(text: string, targets: Targets): ReadonlyMap<number, string> | null {
  const find = (
    schema: string,
    name: string,
    kind: ObjectRename['kind'] = 'type',
  ): NameInSchema | undefined => targets.get(`${kind} ${qualified({ schema, name })}`)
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
    if (node.kind === 'call') replace(node.at, node.name, find(node.schema ?? '', node.name, 'routine'))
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
    if (node.kind === 'insert' && node.conflict?.constraint) {
      const to = find(node.table.namespace, node.conflict.constraint, 'index')
      // The name follows the words ON CONFLICT ON CONSTRAINT.
      if (to !== undefined) names.set(node.conflict.at + 4, printName(to.name))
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

/** Also replaces constants such as 't'::regclass. Returns null if a string with an old name is not clearly one. */
function replaceNames(text: string, names: ReadonlyMap<number, string>, targets: Targets): string | null {
  let isSafe = true
  const result = replaceTokens(
    text,
    (at, tokens) => {
      if (tokens.kinds[at] !== TEXT) return names.get(at)
      const pair = (first: number): string =>
        first >= 0 && first + 1 < tokens.count ? foldName(tokens.slice(first) + tokens.slice(first + 1)) : ''
      const cast = /^(?:next|curr|set)val\($/.test(pair(at - 2)) ? '::regclass' : pair(at + 1)
      const old = unquote(tokens.slice(at), at, 'postgres')
      const constant = old.replace(NAME_IN_CONSTANT, (name, offset: number) => {
        const [type, routine, index] = ['type', 'routine', 'index'].map((kind) =>
          targets.get(`${kind} ${name}`),
        )
        let to = type
        if (cast === '::regclass') to ??= index
        else if (cast === '::regproc' || cast === '::regprocedure') to = offset === 0 ? routine : type
        else if (cast !== '::regtype') isSafe &&= (type ?? routine ?? index) === undefined
        return to === undefined ? name : qualified(to)
      })
      return constant === old ? undefined : printText(constant)
    },
    true,
  )
  return isSafe ? result : null
}
