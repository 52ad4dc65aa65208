/** Implementation of `kvorum scan`. It prints each page as it arrives, so only one page is held in memory. */

import { type ListedItem, pagesOf } from '../../client/keys/list.ts'
import { globMatches } from '../../protocol/glob.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { note, print, printBytes } from '../exit.ts'
import { drained } from '../output/backpressure.ts'
import { isJsonOutput } from '../output/json.ts'
import { field } from '../output/terminal.ts'
import { ProgressBar } from '../progress.ts'
import { shellQuote } from '../shell-quote.ts'
import { contentOf, keyOf, typeOf } from './items.ts'
import { openLink } from './open-link.ts'

export interface ScanOptions {
  readonly prefix: string
  readonly pattern?: string
  readonly type?: string
  readonly limit?: number
  readonly shard?: number
  readonly values?: boolean
  readonly raw?: boolean
}

const TAB = Buffer.from('\t')

export async function runScan(target: TargetOptions, options: ScanOptions): Promise<void> {
  const { prefix, pattern, type, limit = Number.POSITIVE_INFINITY } = options
  const glob = pattern === undefined ? null : Buffer.from(pattern)
  const isMatch = (item: ListedItem): boolean =>
    (type === undefined || typeOf(item) === type) && (glob === null || globMatches(glob, keyOf(item)))
  const listing = {
    prefix: longestPrefix(options),
    keysOnly: options.values !== true,
    limit: (pattern ?? type) === undefined ? limit : undefined,
  }
  const bar = new ProgressBar('Scanning', process.stderr, (count) => `${count} keys`)
  const count = { seen: 0, shown: 0 }
  let revision: number | undefined
  try {
    for await (const page of pagesOf(await openLink(target, undefined, options.shard), listing)) {
      const items = page.items.filter(isMatch).slice(0, limit - count.shown)
      const isLater = revision !== undefined && page.revision !== revision
      if (isLater || (items.length > 0 && process.stdout.isTTY)) bar.clear()
      if (isLater)
        note(
          `warning: the listing was interrupted and continues at revision ${page.revision} instead of ${revision}`,
        )
      revision = page.revision
      show(items, options)
      count.seen += page.items.length
      count.shown += items.length
      if (count.shown === limit) break
      bar.show(count.seen, 0)
      await drained()
    }
  } finally {
    bar.clear()
  }
  if (count.shown === 0 && /[*?]/.test(prefix))
    note(`No key starts with ${shellQuote(prefix)}. To match a glob pattern, use --pattern`)
}

/** A pattern's literal start is also a prefix, so other keys need not be fetched. */
function longestPrefix({ prefix, pattern = '' }: ScanOptions): string {
  const head = pattern.replace(/[*?[\\].*/s, '')
  return head.startsWith(prefix) ? head : prefix
}

function show(items: readonly ListedItem[], { values, raw }: ScanOptions): void {
  const fieldsOf = (item: ListedItem): Buffer[] =>
    values === true ? [keyOf(item), contentOf(item)] : [keyOf(item)]
  if (items.length === 0) return
  if (isJsonOutput()) print(items.map((item) => JSON.stringify(item)).join('\n'))
  else if (raw !== true) print(items.map((item) => fieldsOf(item).map(field).join('\t')).join('\n'))
  else
    for (const item of items)
      printBytes(
        Buffer.concat(
          fieldsOf(item)
            .flatMap((one) => [TAB, one])
            .slice(1),
        ),
      )
}
