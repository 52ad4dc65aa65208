/** What connect() is told, and what follows from it: addresses without their secrets, and who the client is. */
import { toBase64, utf8 } from './bytes.ts'
import { KvorumError } from './error.ts'
import { unlessAborted } from './scope.ts'

/** The HTTP ports of some nodes, as `http[s]://[user:password@]host:port` or `host[:port]`: a list, or with commas. */
export type Addresses = string | readonly string[]

/** Settings of a client. */
export interface ClientOptions {
  /** The account; without one the cluster's first user. May stand in an address, too. */
  readonly user?: string | undefined
  /** Its password. May stand in an address, too. */
  readonly password?: string | undefined
  /** A token of a login, instead of name and password; a function is asked before each request. */
  readonly token?: string | (() => string | Promise<string>) | undefined
  /** The database of all keys, as Redis' `SELECT` numbers them: 0 to 15. */
  readonly database?: number | undefined
  /** How long a call may take with all its repeats: 10 s unless given, 60 s for SQL. */
  readonly timeoutMs?: number | undefined
  /** Ends connect() itself, and nothing behind it. */
  readonly signal?: AbortSignal | undefined
  /** Is told of each failure behind which the client tries again. What it throws is ignored. */
  readonly onRetry?: ((error: KvorumError, address: string) => void) | undefined
  /** In the place of the runtime's own: for certificates, proxies or tracing. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined
  /**
   * Whether watches and live queries share a WebSocket, where the runtime has them; they do unless `fetch` is given.
   */
  readonly webSocket?: boolean | undefined
}

/** What every call takes. */
export interface CallOptions {
  /** Ends the call with `ABORTED`; the error says whether a write may have taken effect. */
  readonly signal?: AbortSignal | undefined
  /** In the place of the client's. */
  readonly timeoutMs?: number | undefined
}

/** What reads take. */
export interface ReadOptions extends CallOptions {
  /** `stale` is what the asked node has, at once and also without a majority. */
  readonly consistency?: 'linearizable' | 'leader' | 'stale' | undefined
}

export interface Settings extends ClientOptions {
  /** 'http://host:port', maybe with the path of a proxy. */
  readonly addresses: readonly string[]
}

const HTTP_PORT = 8080

export function settingsOf(given: Addresses, options: ClientOptions): Settings {
  const urls = (typeof given === 'string' ? given.split(/,(?![^/,]*@)/) : given).map(urlOf)
  if (urls.length === 0) throw new TypeError('Cannot connect: wanted the address of at least one node')
  const named = urls.find((url) => url.username !== '' || url.password !== '')
  return {
    ...options,
    user: options.user ?? (decodeURIComponent(named?.username ?? '') || undefined),
    password: options.password ?? (named && decodeURIComponent(named.password)),
    addresses: [...new Set(urls.map((url) => url.origin + url.pathname.replace(/\/+$/, '')))],
  }
}

function urlOf(given: string): URL {
  const text = given.trim()
  const full = text.includes('://') ? text : `http://${text}${/:\d+$/.test(text) ? '' : `:${HTTP_PORT}`}`
  try {
    if (/^https?:/i.test(full)) return new URL(full)
  } catch {
    // Told below, without the password that the runtime's error would show.
  }
  const shown = text.replace(/^(\w+:\/\/)?.*@/s, '$1***@')
  throw new TypeError(`Cannot connect to '${shown}': wanted the HTTP port of a node, as http[s]://host:port`)
}

export async function tokenOf({ token }: Settings): Promise<string | undefined> {
  return typeof token === 'function' ? token() : token
}

/** The header, or none: the cluster has no password, or the browser a cookie. */
export async function authorizationOf(
  settings: Settings,
  signal: AbortSignal,
): Promise<Record<string, string>> {
  const { user, password } = settings
  const token = await unlessAborted(tokenOf(settings), signal).catch((cause: unknown) => {
    throw new KvorumError('NO_TOKEN', 'The function for the token gave none', { retryable: true, cause })
  })
  if (token !== undefined) return { authorization: `Bearer ${token}` }
  if (user === undefined && password === undefined) return {}
  return { authorization: `Basic ${toBase64(utf8(`${user ?? 'default'}:${password ?? ''}`))}` }
}
