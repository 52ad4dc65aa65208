/** Streaming text decoding with encoding detection. Invalid input is an error, never wrong characters. */
import { isUtf8 } from 'node:buffer'
import { TextDecoder } from 'node:util'
import { markOf } from '../../lib/text-file.ts'
import { usageError } from '../../remote/cli-error.ts'
import { BadInput, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import { prepend } from './input.ts'

/** The maximum length of a line or CSV record, in characters. The largest value fits in any notation. */
export const RECORD_LENGTH_MAX = 48 * 1024 * 1024
export const TOO_LONG = `the record is longer than ${RECORD_LENGTH_MAX / 2 ** 20} MiB`

const LINE_FEED = 0x0a
export const ARCHIVE_REMEDY = 'use pg_restore, or pg_restore -f - FILE | kvorum import - --format sql'
const BINARY: readonly (readonly [start: RegExp, kind: string, remedy: string])[] = [
  [/^REDIS\d/, 'an RDB file', '--format rdb'],
  [/^PAR1\p{Cc}/u, 'a Parquet file', '--format parquet'],
  [/^(?:PGDMP|toc\.dat)\p{Cc}/u, 'an archive of pg_dump', ARCHIVE_REMEDY],
  [/^SQLite format 3\p{Cc}/u, 'a SQLite database', 'sqlite3 FILE .dump | kvorum import - --format sql'],
]

/** Throws BadInput, without a position, after the last readable line. */
export async function* textOf(
  chunks: AsyncGenerator<Buffer>,
  encoding: string | undefined,
): AsyncGenerator<string> {
  const { value: head = Buffer.alloc(0) } = await chunks.next()
  const [, kind, remedy] = BINARY.find(([pattern]) => pattern.test(head.toString('latin1', 0, 16))) ?? []
  if (remedy !== undefined) throw new BadInput(`the file is ${kind}, not text`, remedy)
  const decoder = decoderOf(markOf(head)?.encoding ?? encoding ?? unmarkedEncoding(head))
  const all = prepend<Buffer>(head, chunks)
  let isFirst = true
  for await (const text of decoder.encoding === 'utf-8' ? fromUtf8(all) : fromOther(all, decoder)) {
    if (isFirst && text.startsWith('\0'))
      throw new BadInput('the file is binary or encoded as UTF-32', 'save it as UTF-8')
    yield isFirst ? text.replace(/^\uFEFF+/, '') : text
    isFirst &&= text === ''
  }
}

/** Text never starts with NUL, so a zero byte there is half of a UTF-16 code unit. */
function unmarkedEncoding(head: Buffer): string {
  if (head[0] === 0) return 'utf-16be'
  return head[1] === 0 ? 'utf-16le' : 'utf-8'
}

function decoderOf(encoding: string): TextDecoder {
  try {
    return new TextDecoder(encoding, { fatal: true })
  } catch {
    throw usageError(`Unknown encoding ${quoteValue(encoding)}`, '--encoding windows-1252')
  }
}

async function* fromOther(chunks: AsyncIterable<Buffer>, decoder: TextDecoder): AsyncGenerator<string> {
  const decode = (chunk?: Buffer): string => {
    try {
      return decoder.decode(chunk, { stream: chunk !== undefined })
    } catch {
      throw new BadInput(`the file is not valid ${decoder.encoding} near this line`, 'save it as UTF-8')
    }
  }
  for await (const chunk of chunks) yield decode(chunk)
  yield decode()
}

async function* fromUtf8(chunks: AsyncIterable<Buffer>): AsyncGenerator<string> {
  let rest: Buffer = Buffer.alloc(0)
  for await (const chunk of chunks) {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
    const end = endOfCompleteCharacters(bytes)
    rest = bytes.subarray(end)
    yield* checked(bytes.subarray(0, end))
  }
  yield* checked(rest)
}

/** The offset before a trailing multi-byte character, which may be incomplete. */
function endOfCompleteCharacters(bytes: Buffer): number {
  for (let at = bytes.length - 1; at >= Math.max(0, bytes.length - 3); at--) {
    const byte = bytes[at] as number
    if (byte < 0x80) break
    if (byte >= 0xc0) return at
  }
  return bytes.length
}

function* checked(bytes: Buffer): Generator<string> {
  if (isUtf8(bytes)) return yield bytes.toString()
  for (let start = 0; ;) {
    const end = bytes.indexOf(LINE_FEED, start) + 1 || bytes.length
    if (!isUtf8(bytes.subarray(start, end))) {
      yield bytes.toString('utf8', 0, start)
      const what = `${quoteValue(bytes.subarray(start, end))} is not valid UTF-8`
      throw new BadInput(what, 'use --encoding windows-1252 if the file was saved as "ANSI" or Latin-1')
    }
    start = end
  }
}

export interface InputLine {
  readonly position: number
  /** Excludes the line feed. */
  readonly text: string
}

export async function* linesOf(texts: AsyncIterable<string>): RecordBatches<InputLine> {
  let rest = ''
  let position = 1
  try {
    for await (const text of texts) {
      const lines = text.split('\n')
      lines[0] = rest + lines[0]
      if (lines[0].length > RECORD_LENGTH_MAX) throw new BadInput(TOO_LONG, 'put each record on its own line')
      rest = lines.pop() ?? ''
      yield lines.map((line) => ({ position: position++, text: line }))
    }
  } catch (error) {
    throw withInputPosition(error, position)
  }
  if (rest !== '') yield [{ position, text: rest }]
}
