/**
 * Escapes of single ASCII characters. They work on bytes, because replace() takes seconds and gigabytes for a text with
 * millions of them.
 */

const BACKSLASH = 0x5c

/** Returns the function that writes each key of `escapes` as its two characters. */
export function escaper(escapes: Readonly<Record<string, string>>): (text: string) => string {
  const pairs = new Uint16Array(256)
  for (const [plain, pair] of Object.entries(escapes))
    pairs[plain.charCodeAt(0)] = (pair.charCodeAt(0) << 8) | pair.charCodeAt(1)
  const special = anyOf(Object.keys(escapes).join(''))
  return (text) => {
    if (!special.test(text)) return text
    const bytes = Buffer.from(text)
    const escaped = Buffer.allocUnsafe(2 * bytes.length)
    let length = 0
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at] as number
      const pair = pairs[byte] as number
      if (pair !== 0) escaped[length++] = pair >> 8
      escaped[length++] = pair === 0 ? byte : pair
    }
    return escaped.toString('utf8', 0, length)
  }
}

/** Puts a backslash before each double quote and backslash. */
export const withBackslashes = escaper({ '"': '\\"', '\\': '\\\\' })

/** Replaces each backslash and the character after it by that character. */
export function withoutBackslashes(text: string): string {
  if (!text.includes('\\')) return text
  const bytes = Buffer.from(text)
  let length = 0
  for (let at = 0; at < bytes.length; at++)
    bytes[length++] = bytes[bytes[at] === BACKSLASH ? ++at : at] as number
  return bytes.toString('utf8', 0, length)
}

export function anyOf(characters: string): RegExp {
  const codes = [...characters].map((one) => `\\x${one.charCodeAt(0).toString(16).padStart(2, '0')}`)
  return new RegExp(`[${codes.join('')}]`)
}
