/**
 * The error table (R16): for each error, whether the operation may have taken effect, whether a retry can help, and how
 * each frontend reports it. Clients retry by RESP prefix, so an error with an unknown outcome never has a prefix that
 * invites a retry (LOADING, READONLY, MASTERDOWN, CLUSTERDOWN, TRYAGAIN, NOREPLICAS). A text that the engine returns is
 * replicated state and changes only with the cluster version (engine/history/error-texts.ts).
 */

export interface ErrorRow {
  /** `none`: certainly not applied. `unknown`: it may or may not have been, or will be, applied. `applied`: it was. */
  readonly effect: 'none' | 'unknown' | 'applied'
  readonly retryable: boolean
  /** The RESP error line without '-' and line end: prefix, then text. */
  readonly resp: string
  readonly http: number
  /** Exit status of the command line. */
  readonly exit: number
}

export const errors = {
  BAD_REQUEST: { effect: 'none', retryable: false, resp: 'ERR bad request', http: 400, exit: 2 },
  PROTOCOL: { effect: 'none', retryable: false, resp: 'ERR Protocol error', http: 400, exit: 2 },
  WRONG_TYPE: {
    effect: 'none',
    retryable: false,
    http: 409,
    exit: 4,
    resp: 'WRONGTYPE Operation against a key holding the wrong kind of value',
  },
  TOO_LARGE: {
    effect: 'none',
    retryable: false,
    resp: 'ERR request is larger than the limit',
    http: 413,
    exit: 2,
  },
  UNAUTHENTICATED: {
    effect: 'none',
    retryable: false,
    resp: 'NOAUTH Authentication required.',
    http: 401,
    exit: 5,
  },
  WRONG_PASSWORD: {
    effect: 'none',
    retryable: false,
    http: 401,
    exit: 5,
    resp: 'WRONGPASS invalid username-password pair or user is disabled.',
  },
  ACCOUNT_LOCKED: {
    effect: 'none',
    retryable: false,
    http: 401,
    exit: 5,
    resp: 'WRONGPASS this user is locked for some minutes after too many wrong passwords',
  },
  TOO_MANY_ATTEMPTS: {
    effect: 'none',
    retryable: true,
    http: 429,
    exit: 7,
    resp: 'ERR too many wrong passwords from this address: wait a few seconds; the command was not applied',
  },
  NO_LEADER: {
    effect: 'none',
    retryable: true,
    http: 503,
    exit: 7,
    resp: 'MASTERDOWN no leader was elected in time; the command was not applied',
  },
  NO_QUORUM: {
    effect: 'none',
    retryable: true,
    http: 503,
    exit: 7,
    resp: 'MASTERDOWN no majority of the cluster is reachable; the command was not applied',
  },
  NOT_READY: {
    effect: 'none',
    retryable: true,
    http: 503,
    exit: 7,
    resp: 'LOADING this node is not ready; the command was not applied',
  },
  SHUTTING_DOWN: {
    effect: 'none',
    retryable: true,
    http: 503,
    exit: 7,
    resp: 'MASTERDOWN this node is shutting down; the command was not applied',
  },
  OVERLOADED: {
    effect: 'none',
    retryable: true,
    http: 429,
    exit: 7,
    resp: 'TRYAGAIN this node is overloaded; the command was not applied',
  },
  UPGRADING: {
    effect: 'none',
    retryable: true,
    http: 503,
    exit: 7,
    resp: 'TRYAGAIN a node of the cluster is not seen or runs an older version that does not know this command; the command was not applied',
  },
  DISK_FULL: {
    effect: 'none',
    retryable: true,
    http: 507,
    exit: 7,
    resp: 'OOM a majority of the disks is nearly full: only commands that free space are accepted; the command was not applied',
  },
  CACHE_FULL: {
    effect: 'none',
    retryable: false,
    http: 507,
    exit: 7,
    resp: "OOM command not allowed when used memory > 'maxmemory'.",
  },
  NODE_DISK_FULL: {
    effect: 'none',
    retryable: true,
    http: 507,
    exit: 7,
    resp: 'OOM the disk of this node is full: until it has room it accepts no writes at all; the command was not applied',
  },
  UNKNOWN_OUTCOME: {
    effect: 'unknown',
    retryable: false,
    http: 504,
    exit: 8,
    resp: 'UNKNOWN the command was proposed but its outcome is not known: it may or may not be applied',
  },
  REPLY_NOT_KEPT: {
    effect: 'applied',
    retryable: false,
    http: 500,
    exit: 1,
    resp: 'ERR the command was applied once; its reply was too large to be kept for the retry',
  },
  CORRUPT: {
    effect: 'none',
    retryable: false,
    resp: 'ERR stored data is damaged and is not served',
    http: 500,
    exit: 1,
  },
  NOT_FOUND: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the resource was not found',
    http: 404,
    exit: 3,
  },
  METHOD_NOT_ALLOWED: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the method is not allowed for this path',
    http: 405,
    exit: 2,
  },
  UNKNOWN_METHOD: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the HTTP method is not supported',
    http: 501,
    exit: 2,
  },
  PRECONDITION_FAILED: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the precondition failed; nothing was changed',
    http: 412,
    exit: 4,
  },
  COMMAND_FAILED: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the command returned an error',
    http: 400,
    exit: 1,
  },
  UNSUPPORTED_TYPE: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the content type or encoding of the body is not supported',
    http: 415,
    exit: 2,
  },
  ACCOUNT_CHANGED: {
    effect: 'none',
    retryable: true,
    http: 503,
    exit: 7,
    resp: 'TRYAGAIN your account changed while the command was under way; the command was not applied',
  },
  BEHIND: {
    effect: 'none',
    retryable: true,
    http: 503,
    exit: 7,
    resp: 'TRYAGAIN this node did not reach the wanted revision in time; the command was not applied',
  },
  CROSS_GROUP: {
    effect: 'none',
    retryable: false,
    http: 400,
    exit: 2,
    resp: 'ERR the operation needs data of another Raft group; the command was not applied',
  },
  SHARD_BEHIND: {
    effect: 'applied',
    retryable: false,
    http: 504,
    exit: 1,
    resp: 'ERR the change was committed, but a shard has not confirmed it yet; it takes effect there when the shard catches up',
  },
  COMPACTED: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the changes after that revision are no longer available; read the current state and watch from its revision',
    http: 410,
    exit: 1,
  },
  CURSOR_EXPIRED: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the cursor has expired or belongs to another node; restart the listing',
    http: 410,
    exit: 1,
  },
  LEASE_GONE: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the lease has ended or belongs to another user',
    http: 404,
    exit: 3,
  },
  CONTENDED: {
    effect: 'none',
    retryable: true,
    http: 503,
    exit: 7,
    resp: 'TRYAGAIN other writers changed the key each time; the command was not applied',
  },
  IDEMPOTENCY_REUSED: {
    effect: 'none',
    retryable: false,
    resp: 'ERR this idempotency key was already used for a different request',
    http: 422,
    exit: 2,
  },
  DENIED: {
    effect: 'none',
    retryable: false,
    resp: 'DENIED access from this address is not allowed',
    http: 403,
    exit: 5,
  },
  FORBIDDEN: {
    effect: 'none',
    retryable: false,
    resp: 'NOPERM this user does not have permission for this operation',
    http: 403,
    exit: 5,
  },
  CROSS_SITE: {
    effect: 'none',
    retryable: false,
    resp: 'DENIED cross-site requests are not allowed',
    http: 403,
    exit: 5,
  },
  UNKNOWN_HOST: {
    effect: 'none',
    retryable: false,
    resp: 'DENIED the Host header does not match this server',
    http: 421,
    exit: 5,
  },
  REQUEST_TIMEOUT: {
    effect: 'none',
    retryable: false,
    resp: 'ERR timed out while waiting for the request',
    http: 408,
    exit: 2,
  },
  HEADERS_TOO_LARGE: {
    effect: 'none',
    retryable: false,
    resp: 'ERR the request headers are larger than the limit',
    http: 431,
    exit: 2,
  },
  INTERNAL: {
    effect: 'unknown',
    retryable: false,
    resp: 'ERR internal error; what was asked for may or may not be done',
    http: 500,
    exit: 1,
  },
} as const satisfies Record<string, ErrorRow>

export type ErrorCode = keyof typeof errors

/** The error's message without the first word of its RESP text, which is a prefix for Redis clients. */
export function errorMeaning(code: ErrorCode): string {
  const { resp } = errors[code]
  return resp.slice(resp.indexOf(' ') + 1)
}
