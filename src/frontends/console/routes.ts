/**
 * Routes of the web console: its public files, login and logout. It uses the public API for everything else. Each route
 * here authenticates the client itself.
 */
import { readdir, readFile } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { BootData } from '../../console/wire.ts'
import type { FrontendContext } from '../context.ts'
import { type HttpCall, type HttpCalls, takeRawBodies } from '../http/call.ts'
import { ProblemError } from '../http/problem.ts'
import { fail } from '../http/v1/response.ts'
import { memberOrigins } from './member-origins.ts'
import { logIn, logOut, renew } from './session.ts'
import { leave, pollNode, takeOver } from './tickets.ts'

const TYPES: Readonly<Record<string, string>> = {
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain; charset=utf-8',
}

const HASHED = /-[\w-]{8}\.\w+$/
const TAKES_GZIP = /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/i

interface Asset {
  readonly type: string
  readonly plain: Buffer
  readonly gzipped: Buffer
}

interface Files {
  readonly page: string
  readonly assets: ReadonlyMap<string, Asset>
}

const BODY_BYTES = 16 * 1024
/** A handover carries unsaved edits and the charts. */
const HANDOVER_BYTES = 4 * 1024 * 1024

type Handle = (call: HttpCall) => Promise<void>

export function consoleRoutes(app: FastifyInstance, frontend: FrontendContext, calls: HttpCalls): void {
  const files = new ConsoleFiles(frontend.config.consoleDirectory)
  const get = (url: string, handle: Handle): void =>
    void app.get(url, { config: { isLogin: true } }, calls.handler(handle, fail))
  const post = (url: string, handle: Handle, takesTicket = false, bodyLimit = BODY_BYTES): void =>
    void app.post(url, { bodyLimit, config: { isLogin: true, takesTicket } }, calls.handler(handle, fail))
  const page: Handle = async (call) => sendPage(call, await files.page(), null)
  const handedOver: Handle = async (call) => sendPage(call, await files.page(), await takeOver(call))

  takeRawBodies(app)
  get('/console', page)
  get('/console/', page)
  get('/console/files/:name', ({ request, reply }) =>
    files.send(reply, (request.params as { name: string }).name),
  )
  post('/console/login', logIn)
  post('/console/session', renew)
  post('/console/logout', logOut)
  post('/console/look', pollNode, true)
  post('/console/leave', leave, true)
  post('/console', handedOver, true, HANDOVER_BYTES)
}

/** `carried` is the state handed over by the page at another member. */
function sendPage(call: HttpCall, template: string, carried: string | null): void {
  const { executor } = call.frontend
  const members = memberOrigins(call, executor.status(), executor.measurements())
  const boot: BootData = { node: executor.position().node, members, carried }
  const page = Buffer.from(template.replace('%boot%', () => asAttribute(JSON.stringify(boot))))
  // After escaping, it may be several times as large as the submitted form.
  if (carried !== null) call.count(page, true)
  call.reply
    .header('content-security-policy', policyOf(members.map(({ origin }) => origin)))
    .header('x-frame-options', 'DENY')
    // With a stricter policy, the browser would send no origin to the member that it moves to.
    .header('referrer-policy', 'strict-origin')
    .type('text/html; charset=utf-8')
    .send(page)
}

/** The page's Content Security Policy allows only its own files and cluster members. */
function policyOf(origins: readonly string[]): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    ["connect-src 'self'", ...origins].join(' '),
    ["form-action 'self'", ...origins].join(' '),
    "base-uri 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; ')
}

function asAttribute(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('"', '&quot;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
}

/** Static files of the web console, read and compressed on the first request and then served by name. */
class ConsoleFiles {
  readonly #directory: string
  #files: Promise<Files> | null = null

  constructor(directory: string) {
    this.#directory = directory
  }

  async page(): Promise<string> {
    return (await this.#read()).page
  }

  async send(reply: FastifyReply, name: string): Promise<void> {
    const asset = (await this.#read()).assets.get(name)
    if (asset === undefined) throw new ProblemError('NOT_FOUND', 'the console file does not exist')
    const isGzipped = TAKES_GZIP.test(reply.request.headers['accept-encoding'] ?? '')
    if (isGzipped) reply.header('content-encoding', 'gzip')
    if (HASHED.test(name)) reply.header('cache-control', 'public, max-age=31536000, immutable')
    reply.header('vary', 'accept-encoding, origin').header('cross-origin-resource-policy', 'same-origin')
    reply.type(asset.type).send(isGzipped ? asset.gzipped : asset.plain)
  }

  #read(): Promise<Files> {
    this.#files ??= readFiles(this.#directory).catch((error: NodeJS.ErrnoException) => {
      this.#files = null
      throw error.code === 'ENOENT'
        ? new ProblemError('NOT_FOUND', 'this build does not include the console')
        : error
    })
    return this.#files
  }
}

async function readFiles(directory: string): Promise<Files> {
  const assets = new Map<string, Asset>()
  for (const name of await readdir(directory)) {
    const type = TYPES[extname(name)]
    if (type === undefined) continue
    const plain = await readFile(join(directory, name))
    assets.set(name, { type, plain, gzipped: await promisify(gzip)(plain) })
  }
  return { page: await readFile(join(directory, 'index.html'), 'utf8'), assets }
}
