/** The first request of a client: a wrong address or password is told by connect(), not by some later call. */
import { hasCode } from './error.ts'
import { Link } from './link.ts'
import { type Addresses, type ClientOptions, settingsOf } from './settings.ts'

export async function openLink(addresses: Addresses, options: ClientOptions): Promise<Link> {
  const link = new Link(settingsOf(addresses, options))
  try {
    await link.ask({ path: '/v1/command', body: '["PING"]', kind: 'read' }, { signal: options.signal })
  } catch (error) {
    // An account for SQL alone is let in, and may give no command.
    if (!hasCode(error, 'FORBIDDEN')) throw error
  }
  return link
}
