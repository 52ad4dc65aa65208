/** Redmine, a Rails application: all its migrations, its REST API and its pages. */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { basicAuth, failoverStep, httpClient, installed, PASSWORD, port, psql, serve } from './service.mjs'
import { finish, pluck, step, tool, url } from './steps.mjs'

const ENVIRONMENT = {
  RAILS_ENV: 'production',
  SECRET_KEY_BASE: PASSWORD,
}
const CONFIG = 'redmine/instances/default/config'
const RAILS = ['env', '-C', 'redmine', 'ruby', 'bin/rails']
const call = httpClient('', basicAuth('admin'))
const addIssue = (subject, more) => call('POST /issues.json', { issue: { project_id: 1, subject, ...more } })

await step('migrate', () => {
  // Redmine writes into its own directory, so it runs from a copy without the links to the machine's instance.
  tool(['cp', '-a', installed, 'redmine'])
  tool('rm redmine/instances redmine/Gemfile.lock redmine/config/database.yml')
  mkdirSync(CONFIG, { recursive: true })
  writeFileSync(`${CONFIG}/database.yml`, `production:\n  adapter: postgresql\n  url: ${url}\n`)
  writeFileSync('redmine/Gemfile.local', "gem 'pg'\ngem 'webrick'\n")
  tool('env -C redmine bundle install --local')
  tool([...RAILS, 'db:migrate'], ENVIRONMENT)
  assert.equal(psql('TABLE schema_migrations').length, readdirSync('redmine/db/migrate').length)
})

await step('load the default data and start', async () => {
  const script = `Redmine::DefaultData::Loader.load('en')
    Setting.rest_api_enabled = '1'; Setting.notified_events = []
    User.find_by_login('admin').update!(password: '${PASSWORD}', must_change_passwd: false)`
  tool([...RAILS, 'runner', script], ENVIRONMENT)
  await serve([...RAILS, 'server', '-b', '127.0.0.1', '-p', `${port}`], ENVIRONMENT)
})

await step('projects, issues, time entries and the wiki', async () => {
  const project = { name: 'Shop', identifier: 'shop' }
  await call('POST /projects.json', { project })
  await call('POST /projects.json', { project }, 422)
  await addIssue('Open in Zürich')
  await addIssue('Buy a teapot', { parent_issue_id: 1, estimated_hours: 2.5 })
  await call('PUT /issues/2.json', { issue: { notes: 'Ordered', done_ratio: 50 } })
  await call('POST /time_entries.json', { time_entry: { issue_id: 2, hours: 1.5, activity_id: 9 } })
  await call('PUT /projects/shop/wiki/Wiki.json', { wiki_page: { text: 'Warm the teapot' } })
  const { issue } = await call('GET /issues/1.json?include=children')
  assert.deepEqual(
    [issue.done_ratio, issue.total_estimated_hours, issue.total_spent_hours, pluck(issue.children, 'id')],
    [50, 2.5, 1.5, [2]],
  )
})

await step('search, filters and reports', async () => {
  assert.deepEqual(pluck((await call('GET /search.json?q=TEAPOT')).results, 'type').sort(), [
    'issue',
    'wiki-page',
  ])
  assert.deepEqual(pluck((await call('GET /issues.json?subject=~open&sort=spent_hours')).issues, 'id'), [1])
  for (const page of [
    'issues?group_by=tracker&t[]=spent_hours',
    'activity',
    'issues/gantt',
    'time_entries/report?criteria[]=issue',
    'wiki',
  ])
    assert.match(await call(`GET /projects/shop/${page}`), /teapot/)
})

await failoverStep({ request: addIssue, stored: 'SELECT subject FROM issues' })

await step('delete the project', async () => {
  await call('DELETE /projects/shop.json')
  assert.deepEqual(psql('SELECT id FROM issues UNION SELECT id FROM time_entries'), [])
})

finish()
