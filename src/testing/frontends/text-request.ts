/** Test helper that sends one line of the text protocol and returns its reply. */

import type { RawClient } from './frontend-fixture.ts'

export async function ask(client: RawClient, line: string): Promise<string> {
  client.send(`${line}\n`)
  return client.takeUntil('\n')
}
