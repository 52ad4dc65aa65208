/** Gitea, which uses XORM and lib/pq: its migration, its API and pages, and its own consistency check. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import {
  basicAuth,
  database,
  databaseName,
  failoverStep,
  httpClient,
  installed,
  origin,
  PASSWORD,
  port,
  serve,
} from './service.mjs'
import { finish, pluck, step, tool } from './steps.mjs'

const CONFIG = `I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = ${process.getuid() === 0}
[database]
DB_TYPE = postgres
HOST = ${database.host}
NAME = ${databaseName}
USER = ${database.username}
PASSWD = ${database.password}
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${port}
ROOT_URL = ${origin}
DISABLE_SSH = true
OFFLINE_MODE = true
[security]
INSTALL_LOCK = true
[indexer]
ISSUE_INDEXER_TYPE = db
[cron.update_checker]
ENABLED = false
[log]
LEVEL = warn
`
const gitea = (words) => [
  installed,
  '-w',
  process.cwd(),
  '-c',
  `${process.cwd()}/app.ini`,
  ...words.split(' '),
]
const api = httpClient('/api/v1', basicAuth('ann'))
const repository = httpClient('/api/v1/repos/ann/shop', basicAuth('ann'))
let server

await step('migrate and start', async () => {
  writeFileSync('app.ini', CONFIG)
  tool(gitea('migrate'))
  tool(gitea(`admin user create --admin --username ann --password ${PASSWORD} --email ann@example.com`))
  server = await serve(gitea('web'))
})

await step('repositories, issues and pull requests', async () => {
  await api('POST /user/repos', { name: 'shop', auto_init: true })
  await api('POST /user/repos', { name: 'shop' }, 409)
  await repository('POST /labels', { name: 'bug', color: '#ff0000' })
  await repository('POST /milestones', { title: 'Opening' })
  await repository('POST /issues', { title: 'Buy a teapot', labels: [1], milestone: 1, assignees: ['ann'] })
  await repository('POST /issues/1/comments', { body: 'Ordered in Zürich' })
  await repository('POST /contents/menu.txt', { content: btoa('tea'), new_branch: 'menu' })
  assert.equal(
    (await repository('POST /pulls', { title: 'Add a menu', head: 'menu', base: 'main' })).number,
    2,
  )
  await repository('PATCH /issues/1', { state: 'closed' })
  assert.equal((await repository('GET /milestones/1')).closed_issues, 1)
})

await step('search and pages', async () => {
  assert.deepEqual(pluck(await repository('GET /issues?state=all&q=ORDERED'), 'title'), ['Buy a teapot'])
  assert.deepEqual(pluck((await api('GET /repos/search?q=sho')).data, 'name'), ['shop'])
  for (const page of ['/shop/issues?state=closed', '/shop/issues/1', '/shop/activity', '?tab=activity'])
    assert.match(await httpClient('/ann')(`GET ${page}`), /teapot/)
})

await failoverStep({
  request: (title) => repository('POST /issues', { title }),
  stored: 'SELECT name FROM issue',
})

await step('restart, delete and check', async () => {
  await server.stop()
  server = await serve(gitea('web'))
  // Gitea compares every column with its model, and misreads these five defaults on PostgreSQL too.
  assert.deepEqual(server.output.match(/(?<=\[W\] Table ).*?(?= db |$)/gm), [
    'oauth2_application Column confidential_client',
    'oauth2_application Column skip_secondary_authorization',
    'system_setting Column version',
    'user Column max_repo_creation',
    'label Column archived_unix',
  ])
  await api('DELETE /repos/ann/shop')
  await server.stop()
  assert.match(tool(gitea('doctor check --run check-db-consistency')), /Check consistency of database\s+OK/)
})

finish()
