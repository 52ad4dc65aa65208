/** The scripting commands: EVAL, EVALSHA and SCRIPT. */
import type { CommandRow } from '../commands/command.ts'
import {
  evalReadOnly,
  evalScript,
  evalsha,
  evalshaReadOnly,
  scriptDebug,
  scriptExists,
  scriptFlush,
  scriptHelp,
  scriptKill,
  scriptLoad,
} from './eval.ts'

export const scriptCommands: readonly CommandRow[] = [
  evalScript,
  evalsha,
  evalReadOnly,
  evalshaReadOnly,
  scriptLoad,
  scriptExists,
  scriptFlush,
  scriptKill,
  scriptDebug,
  scriptHelp,
]
