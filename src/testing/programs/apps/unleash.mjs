/** Unleash, which uses Knex and db-migrate: its migrations, and feature flags through its admin and client APIs. */
import assert from 'node:assert/strict'
import { failoverStep, httpClient, installed, port, psql, serve } from './service.mjs'
import { finish, pluck, step } from './steps.mjs'

const [ADMIN_TOKEN, CLIENT_TOKEN] = ['*:*.admin-token', 'default:development.client-token']
const ENVIRONMENT = {
  HTTP_HOST: '127.0.0.1',
  HTTP_PORT: port,
  DATABASE_SSL: 'false',
  CHECK_VERSION: 'false',
  SEND_TELEMETRY: 'false',
  CLIENT_FEATURE_CACHING_ENABLED: 'false',
  LOG_LEVEL: 'warn',
  INIT_ADMIN_API_TOKENS: ADMIN_TOKEN,
  INIT_BACKEND_API_TOKENS: CLIENT_TOKEN,
}
const unleash = () => serve([process.execPath, `${installed}/dist/server.js`], ENVIRONMENT)
const admin = httpClient('/api/admin', { authorization: ADMIN_TOKEN })
const flags = httpClient('/api/admin/projects/default/features', { authorization: ADMIN_TOKEN })
const client = httpClient('/api/client', { authorization: CLIENT_TOKEN })
let server

await step('migrate and start', async () => {
  server = await unleash()
})

await step('flags, strategies and segments', async () => {
  await flags('POST /', { name: 'checkout', description: 'A new checkout for Zürich' })
  await flags('POST /', { name: 'checkout' }, 409)
  const constraints = [{ contextName: 'userId', operator: 'IN', values: ['ann'] }]
  const segment = await admin('POST /segments', { name: 'testers', constraints })
  await flags('POST /checkout/environments/development/strategies', {
    name: 'flexibleRollout',
    parameters: { rollout: '100', stickiness: 'default', groupId: 'checkout' },
    segments: [segment.id],
  })
  await flags('POST /checkout/environments/development/on')
  await admin('POST /features/checkout/tags', { type: 'simple', value: 'shop' })
  const [flag] = (await client('GET /features')).features
  assert.deepEqual(
    [flag.name, flag.enabled, flag.strategies[0].constraints[0].values],
    ['checkout', true, ['ann']],
  )
  for (const [userId, isEnabled] of Object.entries({ ann: true, bob: false })) {
    const request = { environment: 'development', projects: '*', context: { appName: 'shop', userId } }
    assert.deepEqual(pluck((await admin('POST /playground', request)).features, 'isEnabled'), [isEnabled])
  }
})

await step('search, events and overviews', async () => {
  assert.deepEqual(pluck((await admin('GET /search/features?query=CHECK')).features, 'name'), ['checkout'])
  assert.ok(
    pluck((await admin('GET /search/events?feature=IS:checkout')).events, 'type').includes('feature-created'),
  )
  for (const page of ['overview', 'status', 'insights', 'applications'])
    await admin(`GET /projects/default/${page}`)
  assert.equal((await admin('GET /instance-admin/statistics')).featureToggles, 1)
})

await failoverStep({ request: (name) => flags('POST /', { name }), stored: 'SELECT name FROM features' })

await step('restart, archive and delete', async () => {
  await server.stop()
  server = await unleash()
  await flags('DELETE /checkout')
  await admin('DELETE /archive/checkout')
  assert.deepEqual(psql('SELECT count(*) FROM feature_strategies'), ['0'])
})

finish()
