/** The container scenario for a Compose file that was written for `image: postgres`. */
import assert from 'node:assert/strict'
import { chmod, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { docker } from './docker-cli.ts'
import { image, type ScenarioMetrics } from './scenarios.ts'

export function postgresImage(): Promise<ScenarioMetrics> {
  return withTemporaryFolder('docker', async (folder) => {
    const file = join(folder, 'compose.json')
    const compose = (...words: string[]): Promise<string> => docker('compose', '-f', file, ...words)
    const sql = (text: string): Promise<string> =>
      compose('exec', '-T', '-e', 'KVORUM_PASSWORD=tea-for-two', 'db', 'kvorum', 'sql', '--format=csv', text)
    const script = 'SELECT pg_sleep(3); CREATE TABLE IF NOT EXISTS runs (n int); INSERT INTO runs VALUES (1);'
    await writeFile(join(folder, 'init.sql'), script)
    await chmod(join(folder, 'init.sql'), 0o644)
    for (const mount of ['/var/lib/postgresql/data', '/var/lib/postgresql']) {
      const db = {
        image: image(),
        environment: { POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'tea-for-two' },
        volumes: [`data:${mount}`, './init.sql:/docker-entrypoint-initdb.d/init.sql:ro'],
        healthcheck: { test: ['CMD-SHELL', 'pg_isready -U shop -d shop'], interval: '1s', retries: 60 },
        network_mode: 'none',
      }
      await writeFile(
        file,
        JSON.stringify({ name: 'kvorum-postgres', services: { db }, volumes: { data: {} } }),
      )
      try {
        await compose('up', '-d', '--wait')
        await sql('INSERT INTO "shop.public".runs VALUES (10)')
        await assert.rejects(compose('exec', '-T', 'db', 'pg_isready', '-p', '5433'), /no response/)
        assert.doesNotMatch(await compose('logs'), /tea-for-two/)
        await compose('down')
        await compose('up', '-d', '--wait')
        assert.match(await sql('SELECT sum(n) FROM "shop.public".runs'), /^11\r?$/m)
      } finally {
        await compose('down', '-v')
      }
    }
    return {}
  })
}
