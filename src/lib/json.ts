/** Parses untrusted JSON. Returns null unless the text is an object. The caller validates the fields that it uses. */
export function parseJsonObject<T extends object>(text: string): Partial<T> | null {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Partial<T>) : null
  } catch {
    return null
  }
}
