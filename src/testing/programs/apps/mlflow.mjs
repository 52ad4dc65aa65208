/** MLflow, which uses SQLAlchemy, Alembic and psycopg2: its migration, tracking, the model registry and its trigger. */
import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { failoverStep, httpClient, installed, port, psql, serve } from './service.mjs'
import { finish, pluck, step, tool, url } from './steps.mjs'

const store = url.replace(/^postgres(ql)?:/, 'postgresql+psycopg2:')
const ENVIRONMENT = {
  PATH: `${dirname(installed)}:${process.env.PATH}`,
  MLFLOW_DISABLE_TELEMETRY: 'true',
  // Background jobs need packages that mlflow-skinny leaves out.
  MLFLOW_SERVER_ENABLE_JOB_EXECUTION: 'false',
}
const api = httpClient('/api/2.0/mlflow')
const secrets = httpClient('/api/3.0/mlflow/gateway/secrets')
let server
let best

await step('migrate and start', async () => {
  const options = ['--backend-store-uri', store, '--host', '127.0.0.1', '--port', `${port}`, '--workers', '1']
  server = await serve([installed, 'server', ...options], ENVIRONMENT)
})

await step('track and search runs', async () => {
  const { experiment_id } = await api('POST /experiments/create', { name: 'tea' })
  await api('POST /experiments/create', { name: 'tea' }, 400)
  for (const depth of [1, 2, 4]) {
    const { run } = await api('POST /runs/create', {
      experiment_id,
      run_name: `depth${depth}`,
      start_time: 1,
    })
    best = run.info.run_id
    const metrics = [1, 2].map((step) => ({ key: 'loss', value: 1 / (depth * step), step, timestamp: step }))
    await api('POST /runs/log-batch', {
      run_id: best,
      metrics,
      params: [{ key: 'depth', value: `${depth}` }],
    })
    await api('POST /runs/update', { run_id: best, status: 'FINISHED' })
  }
  const search = { experiment_ids: [experiment_id], filter: 'metrics.loss < 0.3', order_by: ['metrics.loss'] }
  const { runs } = await api('POST /runs/search', search)
  assert.deepEqual(pluck(pluck(runs, 'info'), 'run_name'), ['depth4', 'depth2'])
  const { metrics } = await api(`GET /metrics/get-history?run_id=${best}&metric_key=loss&max_results=10`)
  assert.deepEqual(pluck(metrics, 'value').sort(), [0.125, 0.25])
})

await step('register and rename a model', async () => {
  await api('POST /registered-models/create', { name: 'kettle' })
  await api('POST /model-versions/create', { name: 'kettle', source: `runs:/${best}/model`, run_id: best })
  await api('POST /registered-models/alias', { name: 'kettle', alias: 'champion', version: '1' })
  await api('POST /registered-models/rename', { name: 'kettle', new_name: 'samovar' })
  const { model_version } = await api('GET /registered-models/alias?name=samovar&alias=champion')
  assert.equal(model_version.run_id, best)
})

await step('a trigger lets a secret change, but not its name', async () => {
  const { secret } = await secrets('POST /create', { secret_name: 'key', secret_value: { api_key: 'first' } })
  await secrets('POST /update', {
    secret_id: secret.secret_id,
    secret_value: { api_key: 'second' },
    updated_by: 'ann',
  })
  assert.throws(() => psql("UPDATE secrets SET secret_name = 'other'"), /secret_name are immutable/)
  assert.deepEqual(psql('SELECT secret_name, last_updated_by FROM secrets'), ['key|ann'])
})

await failoverStep({
  request: (name) => api('POST /experiments/create', { name }),
  stored: 'SELECT name FROM experiments',
})

await step('stop, and migrate again', async () => {
  await server.stop()
  assert.doesNotMatch(tool([installed, 'db', 'upgrade', store], ENVIRONMENT), /Running upgrade/)
})

finish()
