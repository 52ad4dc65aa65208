/** Prometheus' postgres_exporter with its default collectors. */
import assert from 'node:assert/strict'
import { databaseName, failoverStep, httpClient, installed, port, psql, serve, start } from './service.mjs'
import { finish, step, url } from './steps.mjs'

let exporter

async function scrape() {
  const text = await httpClient('')('GET /metrics')
  const errors = text.match(/^(pg_exporter_last_scrape_error 1|pg_scrape_collector_success\S* 0)$/gm)
  assert.deepEqual(
    [/^pg_up 1$/m.test(text), errors, exporter.output.match(/level=error.*/)?.[0]],
    [true, null, undefined],
  )
  return text
}

function metric(text, name, label = '') {
  const parts = [`${name}{`, `datname="${databaseName}"`, label]
  return Number(
    text
      .split('\n')
      .find((line) => parts.every((part) => line.includes(part)))
      ?.split(' ')
      .at(-1),
  )
}

await step('start and scrape', async () => {
  psql('CREATE TABLE items AS SELECT generate_series(1, 1000) AS id')
  exporter = await serve([installed, `--web.listen-address=127.0.0.1:${port}`], { DATA_SOURCE_NAME: url })
  const text = await scrape()
  assert.match(text, /^pg_static\{.*short_version="15\./m)
  assert.match(text, /^pg_settings_max_connections\S* [1-9]/m)
  assert.ok(metric(text, 'pg_database_size_bytes') > 0)
})

await step('report a transaction and its lock', async () => {
  const session = start(['psql', '-X', url])
  session.write('BEGIN; LOCK items IN EXCLUSIVE MODE;\n')
  await session.until(() => session.output.includes('LOCK TABLE'))
  const text = await scrape()
  assert.equal(metric(text, 'pg_stat_activity_count', '"idle in transaction"'), 1)
  assert.equal(metric(text, 'pg_locks_count', '"exclusivelock"'), 1)
  assert.ok(metric(text, 'pg_stat_database_numbackends') >= 2)
  await session.stop()
})

await failoverStep({ request: scrape, stored: null, clients: 1 })

finish()
