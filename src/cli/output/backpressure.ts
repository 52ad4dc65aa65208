/** Backpressure for streaming output: the next part is fetched only after stdout has drained. */
import { once } from 'node:events'

export async function drained(): Promise<void> {
  if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain')
}
