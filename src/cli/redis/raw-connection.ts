/**
 * Raw RESP connection: sends bytes unchanged and passes every reply to one listener. It supports what Connection
 * cannot: unsolicited replies, and many requests in one write.
 */
import type { Socket } from 'node:net'
import { type Argument, ConnectionError, encodeWords } from '../../client/connection.ts'
import { type Reply, ReplyError, ReplyParser } from '../../client/reply.ts'
import { beginConnection, describeSocketError, type TlsOptions } from '../../client/socket.ts'
import { formatServerUrl, type ServerUrl } from '../../client/url.ts'
import { clientPassword, type ServerCandidate, type TargetOptions, tlsOptions } from '../../remote/target.ts'

/** The server and the handshake commands to send first. Each handshake command has one reply. */
export interface ConnectionRoute {
  readonly server: ServerUrl
  readonly tls: TlsOptions
  readonly greeting: readonly (readonly Argument[])[]
}

const HANDSHAKE_TIMEOUT_MS = 10_000

/** `login` is an AUTH command that the user has entered. It overrides the target's credentials. */
export function routeTo(
  { server, caFile }: ServerCandidate,
  target: TargetOptions,
  { protocol, login }: { readonly protocol: 2 | 3; readonly login?: readonly Argument[] | undefined },
): ConnectionRoute {
  const password = server.password || clientPassword()
  const isAnonymous = password === '' && target.user === undefined
  const greeting = [
    login ?? (isAnonymous ? [] : ['AUTH', server.user || 'default', password]),
    ['HELLO', protocol, 'SETNAME', 'kvorum-cli'],
    server.database === 0 ? [] : ['SELECT', server.database],
  ]
  const tls = server.tls === true ? tlsOptions(target, caFile) : {}
  return { server, tls, greeting: greeting.filter((words) => words.length > 0) }
}

export class RawConnection {
  onReply: (reply: Reply) => void = () => {}
  /** Resolves with the reason when the connection ends. Never rejects. */
  readonly ended: Promise<Error>
  readonly socket: Socket

  /** Throws ConnectionError or ReplyError. */
  static async open({ server, tls, greeting }: ConnectionRoute): Promise<RawConnection> {
    const connection = new RawConnection(beginConnection(server, tls).socket)
    let left = greeting.length
    const greeted = new Promise<Error | null>((resolve) => {
      connection.onReply = (reply) => {
        if (reply.kind === 'error') resolve(new ReplyError(reply.text))
        else if (--left === 0) resolve(null)
      }
    })
    connection.socket.setTimeout(HANDSHAKE_TIMEOUT_MS).write(Buffer.concat(greeting.map(encodeWords)))
    const failure = await Promise.race([greeted, connection.ended])
    connection.socket.setTimeout(0)
    if (failure === null) return connection
    connection.socket.destroy()
    if (failure instanceof ReplyError) throw failure
    throw new ConnectionError(
      'connect',
      `Cannot connect to ${formatServerUrl(server)}: ${describeSocketError(failure)}`,
      false,
    )
  }

  private constructor(socket: Socket) {
    const parser = new ReplyParser()
    this.socket = socket.setNoDelay(true).setKeepAlive(true, HANDSHAKE_TIMEOUT_MS)
    this.ended = new Promise((resolve) => {
      socket.on('error', resolve).on('close', () => resolve(new Error('the server closed the connection')))
    })
    socket.on('timeout', () => socket.destroy(new Error('timed out waiting for a reply')))
    socket.on('data', (chunk: Buffer) => {
      try {
        parser.push(chunk, (reply) => this.onReply(reply))
      } catch (error) {
        socket.destroy(error as Error)
      }
    })
  }
}
