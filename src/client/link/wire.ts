/** The transport of a multiplexed connection: a WebSocket, opened in the way that suits the runtime. */
import { openNodeSocket } from './node-socket.ts'

export interface Wire {
  send(text: string): void
  close(): void
  /** Runs `task` when the code that is running now has made its other calls. */
  defer(task: () => void): void
}

export interface WireEvents {
  onText(text: string): void
  /** May be called more than once, but never within the function that opens the wire. */
  onClose(): void
}

/** `url` is an HTTP URL. May throw, for example without Deno's permission. */
export type OpenWire = (url: string, events: WireEvents) => Wire

/** The subset of the standard WebSocket API that the client uses. */
export interface StandardSocket {
  onopen: () => void
  onmessage: (event: { readonly data: string }) => void
  onclose: (event: { readonly code: number }) => void
  onerror: () => void
  send(text: string): void
  close(): void
}

const runtime = globalThis as unknown as {
  readonly WebSocket: new (url: string) => StandardSocket
  readonly process?: Partial<NodeJS.Process>
}

export function openStandardSocket(url: string): StandardSocket {
  return new runtime.WebSocket(url.replace(/^http/, 'ws'))
}

/** Edge runtimes, which have one of these globals, do not let requests share a connection. */
function isEdge(): boolean {
  return 'WebSocketPair' in runtime || 'EdgeRuntime' in runtime
}

/** A page or one of its workers. */
export function isBrowser(): boolean {
  return 'XMLHttpRequest' in runtime && runtime.process?.getBuiltinModule === undefined
}

/** Returns undefined if calls must use HTTP. Outside browsers, a standard WebSocket would keep the process alive. */
export function wireOpener(allowsWebSocket: boolean): OpenWire | undefined {
  if (isBrowser()) return allowsWebSocket ? openBrowserWire : undefined
  return runtime.process?.getBuiltinModule === undefined || isEdge() ? undefined : openNodeSocket
}

function openBrowserWire(url: string, { onText, onClose }: WireEvents): Wire {
  const socket = openStandardSocket(url)
  socket.onmessage = ({ data }) => onText(String(data))
  socket.onclose = onClose
  return {
    send: (text) => socket.send(text),
    close: () => socket.close(),
    defer: (task) => queueMicrotask(task),
  }
}
