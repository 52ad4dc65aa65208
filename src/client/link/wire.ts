/** The WebSocket under a multiplexed connection, and its implementation for browsers. */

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

export function openStandardSocket(url: string): StandardSocket {
  const { WebSocket } = globalThis as unknown as { WebSocket: new (url: string) => StandardSocket }
  return new WebSocket(url.replace(/^http/, 'ws'))
}

export function openBrowserWire(url: string, { onText, onClose }: WireEvents): Wire {
  const socket = openStandardSocket(url)
  socket.onmessage = ({ data }) => onText(String(data))
  socket.onclose = onClose
  return {
    send: (text) => socket.send(text),
    close: () => socket.close(),
    defer: (task) => queueMicrotask(task),
  }
}
