/** Files in FILE columns: a Blob among a statement's parameters is uploaded with it, and download() streams it back. */
import { queryOf } from '../link/bytes.ts'
import type { Link, LinkRequest } from '../link/link.ts'
import type { CallOptions } from '../link/settings.ts'
import { contextOf, type StatementOptions } from './options.ts'
import { partsOf, type Query, replaceParameters } from './statement.ts'

/** The value of a FILE column, once its JSON text is parsed. */
export interface FileReference {
  readonly id: string
  readonly sub: string
  readonly name: string
  /** In bytes. */
  readonly size: number
  /** The media type that it was uploaded with. */
  readonly mime: string
  /** In hexadecimal. */
  readonly sha256: string
}

/** Options for a download. The timeout ends when the content begins to arrive. */
export interface DownloadOptions extends CallOptions, Omit<StatementOptions, 'bigint'> {
  /** Reads another user's file in a USER table, by the rules of `EXECUTE AS USER`. */
  readonly user?: string | undefined
}

/** Matches the slowest upload that nodes accept. */
const BYTES_PER_MS = 64

/** Returns the multipart form of a statement and the time to allow for sending it, or undefined if it has no files. */
export function uploadOf(
  query: Query,
  options: StatementOptions,
): { form: FormData; sendMs: number; hasMilliseconds: boolean } | undefined {
  if (typeof query === 'string' || !query.params?.some(isBlob)) return undefined
  const values = query.params.filter((value) => !isBlob(value))
  let count = 0
  const placeholders = query.params.map((value, at) => (isBlob(value) ? `FILE('${at + 1}')` : `$${++count}`))
  const {
    text,
    params,
    hasMilliseconds = false,
  } = partsOf({ text: replaceParameters(query.text, placeholders), params: values }, options.dialect)
  const form = new FormData()
  // FormData would change the line breaks of a string.
  for (const [name, value] of Object.entries({ sql: text, params, ...contextOf(options) }))
    if (value !== undefined) form.append(name, new Blob([value]))
  let bytes = 0
  for (const [at, value] of query.params.entries()) {
    if (!isBlob(value)) continue
    form.append(`file:${at + 1}`, value)
    bytes += value.size
  }
  return { form, sendMs: Math.ceil(bytes / BYTES_PER_MS), hasMilliseconds }
}

function isBlob(value: unknown): value is Blob {
  return value instanceof Blob
}

export async function download(
  link: Link,
  table: string,
  file: string | FileReference,
  options: DownloadOptions,
): Promise<Response> {
  const { namespace = 'default', user, signal } = options
  const { id, sub } = (typeof file === 'string' ? JSON.parse(file) : file) as FileReference
  // The URL parser would resolve a segment of dots, however it is encoded, and so ask another route.
  const segments = [namespace, table, sub, id]
  if (segments.some((segment) => typeof segment !== 'string' || /^\.{0,2}$/.test(segment)))
    throw new TypeError('download() takes the name of a table and the value of a FILE column')
  const { dialect, database } = contextOf(options)
  const query = queryOf({ user_id: user, dialect, database })
  const path = `/v1/files/${segments.map(encodeURIComponent).join('/')}?${query}`
  const request: LinkRequest = { path, kind: 'read', isDownload: true }
  const response = await link.ask<Response>(request, options)
  if (signal === undefined || response.body === null) return response
  return new Response(response.body.pipeThrough(new TransformStream(), { signal }), response)
}
