/** Functions that read the StatementContext: the current time, the current user and unique ids. */

import { sha1Hex } from '../../lib/sha1.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Moment } from '../expression/expression.ts'
import { readUuid } from '../types/sixteen-bytes.ts'
import { splitMicros } from '../types/times.ts'
import type { Value } from '../types/value.ts'
import { type Compile, define, type SqlFunction } from './function.ts'
import { FUNCTION } from './numbers.ts'

/** KalamDB's name for the only database. */
export const CATALOG = 'kalam'

function ofMoment(evaluate: (moment: Moment) => Value): Compile {
  return () => (_row, frame) => evaluate(frame.moment)
}

function uuidOf(bytes: Buffer, version: number): string {
  bytes[6] = ((bytes[6] as number) & 0x0f) | (version << 4)
  bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80
  return readUuid(bytes)
}

/** A 48-bit timestamp in milliseconds, followed by the unique bytes. */
function stamped(moment: Moment): Buffer {
  const bytes = Buffer.alloc(16)
  bytes.writeUIntBE(Math.floor(moment.nowMicros / 1000), 0, 6)
  moment.uniqueBytes().copy(bytes, 6)
  return bytes
}

/** Places the last 74 unique bits around the version and variant fields. */
function uuidV7(moment: Moment): string {
  const bytes = stamped(moment)
  const tail = bytes.readBigUInt64BE(8)
  const head = BigInt(bytes.readUInt16BE(6))
  const first = ((head << 2n) | (tail >> 62n)) & 0xfffn
  bytes.writeUInt16BE(Number(first), 6)
  return uuidOf(bytes, 7)
}

const CROCKFORD = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'

function ulid(moment: Moment): string {
  let rest = BigInt(`0x${stamped(moment).toString('hex')}`)
  let text = ''
  for (let i = 0; i < 26; i++) {
    text = CROCKFORD.charAt(Number(rest & 31n)) + text
    rest >>= 5n
  }
  return text
}

/** Pseudorandom bytes that are the same on every replica. */
function scattered(moment: Moment): Buffer {
  return Buffer.from(sha1Hex(stamped(moment)), 'hex').subarray(0, 16)
}

const TWO_TO_53 = Number.MAX_SAFE_INTEGER + 1

function random(moment: Moment): number {
  const bytes = scattered(moment)
  return (bytes.readUIntBE(0, 6) * 32 + ((bytes[6] as number) >> 3)) / TWO_TO_53
}

const once = { stability: 'moment' } as const
const each = { stability: 'never' } as const
const STAMPS = 'now,current_timestamp,localtimestamp,transaction_timestamp,statement_timestamp'

export const momentFunctions: readonly SqlFunction[] = [
  define(
    340,
    STAMPS,
    '-> timestamp',
    ofMoment(({ nowMicros }) => nowMicros),
    once,
  ),
  define(
    341,
    'current_date,today',
    '-> date',
    ofMoment(({ nowMicros }) => splitMicros(nowMicros).days),
    once,
  ),
  define(
    342,
    'current_time,localtime',
    '-> time',
    ofMoment(({ nowMicros }) => splitMicros(nowMicros).micros),
    once,
  ),
  define(
    343,
    'current_user,session_user,user,current_role',
    '-> text',
    ofMoment(({ user }) => user),
    once,
  ),
  define(
    344,
    'version',
    '-> text',
    ofMoment(({ version }) => `Kvorum ${version}`),
    { ...once, isFrozen: false },
  ),
  define(350, 'current_database,current_catalog', '-> text', () => () => CATALOG, { isFrozen: false }),
  define(
    FUNCTION.currentSchema,
    'current_schema',
    '-> text',
    ofMoment(() => {
      throw new SqlFailure('NOT_SUPPORTED', ['CURRENT_SCHEMA outside of a query', 'write the name itself'])
    }),
    { ...once, isFrozen: false },
  ),
  define(
    345,
    'snowflake_id',
    '-> bigint',
    ofMoment((moment) => moment.snowflakeId()),
    each,
  ),
  define(346, 'uuid_v7,uuidv7', '-> uuid', ofMoment(uuidV7), each),
  define(347, 'ulid', '-> text', ofMoment(ulid), each),
  define(348, 'random', '-> double', ofMoment(random), each),
  define(
    349,
    'gen_random_uuid,uuid,uuidv4',
    '-> uuid',
    ofMoment((moment) => uuidOf(scattered(moment), 4)),
    each,
  ),
]
