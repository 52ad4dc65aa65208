/**
 * The functions and operators of the extension ltree (F46). Matching never backtracks, so its work is at most the
 * product of the lengths of its operands, which is charged first.
 */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext } from '../../expression/expression.ts'
import { checkFlat } from '../../types/array-shape.ts'
import {
  type LabelPattern,
  type LqueryItem,
  type LtreeValue,
  labelsOf,
  lqueryItems,
  ltxtquerySteps,
  pathOf,
  readLtree,
} from '../../types/kinds/ltree.ts'
import { isList, type Value } from '../../types/value.ts'
import { lowerCase } from '../case-mapping.ts'
import { define, ofExtension, type SqlFunction, strict, strictInContext } from '../function.ts'
import { rememberingLast } from '../last-result.ts'
import type { FunctionSet } from './function-set.ts'

type Operand = LtreeValue | readonly (LtreeValue | null)[]

/** `other` is a path or a query, depending on the test. */
type PathTest = (other: LtreeValue) => (path: LtreeValue) => boolean

const SPLITTING = { steps: { call: 1_000, character: 40 } }
const PARSING = { steps: { call: 1_500, character: 300 } }
/** Steps for testing one path against one query, and for each pair of their characters. */
const STEPS = { test: 200, characters: 10 }

function startsWith({ text }: LtreeValue, { text: ancestor }: LtreeValue): boolean {
  return ancestor === '' || (text.startsWith(ancestor) && (text[ancestor.length] ?? '.') === '.')
}

/** A label or a word in the four forms that modifiers can ask for. Each is computed once, when it is first needed. */
class Label {
  readonly #text: string
  readonly #forms: (readonly string[] | undefined)[] = []

  constructor(text: string) {
    this.#text = text
  }

  parts(isFolded: boolean, isSplit: boolean): readonly string[] {
    const form = 2 * Number(isFolded) + Number(isSplit)
    if (this.#forms[form] === undefined) {
      const text = isFolded ? lowerCase(this.#text) : this.#text
      this.#forms[form] = isSplit ? text.split('_').filter((part) => part !== '') : [text]
    }
    return this.#forms[form]
  }
}

type LabelTest = (label: Label) => boolean

function testOf({ word, modifiers }: LabelPattern): LabelTest {
  const [isSplit = false, isFolded = false, isPrefix] = [...'%@*'].map((each) => modifiers.includes(each))
  const wanted = new Label(word).parts(isFolded, isSplit)
  return (label) => {
    const parts = label.parts(isFolded, isSplit)
    return wanted.every((each) => parts.some((part) => (isPrefix ? part.startsWith(each) : part === each)))
  }
}

const splitPath = (path: LtreeValue): Label[] => labelsOf(path).map((text) => new Label(text))

/** For each item, it finds all the numbers of labels that the items so far can take. */
function matchesItems(labels: readonly Label[], items: readonly [LqueryItem, LabelTest[]][]): boolean {
  let ends = [0]
  for (const [{ isNegated, least, most }, tests] of items) {
    const starts = ends
    ends = []
    let end = 0
    // The labels from the current start up to here match the item.
    let matched = 0
    const takes = (label: Label | undefined): boolean =>
      label !== undefined && tests.some((test) => test(label)) !== isNegated
    for (const start of starts) {
      matched = Math.max(matched, start)
      while (matched < start + most && takes(labels[matched])) matched++
      for (end = Math.max(end, start + least); end <= matched; end++) ends.push(end)
    }
  }
  return ends.at(-1) === labels.length
}

function meetsSteps(labels: readonly Label[], steps: readonly (LabelTest | string)[]): boolean {
  const stack: boolean[] = []
  for (const step of steps) {
    if (typeof step !== 'string') stack.push(labels.some(step))
    else if (step === '!') stack.push(!stack.pop())
    else {
      const [right = false, left = false] = [stack.pop(), stack.pop()]
      stack.push(step === '&' ? left && right : left || right)
    }
  }
  return stack[0] === true
}

const compiledLquery = rememberingLast((text) => {
  const items = lqueryItems(text).map((item): [LqueryItem, LabelTest[]] => [item, item.patterns.map(testOf)])
  return (path: LtreeValue) => matchesItems(splitPath(path), items)
})

const compiledLtxtquery = rememberingLast((text) => {
  const steps = ltxtquerySteps(text).map((step) => (typeof step === 'string' ? step : testOf(step)))
  return (path: LtreeValue) => meetsSteps(splitPath(path), steps)
})

const matchesLquery: PathTest = ({ text }) => compiledLquery(text)
const matchesLtxtquery: PathTest = ({ text }) => compiledLtxtquery(text)
const isAncestor: PathTest = (other) => (path) => startsWith(other, path)
const isDescendant: PathTest = (other) => (path) => startsWith(path, other)

function itemsOf(operand: Operand): readonly LtreeValue[] {
  if (!isList(operand as Value)) return [operand as LtreeValue]
  const items = operand as readonly (LtreeValue | null)[]
  checkFlat(items, 'array must be one-dimensional')
  if (items.includes(null)) throw new SqlFailure('NULL_IN_VECTOR')
  return items as readonly LtreeValue[]
}

/** Charges for comparing every part of `paths` with every part of `others`, and refuses what would take too long. */
function chargePairs(
  context: StatementContext,
  name: string,
  paths: readonly LtreeValue[],
  others: readonly LtreeValue[],
): void {
  const lengthOf = (all: readonly LtreeValue[]): number =>
    all.reduce((sum, { extent }) => sum + extent + 4, 0)
  const steps =
    STEPS.test * paths.length * others.length + STEPS.characters * lengthOf(paths) * lengthOf(others)
  if (steps > limits.sqlCallSteps) throw new SqlFailure('CALL_TOO_SLOW', [name])
  context.spend?.(steps)
}

/** The first path for which the test holds with any of the others. */
function firstMatch(
  context: StatementContext,
  test: PathTest,
  left: Operand,
  right: Operand,
): LtreeValue | null {
  const [paths, others] = [itemsOf(left), itemsOf(right)]
  if (test === matchesLquery || test === matchesLtxtquery) chargePairs(context, 'ltq_regex', paths, others)
  let first = paths.length
  for (const other of others) {
    const found = paths.findIndex(test(other))
    if (found !== -1) first = Math.min(first, found)
  }
  return paths[first] ?? null
}

/**
 * Defines a test between a path and `other`: for a path and for an array of paths on the left, for both on the right,
 * and the operator that returns the first match in an array. `names` has those of the five, or `-` for none. Each test
 * can also be written with a caret before its operator.
 */
function matching(first: number, other: string, test: PathTest, names: string): SqlFunction[] {
  const traits = other === 'ltree' ? SPLITTING : PARSING
  const holds = strictInContext((context, a: Operand, b: Operand) => firstMatch(context, test, a, b) !== null)
  const commuted = strictInContext(
    (context, a: Operand, b: Operand) => firstMatch(context, test, b, a) !== null,
  )
  const extracts = strictInContext((context, a: Operand, b: Operand) => firstMatch(context, test, a, b))
  const forms = [
    [`ltree ${other} -> boolean`, holds],
    [`ltree[] ${other} -> boolean`, holds],
    [`${other} ltree -> boolean`, commuted],
    [`${other} ltree[] -> boolean`, commuted],
    [`ltree[] ${other} -> ltree`, extracts],
  ] as const
  const called = names.split(' ')
  return forms.flatMap(([signature, compile], at) => {
    const [symbol = '', name = symbol] = called[at]?.split(',') ?? []
    if (symbol === '' || symbol === '-') return []
    return define(
      first + at,
      [symbol, ...(at < 4 ? [`^${symbol}`] : []), name].join(),
      signature,
      compile,
      traits,
    )
  })
}

function between(labels: readonly string[], start: number, end: number): LtreeValue {
  if (start < 0 || start >= labels.length || start > end)
    throw new SqlFailure('INVALID_ARGUMENT', ['invalid positions'])
  return pathOf(labels.slice(start, end))
}

/** Negative numbers count from the end. As in PostgreSQL, a start before the path does so once more. */
function subpath(path: LtreeValue, offset: number, length?: number): LtreeValue {
  const labels = labelsOf(path)
  let start = offset
  for (let round = 0; round < 2 && start < 0; round++) start += labels.length
  const count = length ?? labels.length
  return between(labels, start, count < 0 ? labels.length + count : start + count)
}

function indexOf(context: StatementContext, path: LtreeValue, part: LtreeValue, offset = 0): number {
  chargePairs(context, 'index', [path], [part])
  const [labels, wanted] = [labelsOf(path), labelsOf(part)]
  const from = offset < 0 ? labels.length + offset : offset
  return labels.findIndex(
    (_label, start) =>
      start >= from && wanted.length > 0 && wanted.every((each, at) => each === labels[start + at]),
  )
}

/** The longest path that is a proper ancestor of all. */
function commonAncestor(paths: readonly LtreeValue[]): LtreeValue | null {
  const [first, ...others] = paths.map((path) => labelsOf(path).slice(0, -1))
  if (first === undefined || paths.some(({ text }) => text === '')) return null
  const end = first.findIndex((label, at) => others.some((labels) => labels[at] !== label))
  return pathOf(end === -1 ? first : first.slice(0, end))
}

function joined(...parts: (LtreeValue | string)[]): LtreeValue {
  return pathOf(parts.flatMap((part) => labelsOf(typeof part === 'string' ? readLtree(part) : part)))
}

function splitting(
  number: number,
  names: string,
  signatures: string,
  evaluate: (...args: never[]) => Value,
): SqlFunction {
  return define(
    number,
    names,
    signatures,
    strict(evaluate),
    signatures.includes('text') ? PARSING : SPLITTING,
  )
}

const ORDERS = { eq: [0], ne: [-1, 1], lt: [-1], le: [-1, 0], gt: [1], ge: [0, 1] }

const functions = [
  ...matching(
    7750,
    'ltree',
    isAncestor,
    '@>,ltree_isparent @>,_ltree_isparent - <@,_ltree_r_isparent ?@>,_ltree_extract_isparent',
  ),
  ...matching(
    7755,
    'ltree',
    isDescendant,
    '<@,ltree_risparent <@,_ltree_risparent - @>,_ltree_r_risparent ?<@,_ltree_extract_risparent',
  ),
  ...matching(
    7760,
    'lquery',
    matchesLquery,
    '~,ltq_regex ~,_ltq_regex ~,ltq_rregex ~,_ltq_rregex ?~,_ltq_extract_regex',
  ),
  ...matching(7765, 'lquery[]', matchesLquery, '?,lt_q_regex ?,_lt_q_regex ?,lt_q_rregex ?,_lt_q_rregex'),
  ...matching(
    7770,
    'ltxtquery',
    matchesLtxtquery,
    '@,ltxtq_exec @,_ltxtq_exec @,ltxtq_rexec @,_ltxtq_rexec ?@,_ltxtq_extract_exec',
  ),
  splitting(7775, '||,ltree_addltree', 'ltree ltree -> ltree', joined),
  splitting(7776, '||,ltree_addtext', 'ltree text -> ltree', joined),
  splitting(7777, '||,ltree_textadd', 'text ltree -> ltree', joined),
  splitting(7778, 'subltree', 'ltree int int -> ltree', (path: LtreeValue, start: number, end: number) =>
    between(labelsOf(path), start, end),
  ),
  splitting(7779, 'subpath', 'ltree int [int] -> ltree', subpath),
  splitting(7780, 'nlevel', 'ltree -> int', (path: LtreeValue) => labelsOf(path).length),
  define(7781, 'index', 'ltree ltree [int] -> int', strictInContext(indexOf), SPLITTING),
  splitting(7782, 'text2ltree', 'text -> ltree', readLtree),
  define(7783, 'ltree2text', 'ltree -> text', strict(String)),
  splitting(7784, 'lca', 'ltree[] -> ltree', (paths: Operand) => commonAncestor(itemsOf(paths))),
  splitting(7785, 'lca', `ltree ltree${' [ltree]'.repeat(6)} -> ltree`, (...paths: LtreeValue[]) =>
    commonAncestor(paths),
  ),
  splitting(7786, 'ltree_cmp', 'ltree ltree -> int', (a: LtreeValue, b: LtreeValue) => a.compare(b)),
  ...Object.entries(ORDERS).map(([name, orders], at) =>
    splitting(7787 + at, `ltree_${name}`, 'ltree ltree -> boolean', (a: LtreeValue, b: LtreeValue) =>
      orders.includes(a.compare(b)),
    ),
  ),
]

export const ltreeSet: FunctionSet = {
  title: 'ltree',
  functions: ofExtension('ltree', functions),
  hides: [],
}
