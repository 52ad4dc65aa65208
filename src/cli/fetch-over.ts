/** fetch() with the certificates of the command line, which that of Node.js cannot be given. It follows no redirect. */
import { request as plainRequest } from 'node:http'
import { request as secureRequest } from 'node:https'
import { Readable } from 'node:stream'
import type { TlsOptions } from '../client/socket.ts'

/** Answers that Response refuses to have a body for. */
const BODILESS = new Set([204, 205, 304])

/** Of `init` it heeds method, headers as an object, a body of text, and the signal. */
export function fetchOver(tls: TlsOptions, url: string, init: RequestInit = {}): Promise<Response> {
  return new Promise((resolve, reject) => {
    const options = {
      ...tls,
      method: init.method ?? 'GET',
      headers: (init.headers ?? {}) as Record<string, string>,
      ...(init.signal && { signal: init.signal }),
    }
    const request = (url.startsWith('https:') ? secureRequest : plainRequest)(url, options, (answer) => {
      const status = answer.statusCode ?? 0
      if (status < 200 || status > 599)
        return void request.destroy(new Error(`it answers with status ${status}`))
      if (BODILESS.has(status)) answer.resume()
      resolve(
        new Response(BODILESS.has(status) ? null : (Readable.toWeb(answer) as ReadableStream), { status }),
      )
    })
    request.on('error', reject)
    request.end((init.body ?? undefined) as string | undefined)
  })
}
