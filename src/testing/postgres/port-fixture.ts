/** A frontend fixture with the PostgreSQL port open, and raw clients of that port. */
import { connect } from 'node:net'
import type { TestContext } from 'node:test'
import type { FrontendConfig } from '../../frontends/settings/config.ts'
import { must } from '../../lib/assert.ts'
import { FakeExecutor } from '../frontends/fake-executor.ts'
import { type FrontendFixture, fixtureFor } from '../frontends/frontend-fixture.ts'
import { realClock } from '../frontends/real-clock.ts'
import { startupMessage, WireClient } from './wire-client.ts'

export interface PostgresFixture extends FrontendFixture {
  /** A connection that has sent nothing. */
  raw(): WireClient
  /** A connection that is logged in as root, and its BackendKeyData. */
  root(): Promise<WireClient & { readonly key: Buffer }>
}

export async function postgresFixtureFor(
  t: TestContext,
  config: Partial<FrontendConfig> = {},
  executor = new FakeExecutor({ clock: realClock }),
): Promise<PostgresFixture> {
  const clients: WireClient[] = []
  t.after(() => {
    for (const client of clients) client.close()
  })
  const fixture = await fixtureFor(t, { postgresPort: 0, ...config }, executor)
  const raw = (): WireClient => {
    const client = rawClient(must(fixture.frontends.postgresPort, 'port'))
    clients.push(client)
    return client
  }
  return { ...fixture, raw, root: () => logInAsRoot(raw()) }
}

export function rawClient(port: number): WireClient {
  return new WireClient(connect({ host: '127.0.0.1', port, noDelay: true }))
}

/** Root must have no password. */
export async function logInAsRoot(client: WireClient): Promise<WireClient & { readonly key: Buffer }> {
  client.socket.write(startupMessage({ user: 'root', database: 'kvorum' }))
  const messages = await client.untilReady()
  const key = messages.find(({ type }) => type === 'K')
  return Object.assign(client, { key: must(key, `key data after ${messages.at(-1)?.body}`).body })
}
