/** The --skip flag of `kvorum recover` and `kvorum restore`. */
import { InvalidArgumentError, Option } from 'commander'
import type { LogPosition } from '../../replica/apply-trace.ts'

const POSITION = /^(?:shard([1-9]\d?):)?([1-9]\d{0,14})(?::([1-9]\d{0,8}))?$/

/** With `takesShards`, a position may be in the log of a shard. */
export function skipOption(takesShards = false): Option {
  const what =
    'Skip a command that crashes the nodes (ENTRY:COMMAND), or all commands of a log entry (ENTRY).'
  const inShard = takesShards ? ' In shard 2, write shard2:ENTRY:COMMAND.' : ''
  return new Option('--skip <ENTRY[:COMMAND]>', `${what}${inShard} May be repeated.`).argParser(
    (text: string, earlier: readonly LogPosition[] = []) => {
      const [, shard, index, command = '0'] = POSITION.exec(text) ?? []
      if (index === undefined || (shard !== undefined && !takesShards))
        throw new InvalidArgumentError(
          `Expected a log position such as 4711:3${takesShards ? ', shard2:4711:3' : ''} or 4711.`,
        )
      const position = { index: Number(index), command: Number(command) }
      return [...earlier, shard === undefined ? position : { ...position, shard: Number(shard) }]
    },
  )
}
