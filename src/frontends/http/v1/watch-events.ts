/** The parts of a watch that HTTP and WebSockets share: its start position, and the delivery of events as JSON. */
import type { ExecuteOptions, ExecuteResult } from '../../../api/execute.ts'
import type { HistoryEvent, WatchCursor, WatchRequest } from '../../../api/watch.ts'
import { kvCommand } from '../../../engine/kv/kv-command.ts'
import type { Command } from '../../../protocol/commands.ts'
import { decodeKvReply, isKvFailure } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import type { FrontendContext } from '../../context.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { bytesJson, detailsJson } from './values.ts'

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

/** Limits on one batch read from the history. */
const TAKE_EVENTS = 500
const TAKE_BYTES = 64 * 1024

type EventJson = Record<string, unknown>

export interface WatchSink {
  hasRoom(): boolean
  send(events: readonly EventJson[]): void
  /** Ends a watch that has fallen behind the history. */
  end(): void
}

/** Returns a function that sends events until none are left or the sink is full: one batch per time slice. */
export function watchPump(frontend: FrontendContext, watch: WatchCursor, sink: WatchSink): () => void {
  let isScheduled = false
  const pump = (): void => {
    if (isScheduled || !sink.hasRoom()) return
    const events = watch.take(TAKE_EVENTS, TAKE_BYTES)
    if (events === 'compacted') {
      sink.send([compactedJson(frontend, watch)])
      return sink.end()
    }
    if (events.length === 0) return
    sink.send(events.map(eventJson))
    isScheduled = true
    frontend.executor.scheduler.enqueue(() => {
      isScheduled = false
      pump()
    })
  }
  return pump
}

function eventJson({ revision, sub, kind, key, item, database, other }: HistoryEvent): EventJson {
  const json: EventJson = { id: `${revision}-${sub}`, event: kind, revision }
  if (key !== null) Object.assign(json, bytesJson('key', key))
  if (item !== null) json.item = detailsJson(item, item.updatedAt)
  if (kind === 'flush' || kind === 'swap') json.database = database
  if (kind === 'swap') json.other_database = other
  return json
}

/** Reports the known leader and the client's position: all earlier events were sent or do not concern it. */
export function progressJson({ executor }: FrontendContext, { revision }: WatchCursor): EventJson {
  const { leader } = executor.position()
  return { id: String(revision), event: 'progress', revision, leader: leader === '' ? null : leader }
}

function compactedJson({ executor }: FrontendContext, { revision }: WatchCursor): EventJson {
  return { id: String(revision), event: 'compacted', revision, oldest: executor.oldestWatchRevision }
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
    throw new ProblemError('COMPACTED', `the oldest revision from which this node can resume is ${oldest}`, {
      oldest,
    })
  }
  if (request.after > executor.position().revision) await refuseForeign(watcher, request.after)
  if (watcher.isGone()) return null
  const opened = await new Promise<WatchCursor | 'forbidden' | null>((resolve) => {
    gate.watch(watcher.options(), request, watcher.onReady, resolve)
  })
  if (opened === 'forbidden') throw new ProblemError('FORBIDDEN', '')
  if (opened === null)
    throw new ProblemError('OVERLOADED', `this node has reached its limit of ${limits.watchers} watches`)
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
  throw new ProblemError(
    'COMPACTED',
    `the requested revision is newer than the latest revision of this cluster, ${newest}`,
    { newest },
  )
}
