/**
 * TOML parsing for the configuration file. An error gives the position and says what to write instead. The parser's own
 * message would quote nearby lines, which may hold secrets, and errors reach logs and clients.
 */
import { parse, TomlError } from 'smol-toml'

const EXAMPLE = 'e.g. host = "127.0.0.1"'
const IS_TOML = `TOML requires quotes around strings, ${EXAMPLE}`
/** The most errors that are reported at once. */
const PROBLEMS_MAX = 10

/** Syntax from other formats, matched against the line where the parser stopped. The first match is reported. */
const COMMON_ERRORS: readonly (readonly [RegExp, string])[] = [
  [/^\s*\{/, `the file must be TOML, not JSON, ${EXAMPLE}`],
  [/[\u2018-\u201F\u00AB\u00BB]/, `replace the typographic quotes with straight quotes, ${EXAMPLE}`],
  [
    /^[^#]*[\u00A0\u2000-\u200D\u2060\u3000]/,
    'the line contains a non-breaking or invisible space; retype it',
  ],
  [/^\s*(?:;|\/\/|--\s)/, 'comments begin with #'],
  [/^\s*(?:---|- |[\w-]+\s*:)/, `TOML requires = after the name and quotes around strings, ${EXAMPLE}`],
  [/^\s*[^=[\]\s][^=[\]]*$/, `expected name = value, ${EXAMPLE}`],
  [/^[^=]*=\s*$/, `the value after = is missing, ${EXAMPLE}`],
  [/^[^="']*=\s*(["'])(?:(?!\1).)*$/, 'the closing quote is missing'],
  [/=\s*[^[{]*[,;]\s*$/, 'remove the comma or semicolon after the value'],
  [/=\s*(?:True|TRUE|False|FALSE)\b/, 'write true or false in lowercase'],
  [/=\s*"[^"]*\\/, 'a backslash starts an escape sequence in double quotes; put paths in single quotes'],
  [/^[^=]*=\s*[^\s"'[{=#]/, IS_TOML],
]

class TomlProblem extends Error {
  readonly line: number

  constructor(line: number, message: string) {
    super(message)
    this.line = line
  }
}

/** Returns the file's settings by key. Throws an Error with a one-line message. */
export function parseToml(text: string): Record<string, unknown> {
  try {
    return parse(text)
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    const what = error.message.split('\n')[0]?.replace(/^Invalid TOML document: /, '')
    const advice = /redefine/.test(what ?? '') ? 'this key is already defined' : adviceFor(text, error.line)
    const position = `line ${error.line}, column ${error.column}`
    throw new TomlProblem(error.line, `${position}: ${advice ?? what}`)
  }
}

/** Returns all errors in a `text` that `parseToml` rejected, by blanking each bad line and parsing again. */
export function tomlProblems(text: string): string[] {
  const lines = text.split('\n')
  const found: string[] = []
  while (found.length < PROBLEMS_MAX) {
    try {
      parseToml(lines.join('\n'))
      break
    } catch (error) {
      found.push((error as Error).message)
      // After a broken multi-line value, every following line would be reported as wrong.
      if (!(error instanceof TomlProblem) || !isAlone(lines[error.line - 1])) break
      lines[error.line - 1] = ''
    }
  }
  return found
}

export interface KeyPosition {
  /** 1-based; 0 if the key is not found. */
  readonly line: number
  /** The text after the =. */
  readonly written: string
}

/** Finds a key in `table`. With '', finds a top-level key or the table with that name. */
export function positionOfKey(text: string, key: string, table = ''): KeyPosition {
  let within = ''
  for (const [at, line] of text.split('\n').entries()) {
    const [, bracket = '', name = '', written = ''] =
      /^\s*(\[*)\s*["']?([\w-]+)["']?\s*[\].=]\s*([^#]*)/.exec(line) ?? []
    const isHeading = bracket !== '' && table === ''
    if (name === key && (isHeading || (bracket === '' && within === table))) {
      return { line: at + 1, written: written.trim() }
    }
    if (bracket !== '') within = name
  }
  return { line: 0, written: '' }
}

function adviceFor(text: string, line: number): string | undefined {
  const written = text.split('\n')[line - 1] ?? ''
  return COMMON_ERRORS.find(([form]) => form.test(written))?.[1]
}

function isAlone(line = ''): boolean {
  return !/"""|'''|[[{]/.test(line)
}

export function isTable(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date)
}
