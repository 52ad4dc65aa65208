/**
 * GET /v1/files/… and /v1/exports/…: the content of a file or of a user's export, at KalamDB's URLs. Only ids are taken
 * from a URL, as keys in the store; no part of it is a path. A response holds one chunk at a time (R20).
 */
import { Readable } from 'node:stream'
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { ExportRequest, FileReader } from '../../../api/files.ts'
import type { StatementError } from '../../../api/sql.ts'
import { CHUNK_BYTES } from '../../../engine/files/file-records.ts'
import { FILE_SUBFOLDER } from '../../../sql/types/file-ref.ts'
import { hostOf } from '../../../transport/address.ts'
import { peerOf } from '../../connection/addresses.ts'
import type { FrontendContext } from '../../context.ts'
import type { HttpCall, HttpCalls } from '../call.ts'
import { ProblemError } from '../problem.ts'
import { dialectChoiceOf } from '../sql/dialect.ts'
import { refuse, SqlHttpError, sendThrown, statementFailure } from '../sql/failures.ts'
import { parseQuery } from '../v1/query.ts'
import { contentHeadersOf } from './content-headers.ts'

const FILE_PARAMETERS = new Set(['user_id', 'dialect', 'database'])
const NO_PARAMETERS = new Set<string>()
const SUBFOLDER = /^f\d{4}$/
const NOT_A_NAME = /\.\.|[/\\\0]/
const SINGLE_RANGE = /^bytes=(?:(\d+)-(\d*)|-(\d+))$/i
/** The chunk that is being sent, and the one that is read ahead. */
const MEMORY_BYTES = 2 * CHUNK_BYTES

/** The bytes from `start` up to, but not including, `end`. */
interface ByteRange {
  readonly start: number
  readonly end: number
}

/** Returns null after it has answered that there is no such file. */
type OpenFile = (call: HttpCall) => Promise<FileReader | null>

export function downloadRoutes(app: FastifyInstance, frontend: FrontendContext, calls: HttpCalls): void {
  app.setErrorHandler((error, _request, reply) => sendThrown(frontend, reply, error as Error))
  const add = (url: string, open: OpenFile): void => {
    app.route({
      // Fastify's own HEAD route would read the whole file.
      method: ['GET', 'HEAD'],
      url,
      config: { refuse, privilege: 'own' },
      handler: calls.handler(
        (call) => download(call, open),
        ({ reply }, error) => sendThrown(frontend, reply, error),
      ),
    })
  }
  add('/v1/files/:namespace/:table/:subfolder/:name', openStoredFile)
  // KalamDB's SDK builds its download links with this prefix.
  add('/api/v1/files/:namespace/:table/:subfolder/:name', openStoredFile)
  add('/v1/exports/:user/:id', openExport)
}

async function download(call: HttpCall, open: OpenFile): Promise<void> {
  const { reply, request } = call
  const file = await open(call)
  if (file === null) return
  const { size, sha256 } = file.ref
  const etag = `"${sha256}"`
  // A cache must ask again each time, because the file may have been removed or the privilege revoked.
  const validators = { etag, 'cache-control': 'private, no-cache', 'accept-ranges': 'bytes' }
  const known = call.header('if-none-match')
  if (known === '*' || known?.includes(etag)) return void reply.code(304).headers(validators).send()
  const isRanged = request.method === 'GET' && (call.header('if-range') ?? etag) === etag
  const range = isRanged ? rangeOf(call.header('range'), size) : null
  if (range !== null && range.start >= range.end)
    return void reply.code(416).header('content-range', `bytes */${size}`).send()
  const { start, end } = range ?? { start: 0, end: size }
  const body =
    request.method === 'HEAD' || size === 0 ? undefined : await streamOf(call, file, { start, end })
  if (range !== null) reply.code(206).header('content-range', `bytes ${start}-${end - 1}/${size}`)
  reply.headers({ ...validators, ...contentHeadersOf(file.ref), 'content-length': end - start }).send(body)
}

async function openStoredFile(call: HttpCall): Promise<FileReader | null> {
  const { frontend, request, reply } = call
  const { namespace, table, subfolder, name } = request.params as Record<
    'namespace' | 'table' | 'subfolder' | 'name',
    string
  >
  if (!SUBFOLDER.test(subfolder) || NOT_A_NAME.test(name))
    throw new ProblemError('BAD_REQUEST', 'Invalid file path')
  const query = parseQuery(request.originalUrl, FILE_PARAMETERS)
  const wanted = {
    ...dialectChoiceOf((option) => query.text(option)),
    namespace,
    table,
    id: subfolder === FILE_SUBFOLDER ? name.replace(/\D.*/s, '') : '',
    user: query.text('user_id') ?? undefined,
    address: hostOf(peerOf(request.raw.socket)),
  }
  const file = await call.runFileStep<FileReader | StatementError>('read', 0, (options, done) =>
    frontend.executor.fileStore.open(wanted, options, done),
  )
  if ('ref' in file) return file
  const code = file.kind === 'sql' ? file.failure.code : file.code
  if (code === 'FILE_NOT_FOUND') return sendNotFound(reply, code, 'File not found')
  if (code === 'TABLE_NOT_FOUND') return sendNotFound(reply, code, `Table '${namespace}.${table}' not found`)
  if (code === 'SHARED_AS_USER')
    throw new ProblemError('BAD_REQUEST', 'user_id is only valid for user tables')
  throw new SqlHttpError(statementFailure(file, -1, '', 'none'))
}

async function openExport(call: HttpCall): Promise<FileReader | null> {
  const { frontend, request, reply } = call
  parseQuery(request.originalUrl, NO_PARAMETERS)
  const file = await call.runFileStep<FileReader | StatementError>('read', 0, (options, done) =>
    frontend.executor.fileStore.openExport(request.params as ExportRequest, options, done),
  )
  if ('ref' in file) return file
  if (file.kind === 'sql' && file.failure.code === 'EXPORT_NOT_FOUND')
    return sendNotFound(reply, 'EXPORT_NOT_FOUND', 'Export not found')
  throw new SqlHttpError(statementFailure(file, -1, '', 'none'))
}

/** KalamDB does not use its usual envelope for these. */
function sendNotFound(reply: FastifyReply, code: string, error: string): null {
  reply.code(404).header('content-type', 'application/json')
  reply.send(Buffer.from(JSON.stringify({ error, code })))
  return null
}

/** Returns null for anything but one well-formed range, which a server may ignore (RFC 9110, 14.2). */
function rangeOf(header: string | null, size: number): ByteRange | null {
  const [, first, last, suffix] = SINGLE_RANGE.exec(header ?? '') ?? []
  if (suffix !== undefined) return { start: Math.max(0, size - Number(suffix)), end: size }
  const [start, end] = [Number(first), last ? Number(last) + 1 : Number.POSITIVE_INFINITY]
  return start < end ? { start, end: Math.min(end, size) } : null
}

/** A failure after the first chunk can only end the connection, which the client sees from the Content-Length. */
async function streamOf(call: HttpCall, file: FileReader, { start, end }: ByteRange): Promise<Readable> {
  const { scheduler } = call.frontend.responseBudget
  const claim = await call.reserve(Math.min(MEMORY_BYTES, file.ref.size))
  let offset = start
  const read = async (): Promise<Buffer> => {
    const chunk = await new Promise<Buffer | null | StatementError>((resolve) => file.read(offset, resolve))
    if (chunk === null) throw new Error(`File ${file.ref.id} ends before its recorded size`)
    if (!Buffer.isBuffer(chunk)) throw new SqlHttpError(statementFailure(chunk, -1, '', 'none'))
    const wanted = chunk.subarray(0, end - offset)
    offset += wanted.length
    claim.sent()
    return wanted
  }
  const next = (): void => {
    if (stream.destroyed) return
    if (offset === end) stream.push(null)
    else
      read().then(
        (chunk) => stream.push(chunk),
        (error: Error) => stream.destroy(error),
      )
  }
  const stream = new Readable({ highWaterMark: 1, read: () => scheduler.enqueue(next) })
  stream.push(await read())
  return stream
}
