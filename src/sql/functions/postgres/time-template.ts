/** Templates of to_char, to_date and to_timestamp, split into patterns and literal text. */

import { SqlFailure } from '../../errors/failure.ts'
import { patterns } from '../to-char.ts'

export type TemplatePart =
  /** `isQuoted` text is never a separator. */
  | { readonly text: string; readonly isQuoted: boolean }
  | {
      /** In upper case. */
      readonly name: string
      /** Its case decides that of the output. */
      readonly written: string
      /** FM suppresses padding. */
      readonly isFillMode: boolean
      /** '', or TH or th for an ordinal suffix. */
      readonly suffix: string
    }

const LONGEST_TEMPLATE = 1000

/** A pattern is in upper case or in lower case. Only names can also be capitalized. */
const SPELLINGS = [...Object.keys(patterns), 'FX']
  .flatMap((name) => {
    const lower = name.toLowerCase()
    return /^(?:MON|DAY|DY)/.test(name) ? [name, lower, name.charAt(0) + lower.slice(1)] : [name, lower]
  })
  .sort((a, b) => b.length - a.length)
  .map((name) => name.replaceAll('.', '\\.'))
const PART = new RegExp(
  `(FM|fm|TM|tm)?(?:(${SPELLINGS.join('|')})(TH|th|SP)?|"((?:[^"\\\\]|\\\\[^]?)*)"?|\\\\(")|([^])|$)`,
  'gu',
)

let last: { readonly template: string; readonly parts: readonly TemplatePart[] } = { template: '', parts: [] }

export function templateParts(template: string): readonly TemplatePart[] {
  if (template === last.template) return last.parts
  if (template.length > LONGEST_TEMPLATE)
    throw new SqlFailure('INVALID_ARGUMENT', [`a template has at most ${LONGEST_TEMPLATE} characters`])
  const parts: TemplatePart[] = []
  for (const [, prefix, written, suffix = '', quoted, quote, character] of template.matchAll(PART)) {
    if (written !== undefined) {
      // TM translates names, which in English only removes their padding.
      const name = written.toUpperCase()
      const isFillMode = /f/i.test(prefix ?? '') || (prefix !== undefined && /^(?:MONTH|DAY)$/.test(name))
      parts.push({ name, written, isFillMode, suffix: suffix === 'SP' ? '' : suffix })
    } else if (quoted !== undefined) {
      for (const text of quoted.replace(/\\(.)/gs, '$1')) parts.push({ text, isQuoted: true })
    } else if ((quote ?? character) !== undefined)
      parts.push({ text: quote ?? character ?? '', isQuoted: false })
  }
  last = { template, parts }
  return parts
}
