/** Output without an end: each part leaves at once, and the next is fetched only when the reader has taken it. */
import { once } from 'node:events'

export async function drained(): Promise<void> {
  if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain')
}
