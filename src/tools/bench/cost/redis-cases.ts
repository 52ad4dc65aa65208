/** Worst-case Redis requests for CPU time or memory. Each has a size that can be reduced until it is permitted. */
import { limits } from '../../../protocol/limits.ts'
import type { TestArgument } from '../../../testing/engine/engine-client.ts'

type Commands = readonly (readonly TestArgument[])[]

export interface RedisCase {
  readonly name: (size: number) => string
  /** A size that is a little beyond the limit, or the largest that other limits allow. */
  readonly size: number
  /** The node works in several steps, so the CPU time is not one pause. */
  readonly isBatched?: boolean
  readonly setup: () => Commands
  readonly request: (size: number) => Commands
}

const MiB = 1024 * 1024
const BATCH = 20_000

function times<T>(count: number, item: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => item(index))
}

function batches(
  head: readonly TestArgument[],
  count: number,
  words: (index: number) => readonly TestArgument[],
): Commands {
  return times(count / BATCH, (batch) => [...head, ...times(BATCH, (i) => words(batch * BATCH + i)).flat()])
}

function transaction(commands: Commands): Commands {
  return [['MULTI'], ...commands, ['EXEC']]
}

const bitmap = (): Commands => [['SETBIT', 'b', 8 * limits.valueBytes - 1, 1]]
const largeValues = (): Commands => times(60, (i) => ['SET', `k${i}`, Buffer.alloc(4 * MiB, `${i}`)])

export const REDIS_CASES: readonly RedisCase[] = [
  {
    name: (size) => `BITOP over ${size} bitmaps of 16 MiB`,
    size: 118,
    setup: bitmap,
    request: (size) => [['BITOP', 'XOR', 'd', ...times(size, () => 'b')]],
  },
  {
    name: (size) => `MULTI of ${size} BITFIELDs on 16 MiB`,
    size: 200,
    setup: bitmap,
    request: (size) => transaction(times(size, (i) => ['BITFIELD', 'b', 'INCRBY', 'u8', i, 1])),
  },
  {
    name: (size) => `MULTI of ${size} SETRANGEs on 16 MiB`,
    size: 340,
    setup: bitmap,
    request: (size) => transaction(times(size, (i) => ['SETRANGE', 'b', i, 'x'])),
  },
  {
    name: (size) => `MULTI of ${size} DIGESTs of 16 MiB`,
    size: 110,
    setup: bitmap,
    request: (size) => transaction(times(size, () => ['DIGEST', 'b'])),
  },
  {
    name: (size) => `MULTI of ${size} LCS of 2 000 bytes`,
    size: 208,
    setup: () => [['MSET', 'a', 'abc'.repeat(666), 'b', 'cba'.repeat(666)]],
    request: (size) => transaction(times(size, () => ['LCS', 'a', 'b', 'LEN'])),
  },
  {
    name: (size) => `SSCAN with a pattern of ${size} bytes on a member of 64 KiB`,
    size: 10_400,
    setup: () => [['SADD', 's', 'a'.repeat(limits.keyBytes)]],
    request: (size) => [['SSCAN', 's', 0, 'MATCH', `*${'a'.repeat(size)}b`]],
  },
  {
    name: (size) => `MSET of ${size} keys`,
    size: 325_000,
    setup: () => [],
    request: (size) => [['MSET', ...times(size, (i) => [`k${i}`, i]).flat()]],
  },
  {
    name: (size) => `DEL of ${size} keys, in batches`,
    isBatched: true,
    size: 1_000_000,
    setup: () => batches(['MSET'], 1_000_000, (i) => [`k${i}`, i]),
    request: (size) => [['DEL', ...times(size, (i) => `k${i}`)]],
  },
  {
    name: (size) => `SADD of ${size} members`,
    size: 900_000,
    setup: () => [],
    request: (size) => [['SADD', 's', ...times(size, (i) => `m${i}`)]],
  },
  {
    name: (size) => `ZADD of ${size} members`,
    size: 220_000,
    setup: () => [],
    request: (size) => [['ZADD', 'z', ...times(size, (i) => [Math.imul(i, 0x9e3779b1), `m${i}`]).flat()]],
  },
  {
    name: (size) => `ZRANGESTORE of ${size} members`,
    size: 300_000,
    setup: () => batches(['ZADD', 'z'], 300_000, (i) => [i, `m${i}`]),
    request: (size) => [['ZRANGESTORE', 'd', 'z', 0, size - 1]],
  },
  {
    name: (size) => `SUNION of ${size} sets of 40 000`,
    size: 20,
    setup: () => times(20, (set) => ['SADD', `s${set}`, ...times(40_000, (i) => `${set}:${i}`)]),
    request: (size) => [['SUNION', ...times(size, (set) => `s${set}`)]],
  },
  {
    name: (size) => `MULTI of ${size} LPOS in 200 000 elements of 200 bytes`,
    size: 6,
    setup: () => batches(['RPUSH', 'l'], 200_000, (i) => [String(i).padStart(200, 'x')]),
    request: (size) => transaction(times(size, () => ['LPOS', 'l', 'x'.repeat(200)])),
  },
  {
    name: (size) => `MGET of ${size} values of 4 MiB`,
    size: 9,
    setup: largeValues,
    request: (size) => [['MGET', ...times(size, (i) => `k${i}`)]],
  },
  {
    name: (size) => `MULTI that copies ${size} keys of 4 MiB each`,
    size: 28,
    setup: largeValues,
    request: (size) => transaction(times(size, (i) => ['COPY', `k${i}`, `c${i}`])),
  },
  {
    name: (size) => `LRANGE of ${size} elements of 1 KiB, in slices`,
    size: 60_000,
    setup: () => batches(['RPUSH', 'l'], 60_000, () => [Buffer.alloc(1_024)]),
    request: (size) => [['LRANGE', 'l', 0, size - 1]],
  },
]
