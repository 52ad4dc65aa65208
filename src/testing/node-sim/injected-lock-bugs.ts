/** Injected bugs of locks and transactions (see injected-bugs.ts): wrong versions of P13 to P23 and R23. */

import type { CommandContext } from '../../engine/context.ts'
import { lockCommands } from '../../engine/locks/commands.ts'
import { ConflictCheck } from '../../engine/locks/conflict-check.ts'
import { DeadlockSearch } from '../../engine/locks/deadlock-search.ts'
import { decodeHeld, decodeLockOrder } from '../../engine/locks/lock-codec.ts'
import { LockTable } from '../../engine/locks/lock-table.ts'
import { StoredLocks } from '../../engine/locks/stored-locks.ts'
import { Rows } from '../../engine/state/rows.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import type { TransactionCall } from '../../query/call.ts'
import { Holder } from '../../query/locks/holder.ts'
import { HolderRegistry } from '../../query/locks/holder-registry.ts'
import { LocalRun } from '../../query/transaction/local-run.ts'
import type { NeededLocks } from '../../query/transaction/needed-locks.ts'
import { ReadLog } from '../../query/transaction/state/snapshot.ts'
import { ChangedKeys } from '../../query/write/changed-keys.ts'
import { hasOnlyLocks } from '../../replica/durable/lock-entries.ts'
import { RaftGroup } from '../../replica/raft-group.ts'
import { Replica } from '../../replica/replica.ts'
import { GroupLog } from '../../storage/wal/group-log.ts'
import { WalWriter } from '../../storage/wal/writer.ts'
import { intercept, patch, undoAll } from '../patch.ts'

export const lockBugs = {
  /** P16: the deadlock search follows grants, but not the requests ahead in a queue. */
  noQueueEdges: () => patch(DeadlockSearch.prototype, 'followQueue', () => () => false),
  /** P13, P16: no request ever overtakes another, so a cycle through the order of a queue is taken for a deadlock. */
  strictOrder: () =>
    undoAll(
      patch(LockTable.prototype, 'goesFirst', () => () => false),
      patch(LockTable.prototype, 'jumperOf', () => () => null),
    ),
  /** P18: any command creates its holder, so a holder that has been ended comes back without its locks. */
  implicitHolder: () =>
    undoAll(
      patch(lockCommands.takeLocks, 'execute', (execute) => (context, args) => {
        const order = args[0] && decodeLockOrder(args[0])
        if (order?.client === null) revive(context, order.holder)
        return execute(context, args)
      }),
      patch(lockCommands.held, 'execute', (execute) => (context, args) => {
        revive(context, decodeHeld(args).holder)
        return execute(context, args)
      }),
    ),
  /** P14: a write plan is checked against the locks on its own rows, but not on the keys that it references. */
  planChecksOnlyItsRows: () =>
    intercept(ConflictCheck.prototype, 'require', ({ original }, request) => {
      if (request.mode !== 'key share') original(request)
    }),
  /** P15: after its grants, a statement uses the rows that have appeared meanwhile without locking them. */
  trustsAbsent: () =>
    intercept(LocalRun.prototype, 'run', ({ self, original }) => {
      const { work } = self
      let hasLocked = false
      const trusting: typeof work = (context, statement) => {
        const { missing } = context.locks as NeededLocks
        const value = work(context, statement)
        if (hasLocked) missing.clear()
        hasLocked ||= missing.size > 0
        return value
      }
      Object.assign(self, { work: trusting })
      return original()
    }),
  /** P13: session locks belong to a holder of their own, which never waits. A cycle through one goes unnoticed. */
  twoHolders: () =>
    intercept(DeadlockSearch.prototype, 'followGrants', ({ original }, request, followed) => {
      const grants = request.lock.grants.filter(({ scope }) => scope === 'transaction')
      return original({ ...request, lock: { ...request.lock, grants } }, followed)
    }),
  /** P18: a rollback does not wait for its `release`, so the next statement still finds the locks granted. */
  pipelinedRelease: () => {
    const states = new WeakMap<Holder, { isReleasing: boolean; readonly seen: Set<string> }>()
    const stateOf = (holder: Holder) => entryOf(states, holder, { isReleasing: false, seen: new Set() })
    return undoAll(
      intercept(Holder.prototype, 'holds', ({ self, original }, request, scope) => {
        const { isReleasing, seen } = stateOf(self)
        const key = `${scope} ${request.mode} ${request.name}`
        if (!original(request, scope)) return isReleasing && seen.has(key)
        seen.add(key)
        return true
      }),
      intercept(Holder.prototype, 'write', ({ self, original }, ...args) => {
        states.delete(self)
        original(...args)
      }),
      intercept(Holder.prototype, 'release', ({ self, original }, command, done) => {
        stateOf(self).isReleasing = true
        original(command, () => states.delete(self))
        done()
      }),
    )
  },
  /** P18: a waiting holder learns of its grant only from an effect, which a snapshot install loses. */
  grantsByEffects: () => {
    const heard = new WeakMap<HolderRegistry, Set<number>>()
    return undoAll(
      intercept(HolderRegistry.prototype, 'effects', ({ self, original }, effects) => {
        for (const { session, number } of effects.holders)
          if (session === self.group.nodeSession) entryOf(heard, self, new Set()).add(number)
        original(effects)
      }),
      intercept(HolderRegistry.prototype, 'add', ({ self, original }, holder) => {
        const review = (): void => {
          if (heard.get(self)?.delete(number) === true) holder.review()
        }
        const number = original({ isCommitting: false, review, lose: () => holder.lose() })
        return number
      }),
    )
  },
  /** P18: only a commit needs its holder. A single statement is applied although its session lock is lost. */
  planWithoutHolder: () =>
    patch(lockCommands.held, 'execute', (execute) => (context, args) => {
      const { holder, inner } = decodeHeld(args)
      const isEnded = context.lockTable.holder(context.sender.id, holder) === null
      const isPlan = inner.code === writePlanCommands.changeRows.code
      return isEnded && isPlan ? context.runInner(inner) : execute(context, args)
    }),
  /** P16: a write plan is retried after a deadlock, also when a session lock closes the same cycle every time. */
  planAlwaysRetried: () =>
    intercept(Holder.prototype, 'write', ({ self, original }, call, command, done, conflicts) => {
      const retrying: typeof done = (result) => {
        const isDeadlock = 'failure' in result && result.failure.code === 'DEADLOCK'
        if (isDeadlock && command.spec !== writePlanCommands.commit) self.write(call, command, done)
        else done(result)
      }
      original(call, command, retrying, conflicts)
    }),
  /** P18: the commands of holders are given up at their deadline like any others (R15), and so is ending a holder. */
  deadline5s: () => {
    const ended = new WeakMap<HolderRegistry, Set<number>>()
    return undoAll(
      intercept(RaftGroup.prototype, 'submit', ({ original }, command, done) =>
        original(command, done, false),
      ),
      intercept(RaftGroup.prototype, 'execute', ({ original }, command, options, done) =>
        original(command, { ...options, awaitsOutcome: false }, done),
      ),
      intercept(HolderRegistry.prototype, 'end', ({ self, original }, number, done) => {
        const numbers = entryOf(ended, self, new Set())
        if (!numbers.has(number)) original(number, done)
        numbers.add(number)
      }),
    )
  },
  /** O16: a holder's record has only the names that its last command has stored, so nobody looks for the others. */
  earlierStoredLocksLost: () =>
    intercept(StoredLocks.prototype, 'add', ({ original }, holder, claim, found) => {
      if (holder.stored?.lastCommand !== claim.command) holder.stored?.spans.clear()
      original(holder, claim, found)
    }),
  /** O16: a write without locks is checked only against the locks in memory. */
  writePassesStoredLock: () =>
    intercept(LockTable.prototype, 'check', ({ original }, request, holder, lock, stored = []) =>
      original(request, holder, lock, stored),
    ),
  /** O16: a request queues for a stored lock that has no copy among the grants. */
  storedLockNotCopied: () => patch(LockTable.prototype, 'copyStored', () => () => {}),
  /** P15: a large statement takes all rows for unchanged. */
  changeLogNotRead: () =>
    intercept(ChangedKeys.prototype, 'read', function* ({ original }) {
      return (yield* original()) && new Set<string>()
    }),
  /** P17: a serializable commit does not carry what it has read. */
  readsNotValidated: () => patch(ReadLog.prototype, 'toValidate', () => () => []),
  /** P23: the records of a private table are not dropped with its lock. */
  stagedRecordsKept: () =>
    patch(lockCommands.releaseLocks, 'execute', (execute) => (context, args) => {
      const undo = patch(Rows.prototype, 'drop', () => () => {})
      try {
        return execute(context, args)
      } finally {
        undo()
      }
    }),
  /** P23: the commit does not stage what is still in the write set. */
  lastStagingSkipped: () =>
    intercept(Holder.prototype, 'writeKeepingLocks', ({ original }, call, command, done) => {
      const isSkipped =
        (call as TransactionCall).parsed.statement.kind === 'commit' &&
        command.spec === writePlanCommands.stage
      const empty = [command.args[0] as Buffer, Buffer.from('0'), Buffer.alloc(0)]
      original(call, isSkipped ? { ...command, args: empty } : command, done)
    }),
  /** R23: a commit that writes nothing does not wait for its sequence values and its id. */
  emptyCommitNotSynced: () => patch(RaftGroup.prototype, 'syncLocks', () => (done) => done()),
  /** R23: only commits sync the locks, so a manifest can be ahead of the log. */
  manifestAheadOfLog: () => {
    let isCommit = false
    return undoAll(
      intercept(RaftGroup.prototype, 'syncLocks', ({ original }, done) => {
        isCommit = true
        original(done)
      }),
      intercept(WalWriter.prototype, 'syncDeferred', ({ original }, done) => {
        const sync = isCommit ? original : done
        isCommit = false
        sync(done)
      }),
    )
  },
  /** R23: the archive copies entries that are only in memory. */
  archiveAheadOfLog: () =>
    intercept(GroupLog.prototype, 'read', ({ self, original }, low, high, maxBytes, done) => {
      const entries = self.entries(low, high, maxBytes)
      if (typeof entries === 'string') original(low, high, maxBytes, done)
      else done(null, entries)
    }),
  /** R23: a sole voter counts as alone, although a learner applies its entries. */
  learnerAheadOfLog: () =>
    intercept(Replica.prototype, 'mayDefer', ({ self }, entries) => {
      return self.leading && self.core.confState.voters.length === 1 && entries.every(hasOnlyLocks)
    }),
} satisfies Record<string, () => () => void>

function revive({ lockTable, sender }: CommandContext, number: number): void {
  const client = { processId: 0, account: '', isLimited: false }
  if (lockTable.holder(sender.id, number) === null)
    lockTable.create({ session: sender.id, number }, sender.peerId, client)
}

function entryOf<Key extends object, Value>(map: WeakMap<Key, Value>, key: Key, initial: Value): Value {
  if (!map.has(key)) map.set(key, initial)
  return map.get(key) as Value
}
