/** The `kalam-cli --subscribe` command: prints a live query in the format of KalamDB's CLI, which scripts parse. */
import { writeJson } from '../../lib/exact-json.ts'
import { visibleText } from '../../remote/text-width.ts'
import { print } from '../exit.ts'
import {
  type LiveJsonRow,
  type LiveMessage,
  LiveQueryFollower,
  resolveLiveQuery,
  showJson,
} from './live-query.ts'
import type { SqlSession } from './session.ts'

const NAME = '[live]'
/** Node.js fires a timer with a longer delay immediately. */
const TIMER_MAX_MS = 2 ** 31 - 1

export interface KalamSubscription {
  /** A SELECT, a table name, or a full SUBSCRIBE TO, optionally with OPTIONS (…). */
  readonly text: string
  /** The subscription ends this long after the initial rows were printed. 0 means never. */
  readonly seconds: number
}

export async function followAsKalam(
  session: SqlSession,
  { text, seconds }: KalamSubscription,
  isJson: boolean,
): Promise<void> {
  let end: NodeJS.Timeout | undefined
  const show = (message: LiveMessage, line: string): readonly string[] => {
    const isReady = message.batch_control?.has_more === false
    if (isReady && seconds > 0) {
      end ??= setTimeout(() => follower.stop(), Math.min(1_000 * seconds, TIMER_MAX_MS))
    }
    return isJson ? showJson(message, line) : kalamLines(message, new Date())
  }
  const follower = new LiveQueryFollower(session, await resolveLiveQuery(session, text), show, print)
  try {
    await follower.run()
  } finally {
    clearTimeout(end)
  }
}

function kalamLines(message: LiveMessage, now: Date): readonly string[] {
  const { type, change_type = '', batch_control, rows = [], old_values = [] } = message
  const time = `[${clockOf(now)}]`
  const number = (batch_control?.batch_num ?? 0) + 1
  const hasMore = batch_control?.has_more === true
  if (type === 'subscription_ack') {
    const { total_rows = 0, schema = [] } = message
    const state = hasMore ? '(loading...)' : '(ready)'
    const facts = `${total_rows} total rows, batch ${number} ${state}, ${schema.length} columns`
    return [`${time} ✓ SUBSCRIBED ${NAME} ${facts}`]
  }
  if (type === 'initial_data_batch') {
    const state = hasMore ? '(more pending)' : '(complete)'
    const head = `${time} BATCH ${number} ${NAME} ${rows.length} rows ${state}`
    return [head, ...rows.map((row) => `  ${rowText(row)}`)]
  }
  const head = `${time} ${change_type.toUpperCase()} ${NAME}`
  if (change_type === 'delete') return old_values.map((row) => `${head} ${rowText(row)}`)
  return rows.map((row, at) => {
    const before = old_values[at]
    const isKnown = change_type === 'update' && before !== undefined
    return `${head} ${isKnown ? `${rowText(before)} => ` : ''}${rowText(row)}`
  })
}

function rowText(row: LiveJsonRow): string {
  return visibleText(writeJson(row))
}

/** 14:03:07.250 */
function clockOf(now: Date): string {
  const two = (part: number): string => `${part}`.padStart(2, '0')
  const seconds = `${two(now.getSeconds())}.${`${now.getMilliseconds()}`.padStart(3, '0')}`
  return `${two(now.getHours())}:${two(now.getMinutes())}:${seconds}`
}
