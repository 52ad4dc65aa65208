/**
 * A nondeterministic automaton that runs any fragment of a regular expression, forward or backward (P5). It is in all
 * possible states at once, so a run takes time linear in the text.
 *
 * A fragment lies between two states. It has no edge into the first of them, and none out of the second.
 */

import { RE2JS } from 're2js'
import { isSurrogatePair } from './characters.ts'
import { invalidRegex, type RegexNode, type TranslatedRegex } from './regex-syntax.ts'

/** Steps (costs.ts) for adding an edge, following one, compiling a class of characters, and asking RE2 about one. */
const BUILD_STEPS = 300
const EDGE_STEPS = 8
const CLASS_STEPS = 20_000
const LOOKUP_STEPS = 500
/** A class of a locale has hundreds of ranges. */
const PROPERTY_STEPS = 600_000
const MAX_EDGES = 100_000
const ASCII_SIZE = 128
const NEWLINE = 10

/** The text of a search, and what pays for reading it. */
export interface RegexSubject {
  readonly text: string
  readonly charge: (steps: number) => void
}

type CharacterTest = (code: number, subject: RegexSubject) => boolean
type Constraint = (at: number, subject: RegexSubject) => boolean

export class AutomatonState {
  readonly outgoing: Edge[] = []
  readonly incoming: Edge[] = []
  /** The last step of a run that has reached it. */
  seenIn = 0
}

interface Edge {
  readonly target: AutomatonState
  /** Null if the edge reads no character. */
  readonly accepts: CharacterTest | null
  readonly holds: Constraint | null
}

export interface Fragment {
  readonly entry: AutomatonState
  readonly exit: AutomatonState
}

export function newFragment(): Fragment {
  return { entry: new AutomatonState(), exit: new AutomatonState() }
}

/** Is told each position of a run, and which states it is in there. Returns true to end the run. */
type Visitor = (at: number, step: number) => boolean

export class RegexAutomaton {
  edges = 0
  readonly #syntax: TranslatedRegex
  readonly #chargeBuild: RegexSubject['charge']
  readonly #classes = new Map<string, CharacterTest>()
  #steps = 0

  constructor(syntax: TranslatedRegex, chargeBuild: RegexSubject['charge']) {
    this.#syntax = syntax
    this.#chargeBuild = chargeBuild
  }

  link(
    from: AutomatonState,
    to: AutomatonState,
    accepts: Edge['accepts'] = null,
    holds: Edge['holds'] = null,
  ): void {
    if (++this.edges > MAX_EDGES) throw invalidRegex('regular expression is too complex')
    this.#chargeBuild(BUILD_STEPS)
    from.outgoing.push({ target: to, accepts, holds })
    to.incoming.push({ target: from, accepts, holds })
  }

  /** Makes the fragment match `node`. */
  add(node: RegexNode, fragment: Fragment): void {
    const { entry, exit } = fragment
    if (node.kind === 'character') this.link(entry, exit, this.#classOf(node.source))
    else if (node.kind === 'constraint') this.link(entry, exit, null, this.#constraintOf(node.name))
    else if (node.kind === 'lookbehind')
      this.link(entry, exit, null, this.#lookbehind(node.inner, node.isNegated))
    else if (node.kind === 'repeat') this.#addRepeat(node, fragment)
    else
      for (const branch of node.branches) {
        let from = entry
        for (const item of branch.slice(0, -1)) from = this.#append(item, from)
        const last = branch.at(-1)
        if (last === undefined) this.link(entry, exit)
        else this.add(last, { entry: from, exit })
      }
  }

  #append(node: RegexNode, entry: AutomatonState): AutomatonState {
    const exit = new AutomatonState()
    this.add(node, { entry, exit })
    return exit
  }

  #addRepeat(
    { inner, least, most }: Extract<RegexNode, { kind: 'repeat' }>,
    { entry, exit }: Fragment,
  ): void {
    const isEndless = most === Number.POSITIVE_INFINITY
    let from = entry
    for (let count = 0; count < (isEndless ? least - 1 : most); count++) {
      if (count >= least) this.link(from, exit)
      from = this.#append(inner, from)
    }
    if (isEndless) {
      if (least === 0) this.link(from, exit)
      const loop = new AutomatonState()
      this.link(from, loop)
      from = this.#append(inner, loop)
      this.link(from, loop)
    }
    this.link(from, exit)
  }

  /** RE2 decides what a class contains, so that both engines agree on case folding. */
  #classOf(source: string): CharacterTest {
    const test = this.#classes.get(source) ?? this.#newClass(source)
    this.#classes.set(source, test)
    return test
  }

  #newClass(source: string): CharacterTest {
    const { options } = this.#syntax
    const literal = options.includes('i') ? null : /^\\x\{(\w+)\}$/.exec(source)
    const only = Number.parseInt(literal?.[1] ?? '', 16)
    if (literal !== null) return (code) => code === only
    if (source === '.') return () => true
    this.#chargeBuild(
      CLASS_STEPS + BUILD_STEPS * source.length + (source.includes('\\p') ? PROPERTY_STEPS : 0),
    )
    const program = RE2JS.compile(options + source)
    const known: (boolean | undefined)[] = new Array(ASCII_SIZE)
    let [lastCode, hasLast] = [-1, false]
    return (code, { charge }) => {
      const cached = code < ASCII_SIZE ? known[code] : code === lastCode ? hasLast : undefined
      if (cached !== undefined) return cached
      charge(LOOKUP_STEPS)
      lastCode = code
      hasLast = program.testExact(String.fromCodePoint(code))
      if (code < ASCII_SIZE) known[code] = hasLast
      return hasLast
    }
  }

  #constraintOf(name: string): Constraint {
    const isMultiline = this.#syntax.options.includes('m') && '^$'.includes(name)
    if ('^A'.includes(name))
      return (at, { text }) => at === 0 || (isMultiline && text.charCodeAt(at - 1) === NEWLINE)
    if ('$Z'.includes(name))
      return (at, { text }) => at === text.length || (isMultiline && text.charCodeAt(at) === NEWLINE)
    const { word, hasLocaleWords } = this.#syntax
    const isWord: CharacterTest = hasLocaleWords
      ? this.#classOf(word)
      : (code) => /\w/.test(String.fromCodePoint(code))
    const hasWordAt = (at: number, subject: RegexSubject): boolean =>
      at >= 0 && at < subject.text.length && isWord(subject.text.codePointAt(at) as number, subject)
    const isBoundary: Constraint = (at, subject) =>
      hasWordAt(at - (isSurrogatePair(subject.text, at - 2) ? 2 : 1), subject) !== hasWordAt(at, subject)
    if ('yY'.includes(name)) return (at, subject) => isBoundary(at, subject) === (name === 'y')
    const side = this.#lookbehind({ kind: 'character', source: word }, name === 'm')
    return (at, subject) => isBoundary(at, subject) && side(at, subject)
  }

  #lookbehind(inner: RegexNode, isNegated: boolean): Constraint {
    const fragment = newFragment()
    this.add(inner, fragment)
    return (end, subject) => {
      let isFound = false
      this.run(fragment, true, end, 0, subject, (_at, step) => {
        isFound = fragment.entry.seenIn === step
        return isFound
      })
      return isFound !== isNegated
    }
  }

  /** Reads the text from `start` toward `limit`, for as long as the fragment can still match. */
  run(
    { entry, exit }: Fragment,
    isBackward: boolean,
    start: number,
    limit: number,
    subject: RegexSubject,
    visit: Visitor,
  ): void {
    const { text } = subject
    const goal = isBackward ? entry : exit
    const open = [isBackward ? exit : entry]
    const reading: Edge[] = []
    for (let at = start; open.length > 0;) {
      const step = ++this.#steps
      let edges = 2
      let count = 0
      for (let state = open.pop(); state !== undefined; state = open.pop()) {
        if (state.seenIn === step) continue
        state.seenIn = step
        if (state === goal) continue
        for (const edge of isBackward ? state.incoming : state.outgoing) {
          edges++
          if (edge.accepts !== null) reading[count++] = edge
          else if (edge.holds === null || edge.holds(at, subject)) open.push(edge.target)
        }
      }
      subject.charge(EDGE_STEPS * edges)
      if (visit(at, step) || at === limit) return
      const width = isSurrogatePair(text, isBackward ? at - 2 : at) ? 2 : 1
      const code = text.codePointAt(isBackward ? at - width : at) as number
      at += isBackward ? -width : width
      for (let i = 0; i < count; i++) {
        const { accepts, target } = reading[i] as Edge
        if (accepts?.(code, subject)) open.push(target)
      }
    }
  }
}
