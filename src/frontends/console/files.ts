/** Static files of the web console, read and compressed on the first request and then served by name. */
import { readdir, readFile } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { FastifyReply } from 'fastify'
import { ProblemError } from '../http/problem.ts'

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

export class ConsoleFiles {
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
    if (asset === undefined) throw new ProblemError('NOT_FOUND', 'the console has no such file')
    const isGzipped = TAKES_GZIP.test(reply.request.headers['accept-encoding'] ?? '')
    if (isGzipped) reply.header('content-encoding', 'gzip')
    if (HASHED.test(name)) reply.header('cache-control', 'public, max-age=31536000, immutable')
    reply.header('vary', 'accept-encoding, origin').header('cross-origin-resource-policy', 'same-origin')
    reply.type(asset.type).send(isGzipped ? asset.gzipped : asset.plain)
  }

  #read(): Promise<Files> {
    this.#files ??= readFiles(this.#directory).catch((error: NodeJS.ErrnoException) => {
      this.#files = null
      throw error.code === 'ENOENT' ? new ProblemError('NOT_FOUND', 'this build has no console') : error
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
