/** The client's first request, so that connect() reports a wrong address or password, not a later call. */
import { defaultSettings } from './defaults.ts'
import { hasCode } from './error.ts'
import { Link } from './link.ts'
import { type Addresses, type ClientOptions, settingsOf } from './settings.ts'

export async function openLink(
  given?: Addresses | ClientOptions,
  options: ClientOptions = {},
): Promise<Link> {
  // Only a plain object is options: a URL or null by mistake must not select another cluster.
  const isDefault = given === undefined || {}.toString.call(given) === '[object Object]'
  const link = new Link(
    isDefault
      ? await defaultSettings({ ...(given as ClientOptions), ...options })
      : settingsOf(given as Addresses, options),
  )
  try {
    await link.ask({ path: '/v1/command', body: '["PING"]', kind: 'read' }, { signal: link.settings.signal })
  } catch (error) {
    // A SQL-only account is authenticated but may not run commands.
    if (!hasCode(error, 'FORBIDDEN')) throw error
  }
  return link
}
