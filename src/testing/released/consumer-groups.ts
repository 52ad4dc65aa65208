/** Consumer group fixtures, for the data directories, backups and reply sessions from cluster version 15 on. */
import { REFERENCE_POLICIES_LEVEL } from '../../engine/history/versions.ts'
import type { TestArgument } from '../engine/engine-client.ts'
import { GroupGenerator } from '../engine/group-generator.ts'

type Words = [string, ...(string | number)[]]

const RANDOM_COMMANDS = 1_200
/** More than one command purges from a deleted consumer. */
const ENTRIES = 1_100
const FILL = `for i = 1, ${ENTRIES} do redis.call('XADD', KEYS[1], i, 'n', i) end`
/** Enough to move a directory into buckets. */
const CONSUMERS =
  "for i = 1, 50 do redis.call('XGROUP', 'CREATECONSUMER', KEYS[1], 'g', string.rep(i, 60)) end"

/** Makes a stream with every stored form of groups. `part` is the key prefix. All of these commands succeed. */
export function consumerGroupCommands(part: string): Words[] {
  const key = `${part}:stream:groups`
  const read = (group: string, consumer: string, count: number): Words => {
    return ['XREADGROUP', 'GROUP', group, consumer, 'COUNT', count, 'STREAMS', key, '>']
  }
  return [
    ['EVAL', FILL, 1, key],
    ...['g', 'purged', 'destroyed'].map((group): Words => ['XGROUP', 'CREATE', key, group, 0]),
    ['XGROUP', 'CREATE', key, 'idle', '$', 'ENTRIESREAD', 7],
    ['EVAL', CONSUMERS, 1, key],
    read('g', 'ann', 100),
    read('g', 'bob', 3),
    ['XACK', key, 'g', 1, 50],
    ['XCLAIM', key, 'g', 'bob', 0, 60, 'IDLE', 5_000, 'RETRYCOUNT', 300],
    ['XDEL', key, 2],
    read('purged', 'gone', ENTRIES),
    ['XGROUP', 'DELCONSUMER', key, 'purged', 'gone'],
    read('destroyed', 'ann', 100),
    ['XGROUP', 'DESTROY', key, 'destroyed'],
  ]
}

/** Modifies the stream of consumerGroupCommands(). */
export function changeGroupCommands(part: string): Words[] {
  const key = `${part}:stream:groups`
  return [
    ['XAUTOCLAIM', key, 'g', 'cy', 0, 0, 'COUNT', 30],
    ['XREADGROUP', 'GROUP', 'g', 'bob', 'COUNT', 2, 'STREAMS', key, key, 0, '>'],
  ]
}

/** It leaves no keys behind. */
export function consumerGroupSession(level: number): TestArgument[][] {
  const script = new GroupGenerator(level, level >= REFERENCE_POLICIES_LEVEL)
  const random = Array.from({ length: RANDOM_COMMANDS }, () => script.command())
  return [...consumerGroupCommands('forms'), ...changeGroupCommands('forms'), ...random, ['FLUSHALL']]
}
