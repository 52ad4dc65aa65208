/** Well-formed Unicode check. JSON can escape lone surrogates, which UTF-8 cannot store. */

const LONE_SURROGATE = /\p{Surrogate}/u

/** Can `text` be stored as UTF-8 and read back the same? */
export function isWellFormed(text: string): boolean {
  return !LONE_SURROGATE.test(text)
}
