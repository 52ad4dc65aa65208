/** The input files of the application benchmark, and the comparison of answers. */

import {
  cellsOf,
  fieldsOf,
  int16,
  int32,
  type WireMessage,
  wireMessage,
} from '../../../testing/postgres/wire-client.ts'

export interface AppStatement {
  readonly name: string
  /** It neither changes nor locks rows. */
  readonly isRead: boolean
  /** Its outermost query has an ORDER BY. */
  readonly isOrdered: boolean
  /** The messages that run it once. */
  readonly request: Buffer
}

/** A statement ends with a semicolon at the end of a line. Those that would gather statistics are left out. */
export function schemaStatements(file: string): string[] {
  return file
    .replace(/^--.*$/gm, '')
    .split(/;\s*$/m)
    .map((text) => text.trim())
    .filter((text) => text !== '' && !/^(VACUUM|ANALYZE)\b/i.test(text))
}

/** A line `-- name` begins an entry. With a JSON array of parameters after the name, it uses the extended protocol. */
export function appStatements(file: string): AppStatement[] {
  return file.split(/^(?=-- \S+(?: \[.*\])?$)/m).flatMap((entry) => {
    const [, name, parameters, body] = /^-- (\S+)(?: (\[.*\]))?\n([\s\S]*)/.exec(entry) ?? []
    if (name === undefined || body === undefined) return []
    const text = body.trim()
    const words = text.replace(/'[^']*'|"[^"]*"|--.*/g, '')
    const isRead = !/\b(INSERT|UPDATE|DELETE|FOR (KEY )?SHARE)\b/i.test(words)
    const request =
      parameters === undefined
        ? wireMessage('Q', text)
        : extendedRequest(text, JSON.parse(parameters), isRead)
    return [{ name, isRead, isOrdered: /\bORDER\s+BY\b/i.test(outsideParentheses(words)), request }]
  })
}

function outsideParentheses(text: string): string {
  const shorter = text.replace(/\([^()]*\)/g, '')
  return shorter === text ? text : outsideParentheses(shorter)
}

/** This protocol takes one statement at a time, so the transaction that undoes a write is added here. */
function extendedRequest(text: string, parameters: readonly unknown[], isRead: boolean): Buffer {
  const run = execution(text, parameters)
  const all = isRead ? run : [...execution('BEGIN', []), ...run, ...execution('ROLLBACK', [])]
  return Buffer.concat([...all, wireMessage('S')])
}

function execution(text: string, parameters: readonly unknown[]): Buffer[] {
  const values = parameters.flatMap((value) =>
    value === null ? [int32(-1)] : [int32(Buffer.byteLength(`${value}`)), Buffer.from(`${value}`)],
  )
  return [
    wireMessage('P', '', text, int16(0)),
    wireMessage('B', '', '', int16(0), int16(parameters.length), ...values, int16(0)),
    wireMessage('D', 'P'),
    wireMessage('E', '', int32(0)),
  ]
}

/** Describes an error, or the first difference in the rows and command tags. Returns '' if there is none. */
export function replyDifference(
  theirs: readonly WireMessage[],
  ours: readonly WireMessage[],
  isOrdered: boolean,
): string {
  for (const [server, messages] of Object.entries({ PostgreSQL: theirs, Kvorum: ours })) {
    const error = messages.find(({ type }) => type === 'E')
    if (error !== undefined) return `${server} fails: ${fieldsOf(error.body).M}`
  }
  const [expected, found] = [linesOf(theirs, isOrdered), linesOf(ours, isOrdered)]
  for (let at = 0; at < Math.max(expected.length, found.length); at++) {
    if (expected[at] !== found[at])
      return `PostgreSQL returns ${expected[at] ?? 'nothing'} where Kvorum returns ${found[at] ?? 'nothing'}`
  }
  return ''
}

function linesOf(messages: readonly WireMessage[], isOrdered: boolean): string[] {
  const lines = messages.flatMap(({ type, body }) => {
    if (type === 'C') return body.toString('utf8', 0, body.length - 1)
    return type === 'D' ? JSON.stringify(cellsOf(body).map((cell) => cell?.toString() ?? null)) : []
  })
  return isOrdered ? lines : lines.sort()
}
