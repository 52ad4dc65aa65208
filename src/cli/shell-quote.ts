/** Shell quoting for the commands that messages suggest. */

/** Quotes the text, if necessary, so that a shell reads it as one word. */
export function shellQuote(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
