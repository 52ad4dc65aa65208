/** Tests of the SCAN reader against an imitation of Redis 8.12, whose set members can have TTLs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Reply } from '../../client/reply.ts'
import { BadInput } from '../bad-input.ts'
import type { CommandArgs } from '../keys/key-commands.ts'
import { PART_ENTRIES } from '../keys/key-record.ts'
import { TransferStats } from '../task.ts'
import type { RedisSource } from './redis-source.ts'
import { scannedKeys } from './scanned-keys.ts'

type Answer = string | number | readonly Answer[]

const SETS: Readonly<Record<string, readonly string[]>> = {
  lasting: ['a', 'b'],
  small: ['a', 'expiring'],
  large: [...Array.from({ length: 2 * PART_ENTRIES }, (_, at) => `${at}`), 'expiring'],
}

function replyOf(answer: Answer): Reply {
  if (typeof answer === 'number') return { kind: 'integer', value: BigInt(answer) }
  if (typeof answer === 'string') return { kind: 'bulk', bytes: Buffer.from(answer) }
  return { kind: 'array', items: answer.map(replyOf) }
}

/** The names of the complete keys, and the refusals. `refusal` is the server's error for SPEXPIRETIME. */
async function scan(refusal?: string): Promise<string[]> {
  const ask = async (words: CommandArgs): Promise<Reply> => {
    const [name, key = '', ...rest] = words.map(String)
    const members = SETS[key] ?? []
    if (name === 'TYPE') return { kind: 'status', text: 'set' }
    if (name === 'SCAN') return replyOf(['0', Object.keys(SETS)])
    if (name === 'SSCAN') return replyOf(['0', members])
    if (name !== 'SPEXPIRETIME') return replyOf(name === 'SCARD' ? members.length : -1)
    if (refusal !== undefined) return { kind: 'error', text: refusal }
    return replyOf(rest.slice(2).map((member) => (member === 'expiring' ? 4e12 : -1)))
  }
  const askAll = (all: readonly CommandArgs[]): Promise<Reply[]> => Promise.all(all.map(ask))
  const source = { ask, askAll, send: () => {} } as unknown as RedisSource
  const batches = scannedKeys(source, new TransferStats(), { databases: [0], match: '*', nowMs: () => 0 })
  return (await Array.fromAsync(batches))
    .flat()
    .flatMap((one) =>
      one instanceof BadInput ? one.message : 'isLast' in one && one.isLast ? `${one.key}` : [],
    )
    .sort()
}

test('a set is refused if one of its members has a TTL, or if that cannot be known', async () => {
  assert.deepEqual(await scan(), [
    'key "large": TTLs of set members are not supported',
    'key "small": TTLs of set members are not supported',
    'lasting',
  ])
  assert.deepEqual(await scan("ERR unknown command 'SPEXPIRETIME'"), ['large', 'lasting', 'small'])
  await assert.rejects(scan('NOPERM no'), /Cannot read key "large": NOPERM/)
})
