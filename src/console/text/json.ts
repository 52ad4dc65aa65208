/** JSON text helpers. They never reserialize parsed JSON, which would round large numbers and reorder members. */

const MEDIA = /^application\/([^;]*\+)?json\s*(;|$)/i
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\[\s*\]|\{\s*\}|[[\]{},:]|[^\s[\]{},:"]+/g
const HIGHLIGHTED =
  /("[^"\\\n]*(?:\\.[^"\\\n]*)*"?)(?=(\s*:)|)|(-?\d[\d.eE+-]*)|(true|false|null)|[^"\dtfn-]+|./gs
/** Deeper levels are not indented further. */
const DEPTH_MAX = 20

export function isJsonMedia(type: string | null): boolean {
  return MEDIA.test(type ?? '')
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

export function requireJson(bytes: Uint8Array): void {
  try {
    JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
  } catch (error) {
    throw new Error(`Not saved: the value is not valid JSON: ${(error as Error).message}`)
  }
}

/** Changes only white space. */
export function indented(json: string): string {
  let depth = 0
  const line = (): string => `\n${'  '.repeat(Math.min(depth, DEPTH_MAX))}`
  const laidOut = (token: string): string => {
    if (token === ',') return token + line()
    if (token === ':') return ': '
    if (token === '{' || token === '[') depth++
    else if (token === '}' || token === ']') depth--
    else return token
    return token === '{' || token === '[' ? token + line() : line() + token
  }
  return (json.match(TOKEN) ?? []).map(laidOut).join('')
}

export type JsonTokenKind = 'name' | 'string' | 'number' | 'literal'

/** Splits text for highlighting. It need not be valid JSON, and the parts add up to the whole text. */
export function jsonTokens(text: string): (readonly [text: string, kind?: JsonTokenKind])[] {
  return [...text.matchAll(HIGHLIGHTED)].map(([token, string, colon, number, literal]) => {
    if (string !== undefined) return [token, colon === undefined ? 'string' : 'name']
    return number !== undefined ? [token, 'number'] : literal !== undefined ? [token, 'literal'] : [token]
  })
}

/** Whether the text is a JSON object or array. */
export function isJsonDocument(text: string): boolean {
  return /^\s*[[{]/.test(text) && isJson(text)
}
