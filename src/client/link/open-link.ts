/** The client's first request, so that connect() reports a wrong address or password, not a later call. */
import { hasCode } from './error.ts'
import { Link } from './link.ts'
import { type Addresses, type ClientOptions, settingsOf } from './settings.ts'

export async function openLink(addresses: Addresses, options: ClientOptions): Promise<Link> {
  const link = new Link(settingsOf(addresses, options))
  try {
    await link.ask({ path: '/v1/command', body: '["PING"]', kind: 'read' }, { signal: options.signal })
  } catch (error) {
    // A SQL-only account is authenticated but may not run commands.
    if (!hasCode(error, 'FORBIDDEN')) throw error
  }
  return link
}
