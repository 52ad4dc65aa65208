/** The public entry point `kvorum`: the client of web.ts, and a plain connection to the Redis port of one node. */
export { type Argument, Connection, ConnectionError, type ConnectOptions } from './connection.ts'
export { ProtocolError, type Reply, ReplyError, replyText } from './reply.ts'
export type { TlsOptions } from './socket.ts'
export { formatServerUrl, parseServerUrl, type ServerUrl } from './url.ts'
export * from './web.ts'
