/** Reply fixtures for sorted set, list, stream and geo commands, in sessions (replies.ts) from cluster version 8 on. */
import { toByteString } from '../../lib/bytes.ts'
import { bulkOf } from '../../protocol/reply-elements.ts'
import { EngineClient, type Word } from '../engine/engine-client.ts'
import { GeoScript } from '../engine/geo-script.ts'
import { ListScript } from '../engine/list-script.ts'
import { SortedSetScript } from '../engine/sorted-set-script.ts'
import { StreamScript } from '../engine/stream-script.ts'
import { TypeScript } from '../engine/type-script.ts'
import { WaitingScript } from '../engine/waiting-script.ts'
import { changeCommands, orderCommands } from './orders.ts'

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
export function orderSession(level: number): Word[][] {
  const made = [...orderCommands(PART), ...changeCommands(PART)].map((words) => [...words])
  return [...made, ...dumps(made), ...ofNodes(), ['FLUSHALL'], ...random(level), ['FLUSHALL']]
}

/** Round-trips keys through DUMP and RESTORE. */
function dumps(made: readonly Word[][]): Word[][] {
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
function ofNodes(): Word[][] {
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

function random(seed: number): Word[][] {
  const [sets, lists] = [new SortedSetScript(seed, true), new ListScript(seed)]
  const others = [
    new StreamScript(seed),
    new GeoScript(seed),
    new TypeScript(seed, true),
    new WaitingScript(seed),
  ]
  const sources = [sets, lists, sets, ...others, sets, lists]
  return Array.from({ length: RANDOM_COMMANDS }, (_, i) =>
    (sources[i % sources.length] as { command(): Word[] }).command(),
  )
}
