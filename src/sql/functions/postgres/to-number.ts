/** to_number, which reads a number by a template as in the locale C, and the rules for number templates. */

import { SqlFailure } from '../../errors/failure.ts'
import type { Decimal } from '../../types/value.ts'

const LONGEST_TEMPLATE = 1000
/** The groups are a supported pattern, and one that is not. */
const PATTERN = /(FM|MI|PR|[09.,DGLS])|(SG|PL|EEEE|RN|TH|[VB"\\])|./gis

/** Reads digits, a point and a sign. Each digit position of the template takes one character, whatever it is. */
class NumberScanner {
  isNegative = false
  whole = ''
  fraction: string | null = null
  #at = 0
  readonly #text: string
  readonly #template: readonly string[]
  readonly #scale: number

  constructor(text: string, template: readonly string[]) {
    this.#text = text
    this.#template = template
    const point = template.indexOf('.')
    this.#scale = point === -1 ? 0 : template.slice(point).filter((pattern) => pattern === '9').length
    for (const pattern of template) if (this.#at < text.length) this.#read(pattern)
  }

  get #next(): string {
    return this.#text.charAt(this.#at)
  }

  #read(pattern: string): void {
    if (pattern === '9' || pattern === '.') this.#readPosition()
    else if (pattern === ',' && !this.#template.includes('FM')) this.#take(',')
    else if (pattern === 'MI' && this.#take('-')) this.isNegative = true
    else if (pattern === 'MI' || pattern === 'L') this.#at += /[\d.,+-]/.test(this.#next) ? 0 : 1
    else if (pattern === '') this.#at++
  }

  #readPosition(): void {
    this.#take(' ')
    if (this.whole === '' && !this.fraction && !this.isNegative) {
      this.isNegative = this.#take('-') || (this.#template.includes('PR') && this.#take('<'))
      if (!this.isNegative) this.#take('+')
    }
    const next = this.#next
    const isDigit = /\d/.test(next)
    if (isDigit && this.fraction === null) this.whole += next
    else if (isDigit && this.fraction !== null && this.fraction.length < this.#scale) this.fraction += next
    else if (next === '.' && this.#template.includes('.')) this.fraction ??= ''
    else if (next === '-' && this.#template.includes('MI')) this.isNegative = true
    this.#at++
    if (isDigit && this.#template.includes('S') && this.#take('-')) this.isNegative = true
  }

  #take(character: string): boolean {
    const isNext = this.#next === character
    if (isNext) this.#at++
    return isNext
  }
}

const SYNONYMS: Readonly<Record<string, string>> = { 0: '9', D: '.', G: ',' }

/** Throws if patterns contradict each other. */
export function checkNumberTemplate(template: string): void {
  if (template.length > LONGEST_TEMPLATE)
    throw new SqlFailure('INVALID_ARGUMENT', [`a template has at most ${LONGEST_TEMPLATE} characters`])
  const plain = template.replace(/"[^"]*"?/g, '"')
  if (/[.D].*[.D]/is.test(plain)) throw new SqlFailure('INVALID_NUMBER_FORMAT', ['multiple decimal points'])
  const signs = Array.from(plain.matchAll(/MI|PL|SG|PR|S/gi), ([sign]) => sign.toUpperCase())
  if (signs.length > 1 && (signs.includes('S') || signs.includes('PR')))
    throw new SqlFailure('INVALID_NUMBER_FORMAT', ['"S" and "PR" cannot be used together with another sign'])
  if (/c/i.test(plain))
    throw new SqlFailure('NOT_SUPPORTED', ['C in a number template', 'put it in double quotes'])
  // PostgreSQL drops what follows such a point, depending on the value.
  if (/[.D][^09]/i.test(plain))
    throw new SqlFailure('NOT_SUPPORTED', ['a point without digits inside a template', ''])
}

export function toNumber(text: string, template: string): Decimal | null {
  if (template === '') return null
  checkNumberTemplate(template)
  const patterns = Array.from(template.matchAll(PATTERN), ([, known = '', refused]) => {
    if (refused !== undefined) throw new SqlFailure('NOT_SUPPORTED', [`${refused} in to_number`, ''])
    return SYNONYMS[known.toUpperCase()] ?? known.toUpperCase()
  })
  const { isNegative, whole, fraction } = new NumberScanner(text, patterns)
  const digits = whole + (fraction ?? '')
  if (digits === '') throw new SqlFailure('INVALID_TEXT', ['numeric', ' '])
  const positions = patterns.join('').replace(/\..*|[^9]/g, '').length
  if (whole.replace(/^0+/, '').length > positions) throw new SqlFailure('OUT_OF_RANGE', ['numeric'])
  return { units: isNegative ? -BigInt(digits) : BigInt(digits), scale: fraction?.length ?? 0 }
}
