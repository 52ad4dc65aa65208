/** The status line of a wait whose length is unknown. Unlike a progress bar, it also appears in a log. */
import type { TransferReporter } from '../task.ts'

const REDRAW_MS = 250
/** Without a terminal, the status is a line in this interval. */
const LINE_MS = 10_000

/** Shows the current `status` until `work` settles. */
export async function withStatus<T>(
  listener: TransferReporter,
  label: string,
  status: () => string,
  work: Promise<T>,
): Promise<T> {
  const timer = process.stderr.isTTY
    ? setInterval(() => listener.progress(label, 0, 0, status), REDRAW_MS)
    : setInterval(() => listener.note(`${label} ${status()}`), LINE_MS)
  try {
    return await work
  } finally {
    clearInterval(timer)
  }
}
