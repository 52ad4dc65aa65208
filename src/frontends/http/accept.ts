/** Content negotiation by the Accept header (RFC 9110, 12.5.1): case-insensitive, by quality, most specific first. */

interface Preference {
  readonly quality: number
  /** The type is named explicitly, not just matched by a range. */
  readonly isNamed: boolean
}

const NOT_ACCEPTED: Preference = { quality: 0, isNamed: false }

/** Whether the client prefers `type` to the default `usual`. An explicitly named `type` wins a tie. */
export function isPreferred(accept: string | undefined, type: string, usual: string): boolean {
  if (accept === undefined) return false
  const ranges = rangesOf(accept)
  const preference = preferenceFor(ranges, type)
  const { quality } = preferenceFor(ranges, usual)
  return (
    preference.quality > quality ||
    (preference.isNamed && preference.quality > 0 && preference.quality === quality)
  )
}

/** Qualities by lower-case range. For a range that occurs twice (in two versions), the higher one counts. */
function rangesOf(accept: string): ReadonlyMap<string, number> {
  const ranges = new Map<string, number>()
  for (const element of accept.toLowerCase().split(',')) {
    const [range = '', ...parameters] = element.split(';').map((part) => part.trim())
    const weight = parameters.find((parameter) => parameter.startsWith('q='))
    const quality = weight === undefined ? 1 : Number(weight.slice(2)) || 0
    ranges.set(range, Math.max(quality, ranges.get(range) ?? 0))
  }
  return ranges
}

function preferenceFor(ranges: ReadonlyMap<string, number>, type: string): Preference {
  const named = ranges.get(type)
  if (named !== undefined) return { quality: named, isNamed: true }
  const quality = ranges.get(`${type.slice(0, type.indexOf('/'))}/*`) ?? ranges.get('*/*')
  return quality === undefined ? NOT_ACCEPTED : { quality, isNamed: false }
}
