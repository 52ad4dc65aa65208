/**
 * The evaluator of SQL/JSON paths. It works depth first, as PostgreSQL does, which determines the first error and the
 * items before it. A call cannot pause, and a short path can take exponential time, so all work is counted against
 * `limits.sqlCallSteps`. Whatever is kept has been counted too, which bounds the memory.
 */

import { limits } from '../../../../protocol/limits.ts'
import { SqlFailure } from '../../../errors/failure.ts'
import type { JsonObject, JsonTree } from '../../../types/json-tree.ts'
import { checkPathDepth } from '../../../types/postgres/jsonpath/parser.ts'
import {
  isJsonNumber,
  isPredicate,
  negatedJsonNumber,
  type PathAccessor,
  type PathNode,
  type PathOperation,
  type PathPredicate,
  type SqlJsonPath,
} from '../../../types/postgres/jsonpath/syntax.ts'
import { shortened } from '../../../types/value.ts'
import { regexOf } from '../../regex.ts'
import type { Spend } from '../../set-function.ts'
import { calculate, compareItems, itemType, numericMethod, PathFault, stringOf } from './items.ts'

/** Steps (costs.ts) for visiting a node or item, computing an item, and a character of a string or number. */
const [VISIT_STEPS, COMPUTE_STEPS, CHARACTER_STEPS, DIGIT_STEPS] = [50, 1_500, 8, 20]
const SEARCH_STEPS = 500

/** The cost meter must cover the slowest paths, which take this many times as long as usual ones. */
const METERED_FACTOR = 2

/** Null continues with the next item, and anything else ends the search. */
type Outcome = PathFault | 'found' | null
type Emit = (item: JsonTree) => Outcome
type Accessor<Kind> = Extract<PathAccessor, { readonly kind: Kind }>

interface Scope {
  /** The values of @ and `last`. */
  readonly current: JsonTree
  readonly last: number
  /** A missing key or element is no error: in lax mode, and after `.**`. */
  readonly isLenient: boolean
}

export class PathEvaluator {
  readonly #path: SqlJsonPath
  readonly #scope: Scope
  readonly #variables: JsonObject | null
  readonly #spend: Spend
  /** The objects that keyvalue() has seen. */
  readonly #ids = new Map<JsonTree, number>()
  #steps = 0
  #depth = 0

  /** The trees must come from canonical texts. Without `variables`, every variable is null. */
  constructor(path: SqlJsonPath, document: JsonTree, variables: JsonObject | null, spend: Spend) {
    this.#path = path
    this.#scope = { current: document, last: 0, isLenient: !path.isStrict }
    this.#variables = variables
    this.#spend = spend
  }

  exists(isSilent: boolean): boolean | null {
    const found = this.#exists(this.#path.root, this.#scope)
    if (!(found instanceof PathFault)) return found
    if (isSilent) return null
    throw found.failure
  }

  /** The canonical texts of the first items. With `isSilent`, an error only ends the list. */
  items(isSilent: boolean, most = Number.POSITIVE_INFINITY): string[] {
    const texts: string[] = []
    const outcome = this.#evaluate(this.#path.root, this.#scope, (item) => {
      if (texts.length >= most) return null
      const text = typeof item === 'string' ? item : this.#print(item, []).join('')
      this.#charge(text.length * DIGIT_STEPS)
      texts.push(text)
      return null
    })
    if (outcome instanceof PathFault && !isSilent) throw outcome.failure
    return texts
  }

  /** Appends the text of an item to `parts`. Unlike treeText(), it does not sort the keys, which are in order. */
  #print(item: JsonTree, parts: string[]): string[] {
    if (typeof item === 'string') parts.push(item)
    else {
      this.#charge(VISIT_STEPS)
      const isObject = item instanceof Map
      const first = parts.push(isObject ? '{' : '[')
      item.forEach((value: JsonTree, key: string | number) => {
        if (parts.length > first) parts.push(', ')
        if (isObject) parts.push(JSON.stringify(key), ': ')
        this.#print(value, parts)
      })
      parts.push(isObject ? '}' : ']')
    }
    return parts
  }

  readonly #charge: Spend = (steps) => {
    this.#steps += steps
    this.#spend(METERED_FACTOR * steps)
    if (this.#steps > limits.sqlCallSteps)
      throw new SqlFailure('JSON_PATH_LIMIT', [`${limits.sqlCallSteps} steps`, 'sqlCallSteps'])
  }

  /** Charges for reading or writing a scalar. */
  #charged<Item>(item: Item): Item {
    if (typeof item === 'string')
      this.#charge(item.length * (item[0] === '"' ? CHARACTER_STEPS : DIGIT_STEPS))
    return item
  }

  #enter(): void {
    this.#charge(VISIT_STEPS)
    checkPathDepth(++this.#depth)
  }

  #leave<Result>(result: Result): Result {
    this.#depth--
    return result
  }

  #each<Item>(items: Iterable<Item>, visit: (item: Item) => Outcome): Outcome {
    for (const item of items) {
      this.#charge(VISIT_STEPS)
      const outcome = visit(item)
      if (outcome !== null) return outcome
    }
    return null
  }

  /** In lax mode, an array stands for its elements. */
  #unwrap(item: JsonTree, emit: Emit): Outcome {
    return Array.isArray(item) && !this.#path.isStrict ? this.#each(item, emit) : emit(item)
  }

  #collect(node: PathNode, scope: Scope, unwraps = true): JsonTree[] | PathFault {
    const items: JsonTree[] = []
    const add: Emit = (item) => {
      items.push(item)
      return null
    }
    const outcome = this.#evaluate(node, scope, unwraps ? (item) => this.#unwrap(item, add) : add)
    return outcome instanceof PathFault ? outcome : items
  }

  /** Strict mode must see all items, because any of them can be an error. */
  #exists(node: PathNode, scope: Scope): boolean | PathFault {
    if (node.kind === 'sign' && !this.#path.isStrict) {
      const operands = this.#collect(node.operand, scope)
      return operands instanceof PathFault ? operands : operands.some(isJsonNumber)
    }
    let isFound = false
    const outcome = this.#evaluate(node, scope, () => {
      isFound = true
      return this.#path.isStrict ? null : 'found'
    })
    return outcome instanceof PathFault ? outcome : isFound
  }

  #evaluate(node: PathNode, scope: Scope, emit: Emit): Outcome {
    this.#enter()
    return this.#leave(
      isPredicate(node) ? emit(`${this.#test(node, scope)}`) : this.#value(node, scope, emit),
    )
  }

  #value(node: Exclude<PathNode, PathPredicate>, scope: Scope, emit: Emit): Outcome {
    switch (node.kind) {
      case '$':
        return emit(this.#scope.current)
      case '@':
        return emit(scope.current)
      case 'last':
        return emit(`${scope.last}`)
      case 'scalar':
        return emit(node.json)
      case 'variable': {
        this.#charge(node.name.length)
        const value = this.#variables === null ? 'null' : this.#variables.get(node.name)
        if (value === undefined) throw new SqlFailure('JSON_PATH_VARIABLE', [shortened(node.name)])
        return emit(value)
      }
      case 'chain':
        return this.#evaluate(node.head, scope, (item) => this.#follow(node.accessors, 0, item, scope, emit))
      case 'sign': {
        const items = this.#collect(node.operand, scope)
        if (items instanceof PathFault) return items
        return this.#each(items, (item) => {
          if (!isJsonNumber(item)) return new PathFault('JSON_PATH_SIGN', node.operator)
          return emit(node.operator === '-' ? negatedJsonNumber(this.#charged(item)) : item)
        })
      }
      case 'arithmetic':
        return this.#emitComputed(this.#arithmetic(node, scope), emit)
    }
  }

  #emitComputed(result: JsonTree | PathFault, emit: Emit): Outcome {
    this.#charge(COMPUTE_STEPS)
    return result instanceof PathFault ? result : emit(this.#charged(result))
  }

  #arithmetic({ operator, left, right }: PathOperation, scope: Scope): string | PathFault {
    const lefts = this.#collect(left, scope)
    if (lefts instanceof PathFault) return lefts
    const rights = this.#collect(right, scope)
    if (rights instanceof PathFault) return rights
    const [a, b] = [singleNumber(lefts), singleNumber(rights)]
    if (a !== null && b !== null) return calculate(operator, this.#charged(a), this.#charged(b))
    return new PathFault(
      'JSON_PATH_SINGLETON',
      `${a === null ? 'left' : 'right'} operand of jsonpath operator ${operator} is not a single numeric value`,
    )
  }

  #follow(accessors: readonly PathAccessor[], at: number, item: JsonTree, scope: Scope, emit: Emit): Outcome {
    const accessor = accessors[at]
    if (accessor === undefined) return emit(item)
    this.#enter()
    const inner =
      accessor.kind === '.**' ? { current: scope.current, last: scope.last, isLenient: true } : scope
    return this.#leave(
      this.#access(accessor, item, scope, (next) => this.#follow(accessors, at + 1, next, inner, emit)),
    )
  }

  #access(accessor: PathAccessor, item: JsonTree, scope: Scope, emit: Emit): Outcome {
    const { last, isLenient } = scope
    switch (accessor.kind) {
      case 'key':
        return this.#unwrap(item, (object) => {
          this.#charge(accessor.name.length)
          const value = object instanceof Map ? object.get(accessor.name) : undefined
          if (value !== undefined) return emit(value)
          return isLenient
            ? null
            : new PathFault(
                'JSON_PATH_MISMATCH',
                `JSON ${itemType(object)} does not contain key "${shortened(accessor.name)}"`,
              )
        })
      case '.*':
        return this.#unwrap(item, (object) => {
          if (object instanceof Map) return this.#each(object.values(), emit)
          return isLenient ? null : new PathFault('JSON_PATH_NOT_OBJECT', 'wildcard member accessor')
        })
      case '[*]':
        return this.#asArray(item, scope, 'wildcard array accessor', (elements) => this.#each(elements, emit))
      case 'subscripts':
        return this.#asArray(item, scope, 'array accessor', (elements) =>
          this.#each(accessor.ranges, (range) => this.#slice(range, elements, scope, emit)),
        )
      case '.**':
        return this.#each(descendants(item, accessor), (found) => (found === null ? null : emit(found)))
      case 'filter':
        return this.#unwrap(item, (current) =>
          this.#test(accessor.condition, { current, last, isLenient }) ? emit(current) : null,
        )
      case 'method':
        return this.#method(accessor.name, item, scope, emit)
    }
  }

  /** In lax mode, any other item stands for an array of itself. */
  #asArray(
    item: JsonTree,
    { isLenient }: Scope,
    what: string,
    use: (elements: JsonTree[]) => Outcome,
  ): Outcome {
    if (Array.isArray(item)) return use(item)
    if (!this.#path.isStrict) return use([item])
    return isLenient ? null : new PathFault('JSON_PATH_NOT_ARRAY', what)
  }

  #slice(
    range: readonly PathNode[],
    elements: JsonTree[],
    { current, isLenient }: Scope,
    emit: Emit,
  ): Outcome {
    const last = elements.length - 1
    const bounds: number[] = []
    for (const node of range) {
      const items = this.#collect(node, { current, last, isLenient }, false)
      if (items instanceof PathFault) return items
      const number = this.#charged(singleNumber(items))
      if (number === null) return new PathFault('JSON_PATH_SUBSCRIPT', 'not a single numeric value')
      const index = Number.parseInt(number, 10)
      if (index !== (index | 0)) return new PathFault('JSON_PATH_SUBSCRIPT', 'out of integer range')
      bounds.push(index)
    }
    const [from = 0, to = from] = bounds
    if (!isLenient && (from < 0 || from > to || to > last))
      return new PathFault('JSON_PATH_SUBSCRIPT', 'out of bounds')
    const chosen = elements.slice(Math.max(from, 0), Math.max(to + 1, 0))
    this.#charge(CHARACTER_STEPS * chosen.length)
    return this.#each(chosen, emit)
  }

  #method(name: string, item: JsonTree, scope: Scope, emit: Emit): Outcome {
    switch (name) {
      case 'type':
        return emit(`"${itemType(item)}"`)
      case 'size':
        return this.#asArray(item, scope, 'item method .size()', ({ length }) => emit(`${length}`))
      case 'keyvalue':
        return this.#unwrap(item, (object) => this.#keyValues(object, emit))
      case 'datetime':
        throw new SqlFailure('NOT_SUPPORTED', [
          'the jsonpath method .datetime()',
          'extract the string, and cast it',
        ])
      default:
        return this.#unwrap(item, (each) =>
          this.#emitComputed(numericMethod(name, this.#charged(each)), emit),
        )
    }
  }

  #keyValues(object: JsonTree, emit: Emit): Outcome {
    if (!(object instanceof Map)) return new PathFault('JSON_PATH_NOT_OBJECT', 'item method .keyvalue()')
    const id = this.#ids.get(object) ?? this.#ids.size
    this.#ids.set(object, id)
    return this.#each(object, ([key, value]) =>
      this.#emitComputed(
        new Map(Object.entries({ id: `${id}`, key: this.#charged(JSON.stringify(key)), value })),
        emit,
      ),
    )
  }

  /** Null means unknown. */
  #test(node: PathPredicate, scope: Scope): boolean | null {
    this.#enter()
    return this.#leave(this.#truth(node, scope))
  }

  #truth(node: PathPredicate, scope: Scope): boolean | null {
    switch (node.kind) {
      case 'logic': {
        const decisive = node.operator === '||'
        const left = this.#test(node.left, scope)
        if (left === decisive) return left
        const right = this.#test(node.right, scope)
        return right === !decisive ? left : right
      }
      case 'not': {
        const truth = this.#test(node.operand, scope)
        return truth === null ? null : !truth
      }
      case 'is unknown':
        return this.#test(node.operand, scope) === null
      case 'exists': {
        const found = this.#exists(node.operand, scope)
        return found instanceof PathFault ? null : found
      }
      case 'comparison': {
        const lefts = this.#collect(node.left, scope)
        const rights =
          lefts instanceof PathFault
            ? lefts
            : this.#collect(node.right, scope, node.operator !== 'starts with')
        if (rights instanceof PathFault) return null
        return this.#any(lefts, (a) =>
          this.#any(rights, (b) => compareItems(node.operator, this.#charged(a), this.#charged(b))),
        )
      }
      case 'like_regex': {
        this.#charge(COMPUTE_STEPS + CHARACTER_STEPS * node.pattern.length)
        const regex = regexOf(node.pattern, regexOptions(node.flags), this.#charge)
        return this.#any(this.#collect(node.operand, scope), (item) => {
          this.#charge(SEARCH_STEPS)
          const text = stringOf(this.#charged(item))
          return text === null ? null : regex.test(text, this.#charge)
        })
      }
    }
  }

  /** If some items pass and others are unknown, the result is true in lax mode, and unknown in strict mode. */
  #any(items: JsonTree[] | PathFault, test: (item: JsonTree) => boolean | null): boolean | null {
    if (items instanceof PathFault) return null
    let result: boolean | null = false
    for (const item of items) {
      this.#charge(VISIT_STEPS)
      const truth = test(item)
      if (truth === (this.#path.isStrict ? null : true)) return truth
      if (truth !== false) result = truth
    }
    return result
  }
}

function singleNumber(items: readonly JsonTree[]): string | null {
  return items.length === 1 && isJsonNumber(items[0]) ? items[0] : null
}

/** Translates XQuery's flags into PostgreSQL's option letters. */
function regexOptions(flags: string): string {
  const [isDotAll, isMultiline] = [flags.includes('s'), flags.includes('m')]
  const lines = isMultiline ? (isDotAll ? 'w' : 'n') : isDotAll ? 's' : 'p'
  return (flags.includes('i') ? 'i' : '') + (flags.includes('q') ? 'q' : lines)
}

/** In document order, with null for each item that is only passed through. `{last}` selects the scalars. */
function* descendants(item: JsonTree, { from, to }: Accessor<'.**'>): Generator<JsonTree | null> {
  const wantsLeaves = from === to && !Number.isFinite(from)
  const open: Iterator<JsonTree>[] = [[item].values()]
  while (open.length > 0) {
    const level = open.length - 1
    const next = (open[level] as Iterator<JsonTree>).next()
    if (next.done) open.pop()
    else {
      const { value } = next
      yield level >= from || (wantsLeaves && level > 0 && typeof value === 'string') ? value : null
      if (typeof value !== 'string' && level < to) open.push(value.values())
    }
  }
}
