/** The functions of the extension citext. Each calls a function of text in a way that ignores case. */

import { must } from '../../../lib/assert.ts'
import type { Evaluate } from '../../expression/expression.ts'
import { compareTexts } from '../../types/compare.ts'
import type { Value } from '../../types/value.ts'
import { lowerCase, upperCase } from '../case-mapping.ts'
import { define, ofExtension, type SqlFunction, signature } from '../function.ts'
import {
  postgresRegexFunctions,
  regexFunctions,
  regexSetFunctions,
  withSuccessors,
} from '../regex-functions.ts'
import type { SetFunction } from '../set-function.ts'
import { textFunctions } from '../strings.ts'
import type { FunctionSet } from './function-set.ts'

const OF_TEXT = [...textFunctions, ...regexFunctions, ...postgresRegexFunctions]

/** Calls the first overload of a function of text. */
type TextCall = (name: string, ...args: Value[]) => Value

/** `evaluate` receives all arguments as strings, and is not called if any is NULL. */
function caseless(
  number: number,
  name: string,
  types: string,
  evaluate: (call: TextCall, ...args: string[]) => Value,
): SqlFunction {
  return define(
    number,
    name,
    types,
    (call, args) => (row, frame) => {
      const values = args.map((arg) => arg(row, frame))
      if (values.includes(null)) return null
      const callOfText: TextCall = (called, ...given) => {
        const { compile } = must(
          OF_TEXT.find((each) => each.name === called),
          'function of text',
        )
        return compile(
          call,
          given.map(
            (value): Evaluate =>
              () =>
                value,
          ),
        )(row, frame)
      }
      return evaluate(callOfText, ...values.map(String))
    },
    { isFrozen: false, steps: { call: 3_000, character: 130 } },
  )
}

/** The flag `c` restores the distinction. */
function ignoringCase(flags = ''): string {
  return flags.includes('c') ? flags : `${flags}i`
}

/** A regular expression that matches exactly this text. */
function literal(text: string): string {
  return text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')
}

function caselessSet(original: SetFunction): SetFunction {
  return {
    ...original,
    signatures: original.signatures.map(({ text }) => signature(text.replace('text text', 'citext citext'))),
    rows: ([text, pattern, flags], ...rest) =>
      original.rows([String(text), String(pattern), ignoringCase(flags as string | undefined)], ...rest),
  }
}

/** The operators of citext_pattern_ops. */
const PATTERN_ORDERS: Readonly<Record<string, (order: number) => boolean>> = {
  '~<~': (order) => order < 0,
  '~<=~': (order) => order <= 0,
  '~>~': (order) => order > 0,
  '~>=~': (order) => order >= 0,
}

const TO_ARRAY = 'citext citext [text] -> text[]'

export const citextSet: FunctionSet = {
  title: 'Case-insensitive text (citext)',
  hides: [],
  functions: ofExtension(
    'citext',
    withSuccessors([
      caseless(4700, 'regexp_match', TO_ARRAY, (call, text, pattern, flags) =>
        call('regexp_match', text, pattern, ignoringCase(flags)),
      ),
      caseless(4701, 'regexp_split_to_array', TO_ARRAY, (call, text, pattern, flags) =>
        call('regexp_split_to_array', text, pattern, ignoringCase(flags)),
      ),
      caseless(
        4702,
        'regexp_replace',
        'citext citext text [text] -> text',
        (call, text, pattern, by, flags) => call('regexp_replace', text, pattern, by, ignoringCase(flags)),
      ),
      caseless(4703, 'strpos', 'citext citext -> int', (call, text, part) =>
        call('strpos', lowerCase(text), lowerCase(part)),
      ),
      caseless(4704, 'replace', 'citext citext citext -> text', (call, text, part, by) =>
        call('regexp_replace', text, literal(part), by, 'gi'),
      ),
      caseless(4705, 'split_part', 'citext citext int -> text', (call, text, separator, number) => {
        const parts = call('regexp_split_to_array', text, literal(separator), 'i') as readonly Value[]
        return parts[Number(number) - 1] ?? null
      }),
      caseless(4706, 'translate', 'citext citext text -> text', (call, text, from, to) =>
        call('translate', call('translate', text, lowerCase(from), to), upperCase(from), to),
      ),
      ...Object.entries(PATTERN_ORDERS).map(([name, test], at) =>
        caseless(4707 + at, name, 'citext citext -> boolean', (_call, a, b) =>
          test(compareTexts(lowerCase(a), lowerCase(b))),
        ),
      ),
    ]),
  ),
  setFunctions: regexSetFunctions.map(caselessSet),
}
