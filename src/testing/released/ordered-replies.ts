/** Reply fixtures for sorted set, list, stream and geo commands, in sessions (replies.ts) from cluster version 8 on. */
import { toByteString } from '../../lib/bytes.ts'
import { bulkOf } from '../../protocol/reply-elements.ts'
import { BlockingGenerator } from '../engine/blocking-generator.ts'
import { CrossTypeGenerator } from '../engine/cross-type-generator.ts'
import { EngineClient, type TestArgument } from '../engine/engine-client.ts'
import { GeoGenerator } from '../engine/geo-generator.ts'
import { ListGenerator } from '../engine/list-generator.ts'
import { SortedSetGenerator } from '../engine/sorted-set-generator.ts'
import { StreamGenerator } from '../engine/stream-generator.ts'
import { changeCommands, orderedCollectionCommands } from './ordered-collections.ts'

const RANDOM_COMMANDS = 2_400
const DUMPED = ['zset:small', 'zset:deep', 'list:long', 'list:tree', 'stream:tree', 'stream:empty']
const PART = 'forms'

/** The options of Redis commands on these types, including those that Kvorum does not support. */
export const ORDER_OPTIONS = `
  NX XX GT LT CH INCR WITHSCORE WITHSCORES BYSCORE BYLEX REV LIMIT COUNT MATCH NOSCORES WEIGHTS AGGREGATE RANK MAXLEN
  MINID NOMKSTREAM KEEPREF DELREF ACKED BLOCK FULL ENTRIESADDED BY GET ASC ALPHA STORE STOREDIST ANY WITHDIST
`
  .trim()
  .split(/\s+/)

/** Must run on a new engine, in which database 0 is physical database 1. It leaves no keys behind. */
export function orderedSession(level: number): TestArgument[][] {
  const made = [...orderedCollectionCommands(PART), ...changeCommands(PART)].map((words) => [...words])
  return [...made, ...dumps(made), ...internalCommandCalls(), ['FLUSHALL'], ...random(level), ['FLUSHALL']]
}

/** Round-trips keys through DUMP and RESTORE. */
function dumps(made: readonly TestArgument[][]): TestArgument[][] {
  const client = new EngineClient()
  for (const words of made) client.run(...words)
  return DUMPED.flatMap((name) => {
    const key = `${PART}:${name}`
    const dump = bulkOf(Buffer.from(client.run('DUMP', key), 'latin1')) as Buffer
    return [
      ['DUMP', key],
      ['RESTORE', `${key}:restored`, 60_000, toByteString(dump)],
    ]
  })
}

/** Commands that nodes write to the log themselves, and their consequences. */
function internalCommandCalls(): TestArgument[][] {
  const putBack = ['internal|putback', 1]
  return [
    [...putBack, 'LEFT', 0, `${PART}:list:tree`, 'a', 'b'],
    [...putBack, 'RIGHT', 5_000_000, 'emptied list', 'a', 'b'],
    [...putBack, 'set', 0, `${PART}:zset:rows`, 'member 3 of a tree', 1, 'taken', '-inf'],
    [...putBack, 'set', 1, 'expired set', 'taken', 1],
    ['internal|settings', 'stream-node-max-entries', 7],
    ['XTRIM', `${PART}:stream:tree`, 'MAXLEN', '~', 20],
    // A state digest falls among these commands.
    ...Array.from({ length: 100 }, (_, i) => ['LINDEX', `${PART}:list:tree`, i]),
  ]
}

function random(seed: number): TestArgument[][] {
  const [sets, lists] = [new SortedSetGenerator(seed, true), new ListGenerator(seed)]
  const others = [
    new StreamGenerator(seed),
    new GeoGenerator(seed),
    new CrossTypeGenerator(seed, true),
    new BlockingGenerator(seed),
  ]
  const sources = [sets, lists, sets, ...others, sets, lists]
  return Array.from({ length: RANDOM_COMMANDS }, (_, i) =>
    (sources[i % sources.length] as { command(): TestArgument[] }).command(),
  )
}
