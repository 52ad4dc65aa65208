/** Test driver for an engine with SQL locks of two node sessions, and short builders of lock commands. */

import { commandRow, internalCommands } from '../../engine/commands/command-table.ts'
import { heldCommand, lockCommand, releaseCommand } from '../../engine/locks/command-builders.ts'
import type { HeldOrder, LockOrder } from '../../engine/locks/lock-codec.ts'
import { type LockRequest, type ObjectLockMode, objectLock } from '../../engine/locks/lock-request.ts'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { Command } from '../../protocol/commands.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { runLeaderJobs } from '../leader-jobs.ts'
import { MapStore } from '../storage/map-store.ts'
import { SqlEngine } from './sql-engine.ts'

const CLIENT = { processId: 1, account: 'root', isLimited: false }
const CREATE = 'CREATE TABLE t (id BIGINT PRIMARY KEY, a INT)'
export const OTHER_SESSION = 2

type AnyCommand = Command | { readonly code: number; readonly args: readonly Buffer[] }

/** An engine with the table `t`. Commands come from node session 1 unless they are sent by `other`. */
export class LockingEngine {
  readonly sql = new SqlEngine(new MapStore({ random: new SeededRandom(1) }))
  readonly engine = this.sql.engine
  readonly table = this.sql.create(CREATE)
  #sequence = 0

  constructor() {
    this.engine.openSession(OTHER_SESSION, 2, 'boot')
  }

  send(command: AnyCommand): Buffer {
    return Buffer.from(
      this.sql.write('spec' in command ? command.spec.code : command.code, command.args),
      'latin1',
    )
  }

  other(command: AnyCommand): Buffer {
    this.engine.beginEntry(++this.sql.nowMs)
    const code = 'spec' in command ? command.spec.code : command.code
    return this.engine.executeWrite(
      { code, database: 0, args: command.args },
      OTHER_SESSION,
      ++this.#sequence,
    )
  }

  tableLock(mode: ObjectLockMode): LockRequest {
    return objectLock(must(this.table.oid, 'OID'), mode)
  }

  /** The write plan of a statement, as a twin of the engine in its first state plans it. */
  plan(text: string): Command {
    const twin = new LockingEngine().sql
    twin.run(text)
    const { code, args } = must(twin.log.at(-1), 'command')
    return { spec: commandRow(code), database: 0, args }
  }

  alter(fields: Partial<TableDefinition>, before = this.table.version): Command {
    const after = { ...this.table, version: before + 1, ...fields }
    const tables = [{ id: this.table.id, before, after, isEmptied: false, isEmpty: false }]
    return {
      spec: internalCommands.changeSchema,
      database: 0,
      args: [encodeSchemaChange({ namespaces: [], tables })],
    }
  }

  runJobs(...jobs: Parameters<typeof runLeaderJobs>[0]): void {
    const runner = runLeaderJobs(jobs, this.sql.store, {
      leaderTimeMs: () => this.sql.nowMs,
      submit: (command, done) => done({ reply: this.send(command), error: null }),
    })
    for (let tick = 1; tick <= 10; tick++) runner.tick(tick * 1_000)
  }
}

export function lock(
  holder: number,
  requests: readonly LockRequest[],
  order: Partial<LockOrder> = {},
): Command {
  return lockCommand({
    holder,
    command: 1,
    client: CLIENT,
    scope: 'transaction',
    policy: 'wait',
    requests,
    ...order,
  })
}

export const end = (holder: number): AnyCommand => releaseCommand({ holder, command: 9, kind: 'end' })
export const held = (holder: number, after: HeldOrder['after'], inner: Command): Command =>
  heldCommand({ holder, command: 5, after }, inner)
