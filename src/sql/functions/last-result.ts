/** A cache of one result, for functions of which one argument is usually the same for all rows. */

const REMEMBERED_LENGTH = 1_024

/** Callers share the result, so they must not change it. */
export function rememberingLast<Result>(compute: (text: string) => Result): (text: string) => Result {
  let last: { readonly text: string; readonly result: Result } | undefined
  return (text) => {
    if (text.length > REMEMBERED_LENGTH) return compute(text)
    if (last?.text !== text) last = { text, result: compute(text) }
    return last.result
  }
}
