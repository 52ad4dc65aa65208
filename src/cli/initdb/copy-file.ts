/** The parser of psql's \copy, and of a COPY that reads a file of the server. Both become COPY FROM STDIN. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { resolve } from 'node:path'
import { endOf, tokensOf } from '../../transfer/dumps/dump-lexer.ts'

/** PostgreSQL's image runs its initialization in this directory. */
export const WORKING_DIRECTORY = '/'

export interface CopyFrom {
  readonly statement: string
  /** Null if the data follows in the script. The bytes are not decoded, because the statement names their format. */
  readonly data: AsyncIterable<Buffer> | null
}

/** Returns null unless the text is a COPY from a file or a program. `isOfPsql` allows a path without quotes. */
export function copyFrom(text: string, isOfPsql: boolean): CopyFrom | null {
  const tokens = tokensOf(text, 'PostgreSQL')
  // In COPY (SELECT … FROM …) TO, the word belongs to the query.
  const from = tokens[1]?.word === '(' ? -1 : tokens.findIndex(({ word }) => word === 'from')
  if (from < 0) return null
  const isProgram = tokens[from + 1]?.word === 'program' && tokens[from + 2]?.kind === 'string'
  const rest = text.slice(endOf(tokens.slice(0, from + (isProgram ? 2 : 1))))
  const [, quoted, plain, options] = /^\s*(?:'((?:[^']|'')*)'|([^\s;]+))(.*)$/s.exec(rest) ?? []
  const source = quoted?.replaceAll("''", "'") ?? (isOfPsql ? plain : undefined)
  if (source === undefined) return null
  const statement = `${text.slice(0, endOf(tokens.slice(0, from + 1)))} STDIN ${options}`
  if (plain?.toLowerCase() === 'stdin') return { statement, data: null }
  return { statement, data: isProgram ? outputOf(source) : contentsOf(source) }
}

async function* contentsOf(path: string): AsyncGenerator<Buffer> {
  yield* createReadStream(resolve(WORKING_DIRECTORY, path))
}

/** Throws before the data ends if the program fails, so that no row is committed. */
async function* outputOf(command: string): AsyncGenerator<Buffer> {
  const child = spawn('/bin/sh', ['-c', command], {
    cwd: WORKING_DIRECTORY,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  await once(child, 'spawn')
  const exited = once(child, 'exit')
  yield* child.stdout
  const [status, signal] = await exited
  if (status !== 0) throw new Error(`the program of COPY ended with ${signal ?? `status ${status}`}`)
}
