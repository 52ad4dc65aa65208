/**
 * Capturing groups as PostgreSQL fills them (P5). RE2 finds a match, but divides it as Perl would, by the first
 * alternative that fits. In PostgreSQL, each part takes the longest or the shortest text that leaves a match for the
 * parts after it. A backward run finds where those can begin, and a forward run where the part can end.
 */

import { must } from '../../lib/assert.ts'
import {
  AutomatonState,
  type Fragment,
  newFragment,
  RegexAutomaton,
  type RegexSubject,
} from './regex-automaton.ts'
import type { RegexNode, RegexPreference, TranslatedRegex } from './regex-syntax.ts'

export type RegexSpan = readonly [start: number, end: number]

type Repeat = Extract<RegexNode, { kind: 'repeat' }>

/** What PostgreSQL derives from the syntax of a part. */
interface Traits {
  /** That of its first part that has one. */
  readonly preference: RegexPreference
  /** It has parts with both preferences. */
  readonly isMixed: boolean
  readonly captures: boolean
}

const NEUTRAL: Traits = { preference: null, isMixed: false, captures: false }

function combined(a: Traits, b: Traits): Traits {
  return {
    preference: a.preference ?? b.preference,
    isMixed: a.isMixed || b.isMixed || (a.preference ?? b.preference) !== (b.preference ?? a.preference),
    captures: a.captures || b.captures,
  }
}

const knownTraits = new WeakMap<RegexNode, Traits>()

function traitsOf(node: RegexNode): Traits {
  if (node.kind === 'repeat')
    return node.most === 0
      ? NEUTRAL
      : combined({ ...NEUTRAL, preference: node.preference }, traitsOf(node.inner))
  if (node.kind !== 'group') return NEUTRAL
  const traits =
    knownTraits.get(node) ??
    node.branches
      .map((branch) => branch.map(traitsOf).reduce(combined, NEUTRAL))
      .reduce(combined, {
        preference: node.branches.length > 1 ? 'longest' : null,
        isMixed: false,
        captures: node.number > 0,
      })
  knownTraits.set(node, traits)
  return traits
}

function sequenceOf(items: readonly RegexNode[]): RegexNode {
  return { kind: 'group', number: 0, branches: [items] }
}

/** Adjacent items that capture nothing and agree in their preference take their text together. */
function piecesOf(branch: readonly RegexNode[]): RegexNode[] {
  const pieces: RegexNode[] = []
  let [run, traits] = [[] as RegexNode[], NEUTRAL]
  for (const item of branch) {
    traits = combined(traits, traitsOf(item))
    if (!traits.isMixed && !traits.captures) run.push(item)
    else {
      if (run.length > 0) pieces.push(sequenceOf(run))
      pieces.push(item)
      ;[run, traits] = [[], NEUTRAL]
    }
  }
  return run.length > 0 ? [...pieces, sequenceOf(run)] : pieces
}

interface Division extends RegexSubject {
  /** By the number of the group. */
  readonly spans: RegexSpan[]
}

/** Notes the groups of a part that is known to match exactly this text. */
type Divide = (start: number, end: number, division: Division) => void

interface Part extends Fragment {
  readonly isShortest: boolean
  /** Null if it captures nothing. */
  readonly divide: Divide | null
}

export class RegexCaptures {
  readonly #automaton: RegexAutomaton
  readonly #root: Part
  /** The expression, followed by any text. */
  readonly #prefix: Fragment

  constructor(syntax: TranslatedRegex, charge: RegexSubject['charge']) {
    this.#automaton = new RegexAutomaton(syntax, charge)
    this.#root = this.#partOf(syntax.tree, newFragment())
    const exit = new AutomatonState()
    this.#automaton.link(this.#root.exit, exit)
    this.#automaton.link(exit, exit, () => true)
    this.#prefix = { entry: this.#root.entry, exit }
  }

  get size(): number {
    return this.#automaton.edges
  }

  get prefersShortest(): boolean {
    return this.#root.isShortest
  }

  /** Searches without RE2. Returns a function that finds the first match from a position on, or else null. */
  finder(from: number, subject: RegexSubject): (from: number) => RegexSpan | null {
    const { length } = subject.text
    const { entry, exit } = this.#prefix
    const beginsAt = this.#finishing([entry], exit, from, length, subject)
    return (at) => {
      for (let start = at; start <= length; start++)
        if (beginsAt(0, start))
          return [start, must(this.#endOf(this.#root, start, length, subject), 'end of a match')]
      return null
    }
  }

  /** `found` must be the longest of the leftmost matches, or any of them if the shortest is preferred. */
  match([start, last]: RegexSpan, groups: number, subject: RegexSubject): RegexSpan[] {
    const end = this.prefersShortest
      ? must(this.#endOf(this.#root, start, last, subject), 'end of a match')
      : last
    const spans = new Array<RegexSpan>(groups + 1).fill([-1, -1])
    spans[0] = [start, end]
    this.#root.divide?.(start, end, { text: subject.text, charge: subject.charge, spans })
    return spans
  }

  #partOf(node: RegexNode, fragment: Fragment, preference = traitsOf(node).preference): Part {
    let divide: Divide | null = null
    if (!traitsOf(node).captures) this.#automaton.add(node, fragment)
    else if (node.kind === 'group') divide = this.#group(node, fragment)
    else if (node.kind === 'repeat')
      divide = node.least === 0 ? this.#iteration(node, fragment) : this.#repetition(node, fragment)
    return { entry: fragment.entry, exit: fragment.exit, isShortest: preference === 'shortest', divide }
  }

  /** Gives the node two states that nothing else uses, so that it can be run by itself. */
  #enclosed(node: RegexNode, { entry, exit }: Fragment): Part {
    const part = this.#partOf(node, newFragment())
    this.#automaton.link(entry, part.entry)
    this.#automaton.link(part.exit, exit)
    return part
  }

  /** Of the alternatives that match the group's whole text, the first counts. */
  #group({ number, branches }: Extract<RegexNode, { kind: 'group' }>, fragment: Fragment): Divide {
    let inner: Divide
    if (branches.length === 1) inner = this.#sequence(piecesOf(branches[0] ?? []), fragment)
    else {
      const parts = branches.map((branch) => this.#enclosed(sequenceOf(branch), fragment))
      const last = parts.findLastIndex(({ divide }) => divide !== null)
      inner = (start, end, division) =>
        parts
          .find(
            (part, at) => at > last || this.#endOf(part, start, end, division, (to) => to === end) !== null,
          )
          ?.divide?.(start, end, division)
    }
    return (start, end, division) => {
      if (number > 0) division.spans[number] = [start, end]
      inner(start, end, division)
    }
  }

  /** The first piece may be given the preference of another node. */
  #sequence(pieces: readonly RegexNode[], fragment: Fragment, first?: RegexPreference): Divide {
    if (pieces.length === 0) this.#automaton.link(fragment.entry, fragment.exit)
    let { entry } = fragment
    const parts = pieces.map((piece, at) => {
      const own = { entry, exit: at === pieces.length - 1 ? fragment.exit : new AutomatonState() }
      entry = own.exit
      return this.#partOf(piece, own, at === 0 ? first : undefined)
    })
    const needed = parts.slice(0, parts.findLastIndex(({ divide }) => divide !== null) + 1)
    const exits = needed.flatMap(({ exit }) => (exit === fragment.exit ? [] : exit))
    return (start, end, division) => {
      const canFinish = this.#finishing(exits, fragment.exit, start, end, division)
      let from = start
      for (const [at, part] of needed.entries()) {
        const to =
          part.exit === fragment.exit
            ? end
            : must(
                this.#endOf(part, from, end, division, (next) => canFinish(at, next)),
                'end of a part',
              )
        part.divide?.(from, to, division)
        from = to
      }
    }
  }

  /** With a lower bound, all repetitions but the last take their text together. */
  #repetition(node: Repeat, fragment: Fragment): Divide {
    const { inner, least, most } = node
    const earlier: RegexNode = { ...node, inner: withoutCaptures(inner), least: least - 1, most: most - 1 }
    return this.#sequence([earlier, inner], fragment, traitsOf(node).preference)
  }

  /** Without one, each repetition takes a nonempty text by its own preference. Only the last one captures. */
  #iteration({ inner, most }: Repeat, fragment: Fragment): Divide {
    const automaton = this.#automaton
    const isEndless = most === Number.POSITIVE_INFINITY
    const exits = Array.from({ length: isEndless ? 1 : most }, () => new AutomatonState())
    const [first] = exits as [AutomatonState]
    const body = this.#enclosed(inner, { entry: isEndless ? first : fragment.entry, exit: first })
    automaton.link(fragment.entry, isEndless ? first : fragment.exit)
    for (const [at, exit] of exits.entries()) {
      if (at > 0) automaton.add(inner, { entry: exits[at - 1] as AutomatonState, exit })
      automaton.link(exit, fragment.exit)
    }
    return (start, end, division) => {
      if (start === end && (body.isShortest || this.#endOf(body, start, end, division) === null)) return
      let from = start
      if (start < end && most > 1) {
        const canFinish = this.#finishing(exits, fragment.exit, start, end, division, fragment.entry)
        for (let count = 0; ; count += isEndless ? 0 : 1) {
          const fits = (next: number): boolean => next > from && canFinish(count, next)
          const to = must(this.#endOf(body, from, end, division, fits), 'end of a repetition')
          if (to === end) break
          from = to
        }
      }
      body.divide?.(from, end, division)
    }
  }

  /** The end that the part prefers among those that fit; null if there is none. */
  #endOf(
    part: Part,
    start: number,
    limit: number,
    subject: RegexSubject,
    fits?: (end: number) => boolean,
  ): number | null {
    let found: number | null = null
    this.#automaton.run(part, false, start, limit, subject, (at, step) => {
      if (part.exit.seenIn !== step || fits?.(at) === false) return false
      found = at
      return part.isShortest
    })
    return found
  }

  /** Returns a test of whether the text from a position to `end` leads from one of `states` to `exit`. */
  #finishing(
    states: readonly AutomatonState[],
    exit: AutomatonState,
    start: number,
    end: number,
    subject: RegexSubject,
    entry = states[0],
  ): (state: number, from: number) => boolean {
    const { length } = states
    subject.charge(MARK_STEPS * length * (end - start + 1))
    const marks = new Uint8Array(length * (end - start + 1))
    if (entry !== undefined)
      this.#automaton.run({ entry, exit }, true, end, start, subject, (at, step) => {
        for (let i = 0; i < length; i++) if (states[i]?.seenIn === step) marks[(at - start) * length + i] = 1
        return false
      })
    return (state, from) => marks[(from - start) * length + state] === 1
  }
}

/** For each state and position of #finishing(). This also bounds its memory. */
const MARK_STEPS = 8

function withoutCaptures(node: RegexNode): RegexNode {
  if (node.kind === 'repeat') return { ...node, inner: withoutCaptures(node.inner) }
  if (node.kind !== 'group') return node
  return { ...node, number: 0, branches: node.branches.map((branch) => branch.map(withoutCaptures)) }
}

/**
 * Whether RE2 may choose another match or other groups than PostgreSQL, with any flags. It cannot if all quantifiers
 * are greedy, and either nothing is captured or the only choice is how often single characters repeat.
 */
export function mayDifferInRe2(pattern: string): boolean {
  return /[*+?}]\?/.test(pattern) || (/\((?!\?)/.test(pattern) && /\||\)\s*[*+?{#]/.test(pattern))
}
