/**
 * The SQL files of /docker-entrypoint-initdb.d. Each runs as in `psql -v ON_ERROR_STOP=1`: in a session of its own,
 * statement by statement. An import would not do, because it ignores transactions and session settings.
 */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { errorCode } from '../../lib/coded-error.ts'
import type { Logger } from '../../lib/logger.ts'
import { END_MARKER } from '../../sql/copy/copy-format.ts'
import { BadInput } from '../../transfer/bad-input.ts'
import { DumpLexer, type LexedStatement } from '../../transfer/dumps/dump-lexer.ts'
import { connectedDatabase, isCopyFromStdin } from '../../transfer/dumps/postgres-dump.ts'
import { ImportInput } from '../../transfer/files/input.ts'
import { type InputLine, linesOf, textOf } from '../../transfer/files/text.ts'
import { type CopyFrom, copyFrom } from './copy-file.ts'
import type { InitSession } from './init-session.ts'
import { hasPsql } from './shell-scripts.ts'

const COPY_CHUNK_LENGTH = 64 * 1024
const INCLUDE_DEPTH_MAX = 16
/** These only guard psql or change its output. The file's own encoding is detected. */
const WITHOUT_EFFECT =
  /^\\(?:(?:un)?restrict|encoding|timing|pset|x|set (?:ON_ERROR_STOP|ECHO|QUIET|VERBOSITY))(?:\s|$)/
/** The SQLSTATEs of changes in the built-in template1, which has no schemas. */
const UNCHANGEABLE = /^(?:0A000|3F000)$/

export interface ScriptTarget {
  readonly user: string
  readonly database: string
}

export type OpenInitSession = (target: ScriptTarget) => Promise<InitSession>

/** Returns the names of the files to run, in order. Throws if PostgreSQL's image would run one that we cannot. */
export async function listScripts(directory: string, onIgnored: (path: string) => void): Promise<string[]> {
  const names = existsSync(directory) ? readdirSync(directory).filter((name) => !name.startsWith('.')) : []
  const scripts: string[] = []
  for (const name of names.sort(compareNames)) {
    const path = join(directory, name)
    if (name.endsWith('.sh') && !hasPsql())
      throw new Error(`Cannot run ${path}: this image has no psql. Use the image kvorum:postgres`)
    if (/\.sql\.(?:xz|zst)$/.test(name))
      throw new Error(`Cannot run ${path}: decompress it, or compress it with gzip`)
    if (/\.(?:sh|sql|sql\.gz)$/.test(name)) {
      await (await ImportInput.open(path)).close()
      scripts.push(name)
    } else onIgnored(path)
  }
  return scripts
}

/** The shell of PostgreSQL's image sorts as glibc does in en_US: punctuation only breaks ties, and then comes first. */
function compareNames(a: string, b: string): number {
  const letters = (name: string): string => name.replace(/[^\p{L}\p{N}]/gu, '')
  const marks = (name: string): string => name.replace(/[\p{L}\p{N}]/gu, '\uffff')
  return letters(a).localeCompare(letters(b), 'en') || (marks(a) < marks(b) ? -1 : 1)
}

/** Rejects with the file and line of the first error. The statement is left out, because it may hold a password. */
export async function runScript(
  path: string,
  target: ScriptTarget,
  open: OpenInitSession,
  logger: Logger,
): Promise<void> {
  let session = await open(target)
  const checkCommitted = (): void => {
    if (session.isInTransaction) throw new Error('a transaction is still open, and would be lost: add COMMIT')
  }

  /** The built-in template1 cannot be changed, so a database of that name replaces it when a statement tries to. */
  const execute = async (text: string, input?: AsyncIterable<string | Buffer>): Promise<void> => {
    try {
      await session.run(text, input)
    } catch (error) {
      const isRefused = target.database === 'template1' && UNCHANGEABLE.test(`${errorCode(error)}`)
      if (!isRefused || input !== undefined) throw error
      await createTemplate(session, logger).catch(() => Promise.reject(error))
      await session.run(text)
    }
  }

  const command = async (text: string, lexer: DumpLexer, files: readonly string[]): Promise<void> => {
    const [, name = '', argument = ''] = /^\\(\S*)\s*(.*?)[\s;]*$/s.exec(text) ?? []
    if (name === 'c' || name === 'connect') {
      checkCommitted()
      const words = argument.replace(/^-reuse-previous=\S+\s+/, '').match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []
      const [database, user] = words.map((word) => (word === '-' ? undefined : connectedDatabase(bare(word))))
      target = { database: database ?? target.database, user: user ?? target.user }
      const previous = session
      session = await open(target)
      previous.close()
    } else if (name === 'gexec') {
      const statements: string[] = []
      for (const query of lexer.end()) await session.run(query.text, undefined, (one) => statements.push(one))
      for (const statement of statements) await execute(statement)
    } else if (/^(?:i|ir|include|include_relative)$/.test(name)) {
      if (files.length > INCLUDE_DEPTH_MAX) throw new Error('the files include each other')
      await runFile([resolve(dirname(files[0] as string), bare(argument)), ...files])
    } else if (name === 'echo') logger.info(bare(argument), { event: 'initdb_notice' })
    else if (!WITHOUT_EFFECT.test(text))
      throw new Error(`psql's command \\${name} is not supported: use plain SQL, or run psql from a .sh file`)
  }

  /** Runs the first of `files`. The others have included it. */
  const runFile = async (files: readonly string[]): Promise<void> => {
    const input = await ImportInput.open(files[0] as string)
    const lines = eachLine(input)
    const lexer = new DumpLexer('PostgreSQL')
    let line = 0
    const run = async (statement: LexedStatement): Promise<void> => {
      line = statement.line
      const copy = copyOf(statement)
      if (copy !== null) await execute(copy.statement, copy.data ?? copyData(lines))
      else if (statement.text.startsWith('\\')) await command(statement.text, lexer, files)
      else await execute(statement.text, isCopyFromStdin(statement) ? copyData(lines) : undefined)
    }
    try {
      for await (const { text, position } of lines)
        for (const statement of lexer.add(text, position)) await run(statement)
      if (lexer.isInQuote)
        throw new BadInput('a quote or comment is not closed', '', lexer.pendingLine ?? line)
      for (const statement of lexer.end()) await run(statement)
      if (files.length === 1) checkCommitted()
    } catch (error) {
      const at = (error instanceof BadInput && error.position) || line
      throw new Error(`${input.name}${at === 0 ? '' : `:${at}`}: ${(error as Error).message}`)
    } finally {
      await input.close()
    }
  }

  await runFile([path]).finally(() => session.close())
}

export async function createTemplate(session: InitSession, logger: Logger): Promise<void> {
  await session.run('CREATE DATABASE template1')
  logger.warn(
    'template1 is now an ordinary database. A new one gets its objects only with CREATE DATABASE … TEMPLATE template1',
    { event: 'initdb_template_created' },
  )
}

/** The server never reads files for a client, so a COPY from a file runs like psql's \copy. */
function copyOf({ text, tokens }: LexedStatement): CopyFrom | null {
  if (!/^\\copy\b/i.test(text)) return tokens[0]?.word === 'copy' ? copyFrom(text, false) : null
  const copy = copyFrom(text.slice(1), true)
  if (copy === null) throw new Error('only \\copy … FROM is supported: run psql from a .sh file for others')
  return copy
}

function bare(word: string): string {
  return word.replace(/^'(.*)'$/s, '$1')
}

async function* eachLine(input: ImportInput): AsyncGenerator<InputLine> {
  for await (const batch of linesOf(textOf(input.chunks(), undefined))) yield* batch as readonly InputLine[]
}

/** Takes the lines up to the end marker. Without one the file is probably truncated, so no row is committed. */
async function* copyData(lines: AsyncIterator<InputLine>): AsyncGenerator<string> {
  for (let chunk = ''; ;) {
    const { done, value } = await lines.next()
    if (done === true) throw new Error(`the data of COPY has no end marker ${END_MARKER}`)
    if (value.text === END_MARKER || value.text === `${END_MARKER}\r`) return yield chunk
    chunk += `${value.text}\n`
    if (chunk.length < COPY_CHUNK_LENGTH) continue
    yield chunk
    chunk = ''
  }
}
