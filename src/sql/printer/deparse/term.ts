/**
 * Terms: printed expressions, and where PostgreSQL puts parentheses around them. In the plain style every operation has
 * its own. In the pretty style an operand gets them, unless one of a few rules shows them to be needless.
 */

import type { SqlType } from '../../types/sql-type.ts'
import type { TextLayout } from './layout.ts'

/**
 * keyword: a special form that looks like a call, such as COALESCE. test: IS …, or a subquery. quantified: ANY or ALL
 * of an array. conversion: a cast for which PostgreSQL has a function. relabeling: any other cast.
 */
export type TermKind =
  | 'column'
  | 'constant'
  | 'call'
  | 'keyword'
  | 'atom'
  | 'operator'
  | 'test'
  | 'quantified'
  | 'and'
  | 'or'
  | 'not'
  | 'conversion'
  | 'relabeling'

export interface PrintedTerm {
  readonly kind: TermKind
  readonly type: SqlType
  readonly text: TextLayout
  /** Of an infix operator. */
  readonly symbol?: string
  /** Of a column: the name that a select list gives it without AS. */
  readonly columnName?: string
  /** Of a whole row: the name of its type. */
  readonly rowType?: string
  /** It is a scalar subquery. */
  readonly isSubquery?: boolean
  /** It is ROW(…), which a cast follows without parentheses. */
  readonly isRow?: boolean
  /** Of a cast. */
  readonly operand?: PrintedTerm
  readonly isImplicit?: boolean
  /** Of a constant: its text without the type. */
  readonly bare?: string
  /** Of a string or NULL that has no type yet. */
  readonly literal?: string | null
}

export interface NamedTerm {
  readonly term: PrintedTerm
  readonly name: string
}

/** What a term is an operand of. */
export interface TermParent extends Pick<PrintedTerm, 'kind' | 'symbol'> {
  readonly isFirst?: boolean
}

const ARITHMETIC: ReadonlyMap<string | undefined, number> = new Map([
  ['+', 1],
  ['-', 1],
  ['*', 2],
  ['/', 2],
  ['%', 2],
])

/** Whether the pretty style omits the parentheses. */
export function standsAlone(term: PrintedTerm, parent: TermParent): boolean {
  const isUnderLogic = parent.kind === 'and' || parent.kind === 'or' || parent.kind === 'not'
  switch (term.kind) {
    case 'operator': {
      const [own, outer] = [ARITHMETIC.get(term.symbol), ARITHMETIC.get(parent.symbol)]
      if (own === undefined || outer === undefined) return isUnderLogic
      return own > outer || (own === outer && parent.isFirst === true)
    }
    case 'test':
      return isUnderLogic
    case 'and':
    case 'not':
      return parent.kind === 'and' || parent.kind === 'or'
    case 'or':
      return parent.kind === 'or'
    case 'relabeling':
      return standsAlone(term.operand as PrintedTerm, term)
    default:
      return term.kind !== 'quantified'
  }
}
