/** Opens a watch for HTTP or a WebSocket: parses and validates its start position. */
import type { ExecuteOptions, ExecuteResult } from '../../../api/execute.ts'
import type { WatchCursor, WatchRequest } from '../../../api/watch.ts'
import { kvCommand } from '../../../engine/kv/kv-command.ts'
import type { Command } from '../../../protocol/commands.ts'
import { decodeKvReply, isKvFailure } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import type { FrontendContext } from '../../context.ts'
import { badRequest, ProblemError } from '../problem.ts'

const POSITION = /^(\d{1,16})(?:-(\d{1,10}))?$/
/** An empty read, whose reply carries the current revision. */
const ANY_READ = kvCommand(0, { compares: [], then: [], otherwise: [], idempotency: null })

export interface WatchPosition {
  readonly after: number
  readonly afterSub?: number
}

export interface WatchCaller {
  /** Options with the client's principal, and a timeout that starts now. */
  options(): ExecuteOptions
  read(command: Command): Promise<ExecuteResult>
  isGone(): boolean
  /** Called when events are available. */
  onReady(): void
}

/** Parses an event id or a revision; null means from now on. `what` names the input in errors. */
export function parsePosition(
  { executor }: FrontendContext,
  what: string,
  text: string | null,
): WatchPosition {
  if (text === null) return { after: executor.position().revision }
  const match = POSITION.exec(text)
  const after = Number(match?.[1] ?? Number.NaN)
  if (!Number.isSafeInteger(after))
    throw badRequest(what, text, 'a revision, or the id of an event such as 42-0')
  const sub = match?.[2]
  return sub === undefined ? { after } : { after, afterSub: Number(sub) }
}

/** Returns null if the client has disconnected meanwhile. Throws ProblemError. */
export async function openWatch(
  frontend: FrontendContext,
  request: WatchRequest,
  watcher: WatchCaller,
): Promise<WatchCursor | null> {
  const { executor, gate } = frontend
  const oldest = executor.oldestWatchRevision
  if (request.after < oldest) {
    throw new ProblemError('COMPACTED', `this node's history begins behind ${oldest}`, { oldest })
  }
  if (request.after > executor.position().revision) await refuseForeign(watcher, request.after)
  if (watcher.isGone()) return null
  const opened = await new Promise<WatchCursor | 'forbidden' | null>((resolve) => {
    gate.watch(watcher.options(), request, watcher.onReady, resolve)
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
async function refuseForeign(watcher: WatchCaller, after: number): Promise<void> {
  const result = await watcher.read(ANY_READ).catch(() => null)
  const state = result === null || result.error !== null ? null : decodeKvReply(result.reply)
  if (state === null || isKvFailure(state) || state.revision >= after) return
  const newest = state.revision
  throw new ProblemError('COMPACTED', `the last change of this cluster is ${newest}`, { newest })
}
