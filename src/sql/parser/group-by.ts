/** Grammar of GROUP BY: expressions, select list positions, ROLLUP, CUBE and GROUPING SETS. */

import type { ExpressionSyntax, GroupingElement, SelectSyntax } from './query-syntax.ts'
import { checkList } from './statement-size.ts'
import type { TokenReader } from './token-reader.ts'
import { withoutByteCollation } from './types.ts'

/** Parses what follows the word GROUP. */
export function parseGroupBy(reader: TokenReader): Pick<SelectSyntax, 'group' | 'groupingSets'> {
  reader.expect('by')
  const { at } = reader
  const isDistinct = !reader.take('all') && reader.take('distinct')
  const group: ExpressionSyntax[] = []
  const elements = parseElements(reader, group)
  checkList(reader, 'group by', group.length)
  const isPlain = elements.every((element) => element.kind === 'keys' && element.keys.length > 0)
  return {
    group: isPlain ? reader.targets(group) : group,
    groupingSets: isPlain ? null : { elements, isDistinct, at },
  }
}

/** Appends the expressions of the elements to `group`. */
function parseElements(reader: TokenReader, group: ExpressionSyntax[]): GroupingElement[] {
  const elements: GroupingElement[] = []
  do elements.push(parseElement(reader, group))
  while (reader.take(','))
  return elements
}

function parseElement(reader: TokenReader, group: ExpressionSyntax[]): GroupingElement {
  const { word } = reader
  if ((word === 'rollup' || word === 'cube') && reader.takeAll(`${word} (`)) {
    const items = reader.expressions().map((item) => addKeys(reader, item, group))
    reader.expect(')')
    return { kind: word, items }
  }
  if (word === 'grouping' && reader.takeAll('grouping sets')) {
    reader.expect('(')
    reader.enter()
    const elements = parseElements(reader, group)
    reader.leave()
    reader.expect(')')
    return { kind: 'sets', elements }
  }
  const isEmpty = word === '(' && reader.takeAll('( )')
  return { kind: 'keys', keys: isEmpty ? [] : addKeys(reader, reader.expression(), group) }
}

/** Appends a, or both a and b of (a, b), to `group`, and returns their indexes. */
function addKeys(reader: TokenReader, key: ExpressionSyntax, group: ExpressionSyntax[]): number[] {
  if (key.kind === 'row') return key.items.flatMap((item) => addKeys(reader, item, group))
  return [group.push(ordinalOf(reader, key)) - 1]
}

/** Turns an integer literal into a select list position, which is part of the statement's shape and not an input. */
export function ordinalOf(reader: TokenReader, expression: ExpressionSyntax): ExpressionSyntax {
  const bare = withoutByteCollation(expression)
  if (bare.kind !== 'literal') return expression
  const { index, at } = bare
  const literal = reader.literals[index]
  if (literal?.kind !== 'integer') return expression
  if (index === reader.literals.length - 1) {
    reader.literals.pop()
    reader.literalTokens.pop()
  } else {
    // Later literals keep their indexes, so this one stays as an unused constant.
    reader.literalTokens[index] = -1
  }
  return {
    kind: 'ordinal',
    number: Number(literal.text),
    ...(bare !== expression && { hasCollate: true }),
    at,
  }
}
