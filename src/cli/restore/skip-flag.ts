/** The --skip flag of `kvorum recover` and `kvorum restore`. */
import { InvalidArgumentError, Option } from 'commander'
import type { LogPosition } from '../../replica/apply-trace.ts'

export function skipOption(): Option {
  return new Option(
    '--skip <ENTRY[:COMMAND]>',
    'Skip a command that crashes the nodes (ENTRY:COMMAND), or all commands of a log entry (ENTRY). May be repeated.',
  ).argParser((text: string, earlier: readonly LogPosition[] = []) => {
    const [, index, command = '0'] = /^([1-9]\d{0,14})(?::([1-9]\d{0,8}))?$/.exec(text) ?? []
    if (index === undefined) throw new InvalidArgumentError('Expected a log position such as 4711:3 or 4711.')
    return [...earlier, { index: Number(index), command: Number(command) }]
  })
}
