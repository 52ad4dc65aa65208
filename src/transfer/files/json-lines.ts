/** The JSON reader: one object per line, or an array of objects. Member values are kept as source text. */
import { BadInput, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import { type ImportInput, prepend } from './input.ts'
import { elementsOf } from './json-array.ts'
import type { FileCell, FileRow, RowFile } from './rows.ts'
import { type InputLine, linesOf, RECORD_LENGTH_MAX } from './text.ts'

const LONE_SURROGATE = /\p{Surrogate}/u

export function openJsonLines(texts: AsyncGenerator<string>, input: Pick<ImportInput, 'isArray'>): RowFile {
  return { names: null, namesAt: 0, rows: rowsOf(recordsOf(texts, input)) }
}

async function* recordsOf(
  texts: AsyncGenerator<string>,
  input: Pick<ImportInput, 'isArray'>,
): RecordBatches<InputLine> {
  let head = ''
  while (head.trim() === '' && head.length < RECORD_LENGTH_MAX) {
    const { done, value } = await texts.next().catch((error) => Promise.reject(withInputPosition(error, 1)))
    if (done === true) return
    head += value
  }
  input.isArray = head.trimStart().startsWith('[')
  yield* (input.isArray ? elementsOf : linesOf)(prepend(head, texts))
}

async function* rowsOf(lines: RecordBatches<InputLine>): RecordBatches<FileRow> {
  let names: readonly string[] | null = null
  for await (const batch of lines) {
    const rows: (FileRow | BadInput)[] = []
    for (const { position, text } of batch as readonly InputLine[]) {
      // This also strips the byte order marks in concatenated files.
      const line = text.trim()
      if (line === '') continue
      if (names === null && line === '{') {
        throw new BadInput(
          'the file is neither JSON Lines (one object per line) nor an array of objects',
          "jq -c . FILE | kvorum import - --format jsonl, with '.NAME[]' for the . if the records are in a member",
          position,
        )
      }
      const row = rowOf(line, position, names ?? [])
      if (!(row instanceof BadInput)) names = row.names
      rows.push(row)
    }
    yield rows
  }
}

function rowOf(line: string, position: number, before: readonly string[]): FileRow | BadInput {
  try {
    JSON.parse(line)
  } catch (error) {
    const remedy = 'write one complete object per line or array element, without comments or trailing commas'
    return new BadInput(
      `${quoteValue(line)} is not valid JSON: ${(error as Error).message}`,
      remedy,
      position,
    )
  }
  if (!line.startsWith('{'))
    return new BadInput(`${quoteValue(line)} is not a JSON object`, '{"name": value, …}', position)
  const names: string[] = []
  const cells: FileCell[] = []
  for (let at = line.indexOf('"'); at >= 0;) {
    const nameEnd = endOfString(line, at)
    const from = line.indexOf(':', nameEnd) + 1
    const end = endOfValue(line, from)
    const json = line.slice(from, end).trim()
    names.push(stringIn(line.slice(at, nameEnd)))
    cells.push(json === 'null' ? null : { json: json.includes('\n') ? compact(json) : json })
    at = line.indexOf('"', end)
  }
  const isSame = names.length === before.length && names.every((name, at) => name === before[at])
  return { position, names: isSame ? before : names, cells }
}

/** Removes the white space between tokens. */
function compact(json: string): string {
  let result = ''
  for (let at = 0; ;) {
    const opening = json.indexOf('"', at)
    result += json.slice(at, opening < 0 ? json.length : opening).replace(/\s+/g, '')
    if (opening < 0) return result
    at = endOfString(json, opening)
    result += json.slice(opening, at)
  }
}

/** The offset after the closing quote. */
function endOfString(json: string, opening: number): number {
  for (let at = json.indexOf('"', opening + 1); ; at = json.indexOf('"', at + 1)) {
    let first = at
    while (json[first - 1] === '\\') first--
    if ((at - first) % 2 === 0) return at + 1
  }
}

/** The offset of the comma or brace that follows the value. */
function endOfValue(json: string, from: number): number {
  for (let at = from, depth = 0; ; at++) {
    const sign = json[at]
    if (sign === '"') at = endOfString(json, at) - 1
    else if (sign === '{' || sign === '[') depth++
    else if (depth === 0 && (sign === ',' || sign === '}')) return at
    else if (sign === '}' || sign === ']') depth--
  }
}

function stringIn(json: string): string {
  return json.includes('\\') ? (JSON.parse(json) as string) : json.slice(1, -1)
}

/** The contents of a JSON string, or the source text of any other value. Throws BadInput. */
export function jsonText(json: string): string {
  return json.startsWith('"') ? requireWellFormed(stringIn(json)) : json
}

/** JSON can escape a lone surrogate, which has no UTF-8 encoding. */
export function requireWellFormed(text: string): string {
  if (!LONE_SURROGATE.test(text)) return text
  throw new BadInput(
    `${quoteValue(text)} contains an unpaired surrogate (\\ud800 to \\udfff)`,
    'encode binary data as base64',
  )
}
