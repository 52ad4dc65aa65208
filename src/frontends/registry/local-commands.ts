/**
 * The table of local commands, which the node or the connection answers itself. To add one, add a file under commands/
 * and a row here. Commands on the replicated state belong in engine/commands/command-table.ts.
 */

import { asking, cluster } from '../cluster/cluster-command.ts'
import { acl } from '../commands/acl/acl.ts'
import { auth, hello } from '../commands/authentication.ts'
import { blockingCommands } from '../commands/blocking.ts'
import { client } from '../commands/client.ts'
import { command } from '../commands/command.ts'
import { config } from '../commands/config.ts'
import { quit, reset, select } from '../commands/connection.ts'
import { readonly, readwrite } from '../commands/consistency.ts'
import { debug } from '../commands/debug.ts'
import { info } from '../commands/info.ts'
import { keys } from '../commands/keys.ts'
import { kvorum } from '../commands/kvorum.ts'
import { latency } from '../commands/latency.ts'
import { lolwut } from '../commands/lolwut.ts'
import { memory } from '../commands/memory.ts'
import { monitor } from '../commands/monitor.ts'
import { echo, ping, time } from '../commands/ping.ts'
import { publish, pubsub, spublish } from '../commands/pubsub.ts'
import { randomkey } from '../commands/random-key.ts'
import { scan } from '../commands/scan.ts'
import { scriptCommands } from '../commands/scripts.ts'
import { lastsave, module, role, shutdown, status } from '../commands/server.ts'
import { slowlog } from '../commands/slowlog.ts'
import { sort } from '../commands/sort.ts'
import { subscriptionCommands } from '../commands/subscribe.ts'
import { discard, exec, multi, unwatch, watch } from '../commands/transaction.ts'
import { unsupportedCommands } from '../commands/unsupported.ts'
import { wait, waitaof } from '../commands/wait.ts'
import type { LocalCommand } from '../local-command.ts'

export const localCommands: readonly LocalCommand[] = [
  acl,
  asking,
  auth,
  client,
  cluster,
  command,
  config,
  debug,
  discard,
  echo,
  exec,
  hello,
  info,
  keys,
  kvorum,
  lastsave,
  latency,
  lolwut,
  memory,
  module,
  monitor,
  multi,
  ping,
  publish,
  pubsub,
  quit,
  randomkey,
  readonly,
  readwrite,
  reset,
  role,
  scan,
  select,
  shutdown,
  slowlog,
  sort,
  spublish,
  status,
  time,
  unwatch,
  wait,
  waitaof,
  watch,
  ...blockingCommands,
  ...unsupportedCommands,
  ...scriptCommands,
  ...subscriptionCommands,
]
