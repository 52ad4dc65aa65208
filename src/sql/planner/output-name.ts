/** Default names of result columns that have no alias, as PostgreSQL chooses them. */

import type { ExpressionSyntax, SelectItem } from '../parser/query-syntax.ts'

const UNNAMED = '?column?'

export function outputName({ alias, expression }: SelectItem): string {
  return alias === '' ? (nameOf(expression) ?? UNNAMED) : alias
}

function nameOf(syntax: ExpressionSyntax): string | null {
  switch (syntax.kind) {
    case 'column':
    case 'call':
      return syntax.name
    case 'cast':
      return nameOf(syntax.operand) ?? syntax.type.name
    case 'case':
      return (syntax.otherwise === null ? null : nameOf(syntax.otherwise)) ?? 'case'
    case 'array':
    case 'row':
    case 'exists':
    case 'interval':
      return syntax.kind
    default:
      return null
  }
}
