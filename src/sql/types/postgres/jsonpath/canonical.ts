/** The canonical text of SQL/JSON paths, as PostgreSQL prints it. A value of the type jsonpath is this text. */

import { SqlFailure } from '../../../errors/failure.ts'
import { checkPathDepth, parseJsonPath } from './parser.ts'
import { isJsonNumber, type PathAccessor, type PathNode, PRIORITIES, SIGN_PRIORITY } from './syntax.ts'

/** The input function of jsonpath. Throws SqlFailure. */
export function readJsonPath(text: string): string {
  const { isStrict, root } = parseJsonPath(text)
  const body = nodeText(root, 0)
  const canonical =
    (isStrict ? 'strict ' : '') + ('operator' in root || root.kind === 'like_regex' ? `(${body})` : body)
  // Quotes and parentheses were added, and the result must still be within the limits.
  parseJsonPath(canonical)
  return canonical
}

/** Like readJsonPath(), but null for anything that is not a valid path. */
export function tryJsonPath(text: unknown): string | null {
  try {
    return typeof text === 'string' ? readJsonPath(text) : null
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

function priorityOf(node: PathNode): number {
  if (node.kind === 'sign') return SIGN_PRIORITY
  return 'operator' in node ? (PRIORITIES.get(node.operator) as number) : SIGN_PRIORITY + 1
}

function nodeText(node: PathNode, depth: number): string {
  checkPathDepth(depth)
  const plain = (part: PathNode): string => nodeText(part, depth + 1)
  const operand = (part: PathNode): string =>
    'operator' in part && priorityOf(part) <= priorityOf(node) ? `(${plain(part)})` : plain(part)
  switch (node.kind) {
    case 'scalar':
      return node.json
    case 'variable':
      return `$${JSON.stringify(node.name)}`
    case 'chain': {
      const { head, accessors } = node
      const isEnclosed =
        head.kind === 'scalar' ? isJsonNumber(head.json) : 'operator' in head || 'operand' in head
      return (
        (isEnclosed ? `(${plain(head)})` : plain(head)) +
        accessors.map((each) => accessorText(each, plain)).join('')
      )
    }
    case 'sign':
      return node.operator + operand(node.operand)
    case 'arithmetic':
    case 'comparison':
    case 'logic':
      return `${operand(node.left)} ${node.operator} ${operand(node.right)}`
    case 'not':
      return `!(${plain(node.operand)})`
    case 'is unknown':
      return `(${plain(node.operand)}) is unknown`
    case 'exists':
      return `exists (${plain(node.operand)})`
    case 'like_regex': {
      const flags = node.flags && ` flag "${node.flags}"`
      return `${operand(node.operand)} like_regex ${JSON.stringify(node.pattern)}${flags}`
    }
    default:
      return node.kind
  }
}

function accessorText(accessor: PathAccessor, print: (node: PathNode) => string): string {
  switch (accessor.kind) {
    case 'key':
      return `.${JSON.stringify(accessor.name)}`
    case '.**': {
      const levels = [...new Set([accessor.from, accessor.to])]
        .map((level) => (Number.isFinite(level) ? level : 'last'))
        .join(' to ')
      return levels === '0 to last' ? '.**' : `.**{${levels}}`
    }
    case 'subscripts':
      return `[${accessor.ranges.map((range) => range.map(print).join(' to ')).join(',')}]`
    case 'filter':
      return `?(${print(accessor.condition)})`
    case 'method':
      return `.${accessor.name}(${accessor.template === null ? '' : JSON.stringify(accessor.template)})`
    default:
      return accessor.kind
  }
}
