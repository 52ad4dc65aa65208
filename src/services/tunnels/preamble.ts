/**
 * Codec for the start of a tunnel (M26). The sender's first message is the preamble and the service's payload. The
 * target answers with an empty message if it accepts, and otherwise with an error code.
 */
import type { Consistency, ProviderToken } from '../../api/execute.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'

export interface TunnelPreamble {
  readonly service: string
  readonly shard: number
  /** A departing replica may accept it. */
  readonly isContinued: boolean
  readonly catalogVersion: number
  /** '' for root. */
  readonly account: string
  readonly incarnation: number
  /** The id of the password with which the client has logged in; null if the account did not log in itself. */
  readonly verifier: number | null
  /** See throughVerifier(). A node before cluster version 19 ignores it, and requires the password to be current. */
  readonly isConnection: boolean
  /** D30: the token with which the client has logged in. From cluster version 18 on. */
  readonly token?: ProviderToken | undefined
  readonly consistency: Consistency
  readonly minRevision: number
  /** The time until the deadline, which is positive and may be infinite. */
  readonly leftMs: number
}

const Flag = { continued: 1, token: 2, connection: 4 } as const

export function encodePreamble(preamble: TunnelPreamble): Buffer {
  const writer = new ByteWriter()
  writer.text(preamble.service)
  writer.u8(preamble.shard)
  const { token, isContinued, isConnection } = preamble
  writer.u8(
    (isContinued ? Flag.continued : 0) | (token ? Flag.token : 0) | (isConnection ? Flag.connection : 0),
  )
  writer.u64(preamble.catalogVersion)
  writer.text(preamble.account)
  writer.u64(preamble.incarnation)
  writer.list(preamble.verifier === null ? [] : [preamble.verifier], (id) => writer.u64(id))
  writer.text(preamble.consistency)
  writer.u64(Math.min(preamble.minRevision, Number.MAX_SAFE_INTEGER))
  writer.u32(preamble.leftMs < 2 ** 31 ? Math.ceil(preamble.leftMs) : 0)
  if (token) {
    writer.text(token.claims)
    writer.list(token.roles, (role) => writer.text(role))
    writer.u64(Math.min(Math.ceil(token.expiresAtMs), Number.MAX_SAFE_INTEGER))
  }
  return writer.finish()
}

export function decodePreamble(message: Buffer): TunnelPreamble & { readonly payload: Buffer } {
  const reader = new ByteReader(message)
  const [service, shard, flags] = [reader.text(), reader.u8(), reader.u8()]
  return {
    service,
    shard,
    isContinued: (flags & Flag.continued) !== 0,
    isConnection: (flags & Flag.connection) !== 0,
    catalogVersion: reader.u64(),
    account: reader.text(),
    incarnation: reader.u64(),
    verifier: reader.list(() => reader.u64())[0] ?? null,
    consistency: reader.text() as Consistency,
    minRevision: reader.u64(),
    leftMs: reader.u32() || Number.POSITIVE_INFINITY,
    ...((flags & Flag.token) !== 0 && {
      token: { claims: reader.text(), roles: reader.list(() => reader.text()), expiresAtMs: reader.u64() },
    }),
    payload: reader.rest(),
  }
}
