/** The runs of pg_dump for an import (D8). The password reaches it through the environment. */
import { execFile, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { type InputLine, linesOf, textOf } from '../files/text.ts'
import { interruptedError } from '../task.ts'
import type { PostgresUrl } from './source-url.ts'

const COMMON_FLAGS = ['--no-password', '--no-publications', '--no-subscriptions', '--encoding=UTF8']
const ENTRY_HEAD = /^-- Name: (.*); Type: (.*); Schema: (.*); Owner: /

/** A digest for each object of a database, by a description such as `TABLE public.orders`. */
export type SchemaDigests = Readonly<Record<string, string>>

/** The major version of the pg_dump in PATH, or null if there is none. */
export async function pgDumpVersion(): Promise<number | null> {
  const result = await promisify(execFile)('pg_dump', ['--version']).catch(() => null)
  const major = /\(PostgreSQL\) (\d+)/.exec(result?.stdout ?? '')?.[1]
  return major === undefined ? null : Number(major)
}

/** Yields the output, and throws at its end if pg_dump has failed. */
export async function* dumpOf(
  url: PostgresUrl,
  flags: readonly string[],
  stop: AbortSignal,
): AsyncGenerator<Buffer> {
  const child = spawn('pg_dump', [...COMMON_FLAGS, ...flags, `--dbname=${url.text}`], {
    env: { ...process.env, ...(url.password !== '' && { PGPASSWORD: url.password }) },
    stdio: ['ignore', 'pipe', 'pipe'],
    signal: stop,
  })
  const messages = text(child.stderr).catch(() => '')
  const ended = new Promise((resolve) => child.on('error', resolve).on('close', resolve))
  try {
    yield* child.stdout
    if ((await ended) === 0) return
    if (stop.aborted) throw interruptedError()
    throw new CliError(exitCodes.failed, `pg_dump has failed: ${(await messages).trim() || (await ended)}`)
  } finally {
    child.kill()
  }
}

export async function schemaDigests(
  url: PostgresUrl,
  flags: readonly string[],
  stop: AbortSignal,
): Promise<SchemaDigests> {
  const digests: Record<string, string> = {}
  let entry = ''
  for await (const lines of linesOf(textOf(dumpOf(url, ['--schema-only', ...flags], stop), 'utf-8'))) {
    for (const { text: line } of lines as readonly InputLine[]) {
      const [head, name, kind, schema] = ENTRY_HEAD.exec(line) ?? []
      if (head !== undefined) entry = `${kind} ${schema === '-' ? '' : `${schema}.`}${name}`
      // The key of \unrestrict is random, and the comments of the trailer belong to no object.
      if (entry === '' || /^(?:$|--$|-- PostgreSQL database dump|\\unrestrict )/.test(line)) continue
      digests[entry] = createHash('sha256').update(`${digests[entry]}${line}`).digest('base64').slice(0, 16)
    }
  }
  return digests
}

/** The objects that have been created, altered or dropped. */
export function changedObjects(before: SchemaDigests, after: SchemaDigests): string[] {
  return Object.keys({ ...before, ...after }).filter((entry) => before[entry] !== after[entry])
}
