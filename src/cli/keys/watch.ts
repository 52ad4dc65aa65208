/** Implementation of `kvorum watch`: prints one line per change, and resumes from the last one after a failover. */
import { type ChangeJson, changesOf } from '../../client/keys/changes.ts'
import { hasCode, KvorumError } from '../../client/link/error.ts'
import { Subscriptions } from '../../client/link/subscriptions.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { note, printResult } from '../exit.ts'
import { drained } from '../output/backpressure.ts'
import { field } from '../output/terminal.ts'
import { contentOf, keyOf } from './items.ts'
import { openLink } from './open-link.ts'

export interface WatchFlags {
  /** If absent, all keys are watched. */
  readonly key?: string | undefined
  readonly prefix?: boolean
  readonly after?: string
  readonly initial?: boolean
  readonly limit?: number
}

/** Minimum interval between warnings about an outage. */
const WARNING_INTERVAL_MS = 10_000

export async function runWatch(target: TargetOptions, options: WatchFlags): Promise<void> {
  let warnedMs = Number.NEGATIVE_INFINITY
  const link = await openLink(target, (error) => {
    if (hasCode(error, 'COMPACTED') || performance.now() - warnedMs < WARNING_INTERVAL_MS) return
    warnedMs = performance.now()
    note(`warning: ${error.message}; trying again`)
  })
  const { key, prefix, after, initial } = options
  const request = { ...(prefix === true ? { prefix: key } : { key }), after, initial }
  let left = options.limit ?? Number.POSITIVE_INFINITY
  try {
    for await (const change of changesOf(link, new Subscriptions(link), request).changes) {
      printResult(change, lineOf(change))
      if (--left === 0) break
      await drained()
    }
  } catch (error) {
    if (!hasCode(error, 'COMPACTED')) throw error
    throw new KvorumError(
      'COMPACTED',
      'The requested changes are no longer retained on any node. Start again with --initial',
    )
  }
}

function lineOf(change: ChangeJson): string {
  const hasKey = (change.key ?? change.key_base64) !== undefined
  const fields = [...(hasKey ? [keyOf(change)] : []), ...(change.item ? [contentOf(change.item)] : [])]
  return [change.id, change.event, ...fields.map(field)].join('\t')
}
