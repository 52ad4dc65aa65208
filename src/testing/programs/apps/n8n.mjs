/**
 * n8n, which uses TypeORM: its migrations, and a workflow that a webhook starts. With REDIS_URL it runs in queue mode,
 * where a worker process takes the executions from a Bull queue.
 */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  database,
  databaseName,
  failoverStep,
  httpClient,
  installed,
  origin,
  PASSWORD,
  port,
  psql,
  start,
} from './service.mjs'
import { finish, pluck, step } from './steps.mjs'

const redis = process.env.REDIS_URL && new URL(process.env.REDIS_URL)
const ENVIRONMENT = {
  DB_TYPE: 'postgresdb',
  DB_POSTGRESDB_HOST: database.hostname,
  DB_POSTGRESDB_PORT: database.port,
  DB_POSTGRESDB_DATABASE: databaseName,
  DB_POSTGRESDB_USER: database.username,
  DB_POSTGRESDB_PASSWORD: database.password,
  N8N_LISTEN_ADDRESS: '127.0.0.1',
  N8N_PORT: port,
  N8N_RUNNERS_BROKER_PORT: port + 1,
  N8N_SECURE_COOKIE: 'false',
  // These features would contact n8n's own servers.
  N8N_DIAGNOSTICS_ENABLED: 'false',
  N8N_VERSION_NOTIFICATIONS_ENABLED: 'false',
  N8N_VERSION_NOTIFICATIONS_WHATS_NEW_ENABLED: 'false',
  N8N_DYNAMIC_BANNERS_ENABLED: 'false',
  N8N_TEMPLATES_ENABLED: 'false',
  N8N_LICENSE_AUTO_RENEW_ENABLED: 'false',
  N8N_LICENSE_SERVER_URL: origin,
  N8N_COMMUNITY_PACKAGES_ENABLED: 'false',
  N8N_DISABLED_MODULES: 'community-packages,mcp-registry,instance-ai',
  ...(redis && {
    EXECUTIONS_MODE: 'queue',
    QUEUE_BULL_REDIS_HOST: redis.hostname,
    QUEUE_BULL_REDIS_PORT: redis.port,
  }),
}
const rest = httpClient('')
let api
let workflow
let server

async function run(command, readyText, environment) {
  const service = start([process.execPath, `${installed}/bin/n8n`, command], {
    ...ENVIRONMENT,
    ...environment,
  })
  await service.until(() => service.output.includes(readyText))
  return service
}

const runServer = () => run('start', 'Editor is now accessible')

/** The webhook passes the name to a node that stores it in a data table, and answers with the stored row. */
function definition(table) {
  const node = (name, type, typeVersion, parameters) => ({
    id: name,
    name,
    type: `n8n-nodes-base.${type}`,
    typeVersion,
    position: [0, 0],
    parameters,
  })
  return {
    name: 'Orders for Zürich',
    nodes: [
      node('Webhook', 'webhook', 2, { httpMethod: 'POST', path: 'order', responseMode: 'lastNode' }),
      node('Store', 'dataTable', 1, {
        dataTableId: { __rl: true, mode: 'id', value: table.id },
        columns: { mappingMode: 'defineBelow', value: { name: '={{ $json.body.name }}' } },
      }),
    ],
    connections: { Webhook: { main: [[{ node: 'Store', type: 'main', index: 0 }]] } },
    settings: { executionOrder: 'v1' },
  }
}

async function order(name) {
  assert.equal((await rest('POST /webhook/order', { name })).name, name)
}

/** A workflow is published in the background. Until then, its webhook is unknown. */
function untilPublished() {
  return server.until(async () => {
    await sleep(200)
    return (await (await fetch(`${origin}/webhook/order`)).text()).includes('POST')
  })
}

await step('migrate and start', async () => {
  server = await runServer()
  if (redis) await run('worker', 'worker is now ready', { N8N_RUNNERS_BROKER_PORT: port + 2 })
})

let table
await step('set up the owner, and publish a workflow', async () => {
  const response = await fetch(`${origin}/rest/owner/setup`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ email: 'ann@example.com', firstName: 'Ann', lastName: 'Lee', password: PASSWORD }),
  })
  assert.equal(response.status, 200)
  const send = httpClient('/rest', { cookie: response.headers.getSetCookie()[0].split(';')[0] })
  api = async (request, body) => (await send(request, body)).data
  const project = await api('GET /projects/personal')
  const columns = [{ name: 'name', type: 'string' }]
  table = await api(`POST /projects/${project.id}/data-tables`, { name: 'orders', columns })
  workflow = await api('POST /workflows', definition(table))
  await api(`POST /workflows/${workflow.id}/activate`, { versionId: workflow.versionId })
  await untilPublished()
})

await step('run it, and list its executions', async () => {
  for (const name of ['tea', 'scones']) await order(name)
  // The statistics are an upsert that returns xmax.
  await server.until(
    () => psql("SELECT count FROM workflow_statistics WHERE name = 'production_success'")[0] === '2',
  )
  assert.deepEqual(pluck((await api('GET /executions')).results, 'status'), ['success', 'success'])
  assert.deepEqual(pluck(await api('GET /workflows?includeScopes=true&includeFolders=true'), 'name'), [
    workflow.name,
  ])
})

await failoverStep({ request: order, stored: `SELECT name FROM "data_table_user_${table?.id}"` })

await step('restart, run and delete', async () => {
  await server.stop()
  server = await runServer()
  await untilPublished()
  await order('jam')
  await server.until(() => psql("SELECT count(*) FROM execution_entity WHERE status <> 'success'")[0] === '0')
  await api(`POST /workflows/${workflow.id}/archive`)
  await api(`DELETE /workflows/${workflow.id}`)
  assert.deepEqual(psql('SELECT count(*) FROM execution_entity'), ['0'])
})

finish()
