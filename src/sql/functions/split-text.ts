/** Text splitting at a delimiter, for STRING_TO_TABLE and STRING_TO_ARRAY. */

import { finderOf } from './characters.ts'

/** A NULL delimiter splits the text into characters. A field that equals `nullText` becomes NULL. */
export function* fieldsOfText(
  text: string | null,
  delimiter: string | null,
  nullText?: string | null,
): Iterable<string | null> {
  if (text === null || text === '') return
  for (const field of delimiter === null ? text : between(text, delimiter))
    yield field === nullText ? null : field
}

function* between(text: string, delimiter: string): Iterable<string> {
  const find = finderOf(delimiter)
  let from = 0
  for (let at = delimiter === '' ? -1 : find(text, 0); at !== -1; at = find(text, from)) {
    yield text.slice(from, at)
    from = at + delimiter.length
  }
  yield text.slice(from)
}
