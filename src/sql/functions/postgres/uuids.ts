/** The functions of uuid-ossp (RFC 4122), other than uuid_generate_v4(). They need no CREATE EXTENSION. */

import { md5Hex, sha1Hex } from '../../../lib/digests.ts'
import type { StatementContext } from '../../expression/expression.ts'
import { writeUuid } from '../../types/int128-codec.ts'
import { pseudoRandomBytes, uuidOf } from '../context-functions.ts'
import { define, type SqlFunction, strict, strictInContext } from '../function.ts'
import type { FunctionSet } from './function-set.ts'

/** The intervals of 100 ns from the start of the Gregorian calendar to 1970. */
export const GREGORIAN_OFFSET = 122_192_928_000_000_000n
const UUID_BYTES = 16

/**
 * The clock sequence and the node are pseudorandom, and the node has the multicast bit, which no network card has.
 * Replicas must agree on the result, and it must not reveal the address of a machine.
 */
function timeBased(context: StatementContext): string {
  const bytes = pseudoRandomBytes(context)
  const time = BigInt(context.nowMicros) * 10n + BigInt(bytes.readUInt16BE(0) % 10) + GREGORIAN_OFFSET
  bytes.writeUInt32BE(Number(time & 0xffff_ffffn), 0)
  bytes.writeUInt16BE(Number((time >> 32n) & 0xffffn), 4)
  bytes.writeUInt16BE(Number(time >> 48n), 6)
  bytes.writeUInt8(bytes.readUInt8(10) | 1, 10)
  return uuidOf(bytes, 1)
}

function nameBased(number: number, version: number, hash: (bytes: Buffer) => string): SqlFunction {
  const evaluate = (namespace: string, name: string): string => {
    const input = Buffer.concat([Buffer.alloc(UUID_BYTES), Buffer.from(name)])
    writeUuid(input, 0, namespace)
    return uuidOf(Buffer.from(hash(input), 'hex'), version)
  }
  return define(number, `uuid_generate_v${version}`, 'uuid text -> uuid', strict(evaluate), {
    steps: { call: 5000, character: 40 },
  })
}

function constant(number: number, name: string, uuid: string): SqlFunction {
  return define(number, name, '-> uuid', () => () => uuid)
}

export const uuidSet: FunctionSet = {
  title: 'UUIDs',
  functions: [
    constant(3900, 'uuid_nil', '00000000-0000-0000-0000-000000000000'),
    constant(3901, 'uuid_ns_dns', '6ba7b810-9dad-11d1-80b4-00c04fd430c8'),
    constant(3902, 'uuid_ns_url', '6ba7b811-9dad-11d1-80b4-00c04fd430c8'),
    constant(3903, 'uuid_ns_oid', '6ba7b812-9dad-11d1-80b4-00c04fd430c8'),
    constant(3904, 'uuid_ns_x500', '6ba7b814-9dad-11d1-80b4-00c04fd430c8'),
    define(3905, 'uuid_generate_v1,uuid_generate_v1mc', '-> uuid', strictInContext(timeBased), {
      stability: 'never',
      steps: { call: 6000 },
    }),
    nameBased(3906, 3, md5Hex),
    nameBased(3907, 5, sha1Hex),
  ],
  hides: [],
}

/** All functions of uuid-ossp. */
export const UUID_FUNCTIONS: readonly string[] = [
  'uuid_generate_v4',
  ...uuidSet.functions.flatMap(({ names }) => names),
]
