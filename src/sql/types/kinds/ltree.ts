/**
 * The types of the extension ltree (F46): `ltree` is a path of labels, `lquery` a pattern for paths, and `ltxtquery` a
 * condition on their labels. A value is its canonical text. No parser is recursive, so no input can overflow the stack.
 */

import { HSTORE_LEVEL } from '../../../engine/history/versions.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { type ByteString, fromByteString, utf8Of } from '../../../lib/bytes.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { isWordCharacter } from '../../functions/case-mapping.ts'
import { characterCount, detachedText } from '../../functions/characters.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import type { ObjectValue } from '../object-value.ts'
import { textOfUtf8 } from '../postgres/bytes-input.ts'
import { shortened } from '../value.ts'

const TAGS = { ltree: 47, lquery: 48, ltxtquery: 49 } as const
/** These are the limits of PostgreSQL 16 and later. */
const [MOST_LABELS, LONGEST_LABEL] = [65_535, 1_000]
/** It stands for the dot in a key, where it must sort before every character of a label. */
const SEPARATOR = '\x01'

type LtreeKind = keyof typeof TAGS

/** A value of any of the three types. */
export class LtreeValue implements ObjectValue {
  readonly tag: number
  readonly text: string
  #key: ByteString | null = null

  constructor(kind: LtreeKind, text: string) {
    this.tag = TAGS[kind]
    this.text = text
  }

  get extent(): number {
    return this.text.length
  }

  /** A character takes up to two bytes in the text, and three in the key. */
  get memory(): number {
    return 96 + 5 * this.text.length
  }

  get key(): ByteString {
    this.#key ??= utf8Of(this.text).split('.').join(SEPARATOR)
    return this.#key
  }

  compare({ key }: LtreeValue): number {
    return this.key === key ? 0 : this.key < key ? -1 : 1
  }

  isIdentical({ text }: LtreeValue): boolean {
    return this.text === text
  }

  write(writer: ByteWriter): void {
    writer.text(this.text)
  }

  toString(): string {
    return this.text
  }
}

export function labelsOf({ text }: LtreeValue): string[] {
  return text === '' ? [] : text.split('.')
}

/** The labels must be valid. Throws SqlFailure if there are too many. */
export function pathOf(labels: readonly string[]): LtreeValue {
  checkCount('labels', labels.length)
  return new LtreeValue('ltree', detachedText(labels.join('.')))
}

function checkCount(what: string, count: number): number {
  if (count > MOST_LABELS) throw new SqlFailure('TOO_MANY_LABELS', [what, `${count}`, `${MOST_LABELS}`])
  return count
}

function syntaxFailure(kind: LtreeKind, near: string): SqlFailure {
  return new SqlFailure('VALUE_SYNTAX', [
    kind,
    near === '' ? 'a label is missing' : `unexpected "${shortened(near)}"`,
  ])
}

function checkLabel(kind: LtreeKind, label: string): string {
  const isValid = /^[\w-]+$/.test(label) || (label !== '' && [...label].every(isLabelCharacter))
  if (!isValid) throw syntaxFailure(kind, label)
  if (label.length > LONGEST_LABEL && characterCount(label) > LONGEST_LABEL)
    throw new SqlFailure('LABEL_TOO_LONG', [`${characterCount(label)}`, `${LONGEST_LABEL}`])
  return label
}

function isLabelCharacter(character: string): boolean {
  return character === '_' || character === '-' || isWordCharacter(character)
}

export function readLtree(text: string): LtreeValue {
  return pathOf(text === '' ? [] : text.split('.').map((label) => checkLabel('ltree', label)))
}

/** A word that is compared with a label. */
export interface LabelPattern {
  readonly word: string
  /** In this order: `%` compares the parts between underscores, `@` ignores case, and `*` accepts a prefix. */
  readonly modifiers: string
}

function readPattern(kind: LtreeKind, text: string): LabelPattern {
  let end = text.length
  while (end > 0 && '%@*'.includes(text.charAt(end - 1))) end--
  const modifiers = end === text.length ? '' : [...'%@*'].filter((each) => text.includes(each, end)).join('')
  return { word: checkLabel(kind, text.slice(0, end)), modifiers }
}

/** A part of an lquery. It takes from `least` to `most` labels, each of which matches one of its patterns. */
export interface LqueryItem {
  /** A star has none, and is negated, so that it takes any label. */
  readonly patterns: readonly LabelPattern[]
  readonly isNegated: boolean
  readonly least: number
  readonly most: number
  readonly isCounted: boolean
}

function readItem(text: string): LqueryItem {
  const brace = text.indexOf('{')
  const isCounted = brace !== -1
  const head = isCounted ? text.slice(0, brace) : text
  const isStar = head === '*'
  const isNegated = isStar || head.startsWith('!')
  const alternatives = isStar ? [] : head.slice(Number(isNegated)).split('|')
  const patterns = alternatives.map((each) => readPattern('lquery', each))
  if (!isCounted)
    return { patterns, isNegated, least: isStar ? 0 : 1, most: isStar ? MOST_LABELS : 1, isCounted }
  const [, low, high = low] = /^\{(?!\})(\d*)(?:,(\d*))?\}$/.exec(text.slice(brace)) ?? []
  const [least, most] = [low || 0, high || MOST_LABELS].map((count) =>
    checkCount('repetitions', Number(count)),
  )
  if (low === undefined || least === undefined || most === undefined || least > most)
    throw syntaxFailure('lquery', text.slice(brace))
  return { patterns, isNegated, least, most, isCounted }
}

export function lqueryItems(text: string): LqueryItem[] {
  const items = text.split('.')
  checkCount('items', items.length)
  return items.map(readItem)
}

function itemText({ patterns, isNegated, least, most, isCounted }: LqueryItem): string {
  const count = least === most ? `{${least}}` : `{${least || ''},${most === MOST_LABELS ? '' : most}}`
  if (patterns.length === 0) return count === '{,}' ? '*' : `*${count}`
  const alternatives = patterns.map(({ word, modifiers }) => word + modifiers).join('|')
  return `${isNegated ? '!' : ''}${alternatives}${isCounted ? count : ''}`
}

type LtxtqueryStep = LabelPattern | '!' | '&' | '|'

/** From the weakest to the strongest. */
const PRECEDENCE = '(|&!'

/** The operands and operators in postfix order. */
export function ltxtquerySteps(text: string): LtxtqueryStep[] {
  const steps: LtxtqueryStep[] = []
  const pending: string[] = []
  const close = (weakest: string): void => {
    while (PRECEDENCE.indexOf(pending.at(-1) ?? '(') >= PRECEDENCE.indexOf(weakest))
      steps.push(pending.pop() as LtxtqueryStep)
  }
  let expectsOperand = true
  for (const token of text.match(/[()!&|]|[^()!&| \t-\r]+/g) ?? []) {
    if (expectsOperand === (token === '&' || token === '|' || token === ')'))
      throw syntaxFailure('ltxtquery', token)
    expectsOperand = PRECEDENCE.includes(token)
    if (token === ')') {
      close('|')
      if (pending.pop() === undefined) throw syntaxFailure('ltxtquery', token)
    } else if (expectsOperand) {
      if (token === '&' || token === '|') close(token)
      pending.push(token)
    } else steps.push(readPattern('ltxtquery', token))
  }
  close('|')
  if (expectsOperand || pending.length > 0) throw syntaxFailure('ltxtquery', pending.pop() ?? '')
  return steps
}

/** As in PostgreSQL, every `|` but the outermost has parentheses, and so has an operation after `!`. */
function ltxtqueryText(steps: readonly LtxtqueryStep[]): string {
  const stack: { text: string; step: LtxtqueryStep }[] = []
  const operand = (isAfterNot: boolean): string => {
    const { text = '', step } = stack.pop() ?? {}
    return step === '|' || (isAfterNot && typeof step === 'string') ? `( ${text} )` : text
  }
  for (const step of steps) {
    if (typeof step !== 'string') stack.push({ text: step.word + step.modifiers, step })
    else if (step === '!') stack.push({ text: `!${operand(true)}`, step })
    else {
      const right = operand(false)
      stack.push({ text: `${operand(false)} ${step} ${right}`, step })
    }
  }
  return stack[0]?.text ?? ''
}

/** The binary form is this byte and the text. */
const VERSION = 1

function described(
  kind: LtreeKind,
  number: number,
  oid: number,
  canonical: (text: string) => string,
): TypeDescriptor<LtreeValue> {
  const readText = (text: string): LtreeValue => new LtreeValue(kind, detachedText(canonical(text)))
  return {
    number,
    catalog: [{ name: kind, oid, arrayOid: oid + 1, category: 'U', level: HSTORE_LEVEL }],
    extension: 'ltree',
    row: 'tagged',
    key: 'object',
    isLong: true,
    ...(kind === 'ltree'
      ? { lacks: 'min and max', operatorClass: 'ltree_ops' }
      : { lacks: 'comparisons', hasUnorderedKeys: true }),
    surcharges: {
      read: kind === 'ltree' ? { cost: 200, bytes: 30 } : { cost: 1_200, bytes: 150 },
      compare: { cost: 40, bytes: 0 },
    },
    object: {
      tag: TAGS[kind],
      read: (reader) => new LtreeValue(kind, reader.text()),
      ofKey: (key) => new LtreeValue(kind, fromByteString(key.split(SEPARATOR).join('.')).toString()),
    },
    text: String,
    readText,
    binary: ({ text }) => Buffer.concat([Buffer.of(VERSION), Buffer.from(text)]),
    readBinary: (bytes) => (bytes[0] === VERSION ? readText(textOfUtf8(bytes.subarray(1))) : null),
  }
}

export const ltree = described('ltree', 55, 8016, (text) => readLtree(text).text)
export const lquery = described('lquery', 56, 8018, (text) => lqueryItems(text).map(itemText).join('.'))
export const ltxtquery = described('ltxtquery', 57, 8020, (text) => ltxtqueryText(ltxtquerySteps(text)))
