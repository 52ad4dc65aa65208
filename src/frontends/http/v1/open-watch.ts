/** Opens a watch for HTTP or a WebSocket: parses and validates its start position. */
import type { ExecuteOptions, Result } from '../../../api/execute.ts'
import type { Watch, WatchOptions } from '../../../api/watch.ts'
import { kvCommand } from '../../../engine/kv/kv-command.ts'
import type { Command } from '../../../protocol/commands.ts'
import { decodeKvReply, isKvFailure } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import type { Door } from '../../door.ts'
import { badRequest, ProblemError } from '../problem.ts'

const POSITION = /^(\d{1,16})(?:-(\d{1,10}))?$/
/** An empty read, whose reply carries the current revision. */
const ANY_READ = kvCommand(0, { compares: [], then: [], otherwise: [], idempotency: null })

export interface Position {
  readonly after: number
  readonly afterSub?: number
}

export interface Watcher {
  /** Options with the client's principal, and a timeout that starts now. */
  options(): ExecuteOptions
  read(command: Command): Promise<Result>
  isGone(): boolean
  /** Called when events are available. */
  onReady(): void
}

/** Parses an event id or a revision; null means from now on. `what` names the input in errors. */
export function parsePosition({ executor }: Door, what: string, text: string | null): Position {
  if (text === null) return { after: executor.position().revision }
  const match = POSITION.exec(text)
  const after = Number(match?.[1] ?? Number.NaN)
  if (!Number.isSafeInteger(after))
    throw badRequest(what, text, 'a revision, or the id of an event such as 42-0')
  const sub = match?.[2]
  return sub === undefined ? { after } : { after, afterSub: Number(sub) }
}

/** Returns null if the client has disconnected meanwhile. Throws ProblemError. */
export async function openWatch(door: Door, wish: WatchOptions, watcher: Watcher): Promise<Watch | null> {
  const { executor, gate } = door
  const oldest = executor.oldestWatchRevision
  if (wish.after < oldest) {
    throw new ProblemError('COMPACTED', `this node's history begins behind ${oldest}`, { oldest })
  }
  if (wish.after > executor.position().revision) await refuseForeign(watcher, wish.after)
  if (watcher.isGone()) return null
  const opened = await new Promise<Watch | 'forbidden' | null>((resolve) => {
    gate.watch(watcher.options(), wish, watcher.onReady, resolve)
  })
  if (opened === 'forbidden') throw new ProblemError('FORBIDDEN', '')
  if (opened === null)
    throw new ProblemError('OVERLOADED', `${limits.watchers} watches are open at this node`)
  return opened
}

/**
 * The client is ahead of this node. Either the node lags, or the client's revisions come from another history whose
 * data was since removed; waiting for them would then skip events. A linearizable read, if possible, decides which.
 */
async function refuseForeign(watcher: Watcher, after: number): Promise<void> {
  const result = await watcher.read(ANY_READ).catch(() => null)
  const state = result === null || result.error !== null ? null : decodeKvReply(result.reply)
  if (state === null || isKvFailure(state) || state.revision >= after) return
  const newest = state.revision
  throw new ProblemError('COMPACTED', `the last change of this cluster is ${newest}`, { newest })
}
