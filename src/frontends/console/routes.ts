/**
 * Routes of the web console: its public files, login and logout. It uses the public API for everything else. Each route
 * here authenticates the client itself.
 */
import type { FastifyInstance } from 'fastify'
import type { FrontendContext } from '../context.ts'
import { type HttpCall, type HttpCalls, takeRawBodies } from '../http/call.ts'
import { fail } from '../http/v1/response.ts'
import { ConsoleFiles } from './files.ts'
import { sendPage } from './page.ts'
import { logIn, logOut, renew } from './session.ts'
import { leave, pollNode, takeOver } from './tickets.ts'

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
