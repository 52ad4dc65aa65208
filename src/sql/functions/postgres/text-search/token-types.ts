/** Token types: the classes into which the text search parser divides a document, with PostgreSQL's numbers. */

export const TOKEN_DESCRIPTIONS = {
  asciiword: 'Word, all ASCII',
  word: 'Word, all letters',
  numword: 'Word, letters and digits',
  email: 'Email address',
  url: 'URL',
  host: 'Host',
  sfloat: 'Scientific notation',
  version: 'Version number',
  hword_numpart: 'Hyphenated word part, letters and digits',
  hword_part: 'Hyphenated word part, all letters',
  hword_asciipart: 'Hyphenated word part, all ASCII',
  blank: 'Space symbols',
  tag: 'XML tag',
  protocol: 'Protocol head',
  numhword: 'Hyphenated word, letters and digits',
  asciihword: 'Hyphenated word, all ASCII',
  hword: 'Hyphenated word, all letters',
  url_path: 'URL path',
  file: 'File or path name',
  float: 'Decimal notation',
  int: 'Signed integer',
  uint: 'Unsigned integer',
  entity: 'XML entity',
} as const

export type TextTokenType = keyof typeof TOKEN_DESCRIPTIONS

export const TOKEN_TYPES = Object.keys(TOKEN_DESCRIPTIONS) as readonly TextTokenType[]

export function tokenNumber(type: TextTokenType): number {
  return TOKEN_TYPES.indexOf(type) + 1
}

/** Whether the following tokens repeat the text of such a token. */
export function hasParts(type: TextTokenType): boolean {
  return type === 'url' || type === 'asciihword' || type === 'hword' || type === 'numhword'
}
