/**
 * Line reader with a prompt, for typed or piped input. No line is lost if the input ends while one is being handled.
 */
import type { Interface } from 'node:readline'

/** Yields each line and closes `lines` at the end. `prompt` returns the prompt for the next line. */
export async function* promptedLines(
  lines: Interface,
  prompt: () => string | Promise<string>,
): AsyncGenerator<string> {
  let isOpen = true
  lines.once('close', () => {
    isOpen = false
  })
  const ask = async (): Promise<void> => {
    lines.setPrompt(await prompt())
    // A closed interface still yields its buffered lines, but prompt() throws.
    if (isOpen) lines.prompt()
  }
  // Create the iterator before the first await, or lines that arrive earlier would be lost.
  const typed = lines[Symbol.asyncIterator]()
  try {
    await ask()
    for await (const line of typed) {
      yield line
      await ask()
    }
  } finally {
    lines.close()
  }
}
