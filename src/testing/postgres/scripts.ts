/**
 * Dialect scripts: SQL files in testing/postgres/scripts/ in which each statement is followed by PostgreSQL's answer.
 * `npm run tool -- postgres-record` writes the answers, from a real server.
 *
 * A statement ends with a line that ends in a semicolon. The lines of its answer start with `-->`: the names and types
 * of the columns and then the rows, or the number of changed rows, or the SQLSTATE of the error. Rows are sorted unless
 * the statement has ORDER BY. An answer that starts with `--> refused` is written by hand, and says that we refuse the
 * statement with 0A000. It is not sent to PostgreSQL.
 *
 * A script whose first line is `-- PostgreSQL 18` runs with that postgres_version, and has that server's answers.
 *
 * A statement after a comment that starts with `-- Newer minor versions` has the answer of the version that we report.
 * Another server runs it, but its answer is neither compared nor recorded, so no other statement may depend on it.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { type PostgresVersion, serverVersion } from '../../protocol/postgres-versions.ts'
import { extensionOfType } from '../../sql/schema/extensions.ts'
import { postgresTypeText, typeOfOid, withModifier } from '../../sql/types/postgres/builtin-types.ts'
import type { WireAnswer, WireClient, WireColumn } from './wire-client.ts'

export const SCRIPTS = fileURLToPath(new URL('./scripts/', import.meta.url))
const MARK = '-->'
const REFUSED = `${MARK} refused`
const DIFFERS_IN_NEWER = /^-- Newer minor versions/m
/** The OIDs of types that users create differ between servers. */
const FIRST_USER_OID = 16_384

export type ScriptSession = Pick<WireClient, 'query'>

export interface ScriptStatement {
  /** The statement, with the comments and blank lines before it. */
  readonly text: string
  readonly answer: readonly string[]
}

/** The versions that have scripts. Undefined stands for the default. */
export const SCRIPT_VERSIONS = [undefined, 18] as const

export function scriptNames(version?: PostgresVersion): string[] {
  const versionOfScript = (name: string): string | undefined =>
    /^-- PostgreSQL (\d+)\n/.exec(readFileSync(SCRIPTS + name, 'utf8'))?.[1]
  return readdirSync(SCRIPTS).filter(
    (name) => name.endsWith('.sql') && versionOfScript(name) === version?.toString(),
  )
}

/** A script's first line can name the locale in which PostgreSQL must classify its characters. Returns its clause. */
export function ctypeOf(name: string): string | undefined {
  const ctype = /^-- LC_CTYPE (\S+)/.exec(readFileSync(SCRIPTS + name, 'utf8'))?.[1]
  return ctype && `LC_CTYPE '${ctype}'`
}

/** The scripts that a real server can run. Those of vectors need pgvector. */
export async function scriptsFor(session: ScriptSession, version?: PostgresVersion): Promise<string[]> {
  const answer = await session.query("SELECT FROM pg_available_extensions WHERE name = 'vector'")
  const hasVectors = 'rows' in answer && answer.rows.length > 0
  return scriptNames(version).filter((name) => hasVectors || !name.startsWith('vector'))
}

export function readScript(name: string): ScriptStatement[] {
  const steps: { text: string; answer: string[] }[] = []
  let lines: string[] = []
  for (const line of readFileSync(SCRIPTS + name, 'utf8').split('\n')) {
    if (line.startsWith(MARK)) steps.at(-1)?.answer.push(line)
    else lines.push(line)
    if (!line.endsWith(';') || line.startsWith('--')) continue
    steps.push({ text: lines.join('\n'), answer: [] })
    lines = []
  }
  return steps
}

function columnText({ name, oid, modifier }: WireColumn): string {
  const type = typeOfOid(oid)
  if (type !== null && extensionOfType(type) !== undefined) return `${name} user-defined`
  if (type !== null) return `${name} ${postgresTypeText(withModifier(type, modifier))}`
  return `${name} ${oid < FIRST_USER_OID ? oid : 'user-defined'}`
}

function cellText(cell: string | null): string {
  if (cell === null) return 'NULL'
  return /^$|^NULL$|^[\s']|\s$|[\n\r|]/.test(cell) ? `'${JSON.stringify(cell).slice(1, -1)}'` : cell
}

/** The answer to `text` as a script shows it. */
export function answerLines(text: string, answer: WireAnswer): string[] {
  if ('error' in answer) return [`${MARK} error ${answer.error.C}`]
  const { columns, tag } = answer
  if (columns === null) return /^(INSERT|UPDATE|DELETE|MERGE) /.test(tag) ? [`${MARK} ${tag}`] : []
  const rows = answer.rows.map((row) => row.map(cellText).join(' | '))
  const lines = [columns.map(columnText).join(' | '), ...(/ORDER BY/i.test(text) ? rows : rows.sort())]
  return lines.map((line) => `${MARK} ${line}`.trimEnd())
}

function isRefused({ answer }: ScriptStatement): boolean {
  return answer[0]?.startsWith(REFUSED) === true
}

export async function versionOf(session: ScriptSession): Promise<string> {
  const answer = await session.query('SHOW server_version')
  return 'rows' in answer ? String(answer.rows[0]).replace(/ .*/, '') : 'unknown'
}

export async function majorVersionOf(session: ScriptSession): Promise<number> {
  return Number.parseInt(await versionOf(session), 10)
}

async function mayDiffer({ text }: ScriptStatement, session: ScriptSession): Promise<boolean> {
  return DIFFERS_IN_NEWER.test(text) && (await versionOf(session)) !== serverVersion()
}

/** Runs a script, and describes each answer that differs. */
export async function scriptDifferences(
  name: string,
  session: ScriptSession,
  server: 'kvorum' | 'postgres',
): Promise<string[]> {
  const differences: string[] = []
  for (const step of readScript(name)) {
    if (isRefused(step) && server === 'postgres') continue
    const expected = isRefused(step) ? [`${MARK} error 0A000`] : step.answer
    const answer = await session.query(step.text)
    const found = answerLines(step.text, answer)
    if (found.join('\n') === expected.join('\n')) continue
    if (server === 'postgres' && (await mayDiffer(step, session))) continue
    const message = 'error' in answer ? [answer.error.M] : []
    differences.push([step.text.trim(), ...expected, 'but found:', ...found, ...message].join('\n'))
  }
  return differences
}

/** The text of a script with the answers of `session`. */
export async function recordedScript(name: string, session: ScriptSession): Promise<string> {
  const lines: string[] = []
  for (const step of readScript(name)) {
    const answer = isRefused(step) ? null : await session.query(step.text)
    const isKept = answer === null || (await mayDiffer(step, session))
    lines.push(step.text, ...(isKept ? step.answer : answerLines(step.text, answer)))
  }
  return `${lines.join('\n')}\n`
}
