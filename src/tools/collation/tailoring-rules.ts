/** A compiler of CLDR's collation rules, for the generator of the collation tables. It knows the common syntax only. */

import {
  CASE_SHIFT,
  LOWER_CASE,
  MINOR_GAP_BITS,
  MIXED_CASE,
  minorWeightsOf,
  PRIMARY_GAP_BITS,
  ROOT_SECONDARY,
  ROOT_TERTIARY,
  SECONDARY_SHIFT,
  type Tailoring,
} from '../../sql/collation/weights.ts'
import type { RootOrder } from './root-order.ts'

export class UnsupportedRule extends Error {}

/** A weight of the root order, or one of those that were inserted after it, which `siblings` lists in order. */
interface RuleWeight {
  readonly root: number
  readonly siblings: RuleWeight[]
  /** The weights of the next level that occur with this one. */
  readonly children: Map<number, RuleWeight>
}

interface RuleElement {
  readonly weights: readonly RuleWeight[]
  readonly letterCase: number
}

const LEVELS: Readonly<Record<string, number>> = { '<': 0, '<<': 1, '<<<': 2 }
const COMMON = [0, ROOT_SECONDARY, ROOT_TERTIARY]

export const base36 = (numbers: readonly number[]): string => numbers.map((n) => n.toString(36)).join('.')
export const pointsOf = (text: string): number[] =>
  [...text].map((character) => character.codePointAt(0) ?? 0)

function rootWeight(weights: Map<number, RuleWeight>, root: number): RuleWeight {
  const weight = weights.get(root) ?? { root, siblings: [], children: new Map() }
  weights.set(root, weight)
  return weight
}

function literal(source: string): string {
  if (/[[|]/.test(source)) throw new UnsupportedRule(source)
  return source
    .replace(/\\u(\w{4})/g, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)))
    .replace(/'([^']*)'/g, (_, quoted) => quoted || "'")
    .normalize('NFD')
}

class RuleCompiler {
  readonly #root: RootOrder
  readonly #primaries = new Map<number, RuleWeight>()
  readonly #tailored = new Map<string, readonly RuleElement[]>()

  constructor(root: RootOrder) {
    this.#root = root
  }

  #rootElements(text: string): RuleElement[] | undefined {
    return this.#root.entries.get(text)?.map(([primary, secondary, tertiary]) => {
      const first = rootWeight(this.#primaries, primary)
      const second = rootWeight(first.children, secondary)
      const letterCase = (minorWeightsOf(secondary, tertiary) >> CASE_SHIFT) & 3
      return { weights: [first, second, rootWeight(second.children, tertiary)], letterCase }
    })
  }

  #elementsOf(text: string, isRoot = false): RuleElement[] {
    if (text === '') return []
    for (let end = text.length; end > 0; end--) {
      const head = text.slice(0, end)
      const found = (isRoot ? undefined : this.#tailored.get(head)) ?? this.#rootElements(head)
      if (found !== undefined) return [...found, ...this.#elementsOf(text.slice(end), isRoot)]
    }
    throw new UnsupportedRule(text)
  }

  /** Makes the contractions that start with one of the letters sort as their parts. */
  suppress(letters: string): void {
    for (const text of this.#root.entries.keys())
      if (text.length > 1 && letters.includes(text.charAt(0)))
        this.#tailored.set(
          text,
          [...text].flatMap((part) => this.#elementsOf(part, true)),
        )
  }

  /** Compiles a reset and its relations, such as `N<ñ<<<Ñ`. */
  addChain(chain: string): void {
    const [reset = '', ...parts] = chain.split(/(<+\*?|=\*?)/)
    let isBefore = reset.startsWith('[before1]')
    let position = this.#elementsOf(literal(reset.replace('[before1]', '')))
    for (let at = 0; at < parts.length; at += 2) {
      const operator = parts[at] ?? ''
      const [text = '', extension = ''] = (parts[at + 1] ?? '').split('/').map(literal)
      const level = LEVELS[operator]
      if (level !== undefined) position = this.#insert(position, level, isBefore)
      else if (operator !== '=') throw new UnsupportedRule(operator)
      position = this.#withCaseOf(text, position)
      this.#tailored.set(text, [...position, ...this.#elementsOf(extension)])
      isBefore = false
    }
  }

  /** The elements that sort directly after or before a position, with a difference at the given level. */
  #insert(position: readonly RuleElement[], level: number, isBefore: boolean): RuleElement[] {
    const last = position.findLastIndex(({ weights }) =>
      weights.slice(0, level + 1).some(({ root }) => root > 0),
    )
    const weights = position[last]?.weights.slice(0, level + 1) ?? []
    const anchor = weights.pop()
    if (anchor === undefined || (isBefore && anchor.siblings.includes(anchor)))
      throw new UnsupportedRule('reset')
    const { root, siblings } = isBefore ? rootWeight(this.#primaries, anchor.root - 1) : anchor
    let weight: RuleWeight = { root, siblings, children: new Map() }
    siblings.splice(isBefore ? siblings.length : siblings.indexOf(anchor) + 1, 0, weight)
    for (weights.push(weight); weights.length < COMMON.length; weights.push(weight))
      weight = rootWeight(weight.children, COMMON[weights.length] ?? 0)
    return [...position.slice(0, last), { weights, letterCase: LOWER_CASE }]
  }

  /** Each letter has the case of the text's letter at its position. The last one stands for all that remain. */
  #withCaseOf(text: string, elements: readonly RuleElement[]): RuleElement[] {
    const isLetter = ({ weights }: RuleElement): boolean => weights[0]?.root !== 0
    const cases = this.#elementsOf(text, true)
      .filter(isLetter)
      .map(({ letterCase }) => letterCase)
    const last = elements.findLastIndex(isLetter)
    return elements.map((element, at) => {
      const own = isLetter(element) ? cases.splice(0, at === last ? cases.length : 1) : []
      return { ...element, letterCase: new Set(own).size > 1 ? MIXED_CASE : (own[0] ?? LOWER_CASE) }
    })
  }

  entries(): string[] {
    const numbersOf = ({ weights, letterCase }: RuleElement): number[] => {
      const [primary = 0, secondary = 0, tertiary = 0] = weights.map((weight, level) => {
        const bits = level === 0 ? PRIMARY_GAP_BITS : MINOR_GAP_BITS
        if (weight.siblings.length >= 1 << bits) throw new UnsupportedRule('too many letters in one gap')
        return (weight.root << bits) + weight.siblings.indexOf(weight) + 1
      })
      return [primary, (secondary << SECONDARY_SHIFT) | (letterCase << CASE_SHIFT) | tertiary]
    }
    return [...this.#tailored].map(([text, elements]) => {
      if (elements.length === 0) throw new UnsupportedRule('an ignorable character')
      return `${base36(pointsOf(text))}:${base36(elements.flatMap(numbersOf))}`
    })
  }
}

/** The ranges of primary weights that must move so that the given scripts come first. */
function movesOf(root: RootOrder, scripts: readonly string[]): [number, number, number][] {
  const ranges = root.groups
    .slice(0, -1)
    .map(({ start, sample }, at) => ({ start, sample, end: root.groups[at + 1]?.start ?? 0 }))
  const rangeOf = (script: string) => {
    const pattern = new RegExp(`\\p{Script=${script}}`, 'u')
    const range = ranges.find(({ sample }) => pattern.test(sample))
    if (range === undefined) throw new UnsupportedRule(script)
    return range
  }
  const first = scripts.map(rangeOf)
  let next = rangeOf('Latn').start
  const moves: [number, number, number][] = []
  for (const { start, end } of [
    ...first,
    ...ranges.filter((range) => range.start >= next && !first.includes(range)),
  ]) {
    const last = moves.at(-1)
    if (last?.[1] === start && last[2] === next - start) last[1] = end
    else if (next !== start) moves.push([start, end, next - start])
    next += end - start
  }
  return moves
}

/** Throws `UnsupportedRule` for syntax that it does not know. */
export function compileRules(root: RootOrder, rules: string): Tailoring {
  const compiler = new RuleCompiler(root)
  let tailoring: Tailoring = {}
  const chains = rules.replace(
    /\[(reorder|caseFirst|backwards|normalization|suppressContractions) (\[.*?\]|.*?)\]/g,
    (_, name, value) => {
      if (name === 'reorder')
        tailoring = { ...tailoring, moves: movesOf(root, value.split(' ')).map(base36).join(' ') }
      if (name === 'caseFirst') tailoring = { ...tailoring, isUpperFirst: value === 'upper' }
      if (name === 'backwards') tailoring = { ...tailoring, isBackwards: true }
      if (name === 'suppressContractions') compiler.suppress(value)
      return ''
    },
  )
  const [settings, ...resets] = chains.replace(/[\s\u200e\u200f]/g, '').split('&')
  if (settings !== '') throw new UnsupportedRule(settings)
  for (const chain of resets) compiler.addChain(chain)
  const entries = compiler.entries().join(' ')
  return entries === '' ? tailoring : { ...tailoring, entries }
}
