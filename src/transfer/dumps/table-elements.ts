/** Table elements: the columns and constraints in a CREATE TABLE of pg_dump, and what a table inherits of them. */
import { type DumpToken, firstList, type LexedStatement, type ListItem, spanText } from './dump-lexer.ts'

export interface TableElement extends ListItem {
  /** As it is written. It is '' for a constraint without a name. */
  readonly name: string
  /** The type of a column under '', and its clauses under their first words. A constraint has none. */
  readonly clauses: ReadonlyMap<string, string> | null
}

const CONSTRAINTS = new Set(['constraint', 'check', 'primary', 'unique', 'foreign', 'exclude', 'not'])
const CLAUSES = new Set([...CONSTRAINTS, 'collate', 'default', 'generated', 'references'])
const NOT_INHERITED = / NO INHERIT$/

/** EXCLUDE is not reserved, so pg_dump writes a column of that name without quotes. */
export function isConstraint([first, second]: readonly DumpToken[]): boolean {
  if (first?.word === 'exclude') return second?.word === 'using' || second?.word === '('
  return CONSTRAINTS.has(first?.word ?? '')
}

export function isColumn({ clauses }: TableElement): boolean {
  return clauses !== null
}

/** Cuts a column definition after its name into the type, which may be empty, and the clauses that follow it. */
export function columnClauses(tokens: readonly DumpToken[]): DumpToken[][] {
  const clauses: DumpToken[][] = [[]]
  let depth = 0
  for (const [at, token] of tokens.entries()) {
    const { word } = token
    const isContinued =
      ['by', '.', 'is'].includes(tokens[at - 1]?.word ?? '') || tokens[at - 2]?.word === 'constraint'
    if (depth === 0 && CLAUSES.has(word) && !isContinued) clauses.push([])
    depth += Number(word === '(' || word === 'case') - Number(word === ')' || word === 'end')
    clauses.at(-1)?.push(token)
  }
  return clauses
}

export function elementsOf({ text, tokens }: LexedStatement): TableElement[] {
  if (!tokens.some(({ word }) => word === '(')) return []
  return firstList(tokens).items.map((item) => {
    const [first, second] = item as [DumpToken, DumpToken?]
    const element = { line: first.line, text: spanText(text, item) }
    if (isConstraint(item))
      return { ...element, name: first.word === 'constraint' ? `${second?.text}` : '', clauses: null }
    const clauses = columnClauses(item.slice(1)).flatMap((clause, at): [string, string][] => {
      const kind = clause[clause[0]?.word === 'constraint' ? 2 : 0]?.word
      return kind === undefined ? [] : [[at === 0 ? '' : kind, spanText(text, clause)]]
    })
    return { ...element, name: first.text, clauses: new Map(clauses) }
  })
}

/** As in PostgreSQL, the inherited columns come first, and definitions of one name are merged. */
export function inherited(
  ofParents: readonly TableElement[],
  own: readonly TableElement[],
): readonly TableElement[] {
  if (ofParents.length === 0) return own
  const merged = new Map<string, TableElement>()
  const passed = ofParents.filter((element) => isColumn(element) || !NOT_INHERITED.test(element.text))
  for (const element of [...passed, ...own]) {
    const key = `${isColumn(element)} ${element.name || element.text}`
    const before = merged.get(key)
    if (before?.clauses == null || element.clauses === null) merged.set(key, element)
    else {
      const clauses = new Map([...before.clauses, ...element.clauses])
      merged.set(key, { ...before, clauses, text: [before.name, ...clauses.values()].join(' ') })
    }
  }
  return [...merged.values()]
}

/** Names the constraints of a partition that its parent lacks. */
export function constraintsBeyond(
  own: readonly TableElement[],
  ofParent: readonly TableElement[],
): ListItem[] {
  return own.flatMap(({ line, name, text, clauses }) => {
    const same = ofParent.find((other) => other.name === name && isColumn(other) === (clauses !== null))
    if (clauses === null) return same === undefined ? [{ line, text: name || text }] : []
    return clauses.has('not') && !same?.clauses?.has('not') ? [{ line, text: `NOT NULL on ${name}` }] : []
  })
}
