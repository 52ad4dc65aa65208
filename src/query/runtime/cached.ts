/** Memoization by identity, for what is derived from a definition, a schema or a syntax tree. */

/** `derive` must depend only on its argument, which must be immutable. A result is kept for as long as that is. */
export function cached<Key extends object, Result>(derive: (key: Key) => Result): (key: Key) => Result {
  const results = new WeakMap<Key, Result>()
  return (key) => {
    const known = results.get(key)
    if (known !== undefined) return known
    const result = derive(key)
    results.set(key, result)
    return result
  }
}
