/** better-auth behind an HTTP server, with its own migrations and the organization plugin. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { betterAuth } from 'better-auth'
import { getMigrations } from 'better-auth/db/migration'
import { toNodeHandler } from 'better-auth/node'
import { bearer, organization } from 'better-auth/plugins'
import pg from 'pg'
import { failoverStep, httpClient, origin, PASSWORD, port, psql } from './service.mjs'
import { finish, step, url } from './steps.mjs'

process.env.BETTER_AUTH_TELEMETRY = '0'
const options = {
  database: new pg.Pool({ connectionString: url }),
  baseURL: origin,
  secret: PASSWORD.repeat(2),
  emailAndPassword: { enabled: true },
  user: { deleteUser: { enabled: true } },
  rateLimit: { enabled: false },
  telemetry: { enabled: false },
  plugins: [bearer(), organization()],
}
const anonymous = httpClient('/api/auth', { origin })
const account = (name) => ({ name, email: `${name}@example.com`, password: PASSWORD })

async function enter(route, name) {
  const { token } = await anonymous(`POST /${route}/email`, account(name))
  const client = httpClient('/api/auth', { origin, authorization: `Bearer ${token}` })
  assert.equal((await client('GET /get-session')).user.name, name)
  return client
}

await step('migrate, add a plugin and start', async () => {
  await (await getMigrations({ ...options, plugins: [] })).runMigrations()
  await (await getMigrations(options)).runMigrations()
  const { toBeCreated, toBeAdded } = await getMigrations(options)
  assert.deepEqual([toBeCreated, toBeAdded], [[], []])
  await once(createServer(toNodeHandler(betterAuth(options))).listen(port, '127.0.0.1'), 'listening')
})

await step('sign up and out', async () => {
  const ann = await enter('sign-up', 'ann')
  await anonymous('POST /sign-up/email', account('ann'), 422)
  await anonymous('POST /sign-in/email', { ...account('ann'), password: 'a wrong one' }, 401)
  await ann('POST /sign-out', {})
  assert.equal(await ann('GET /get-session'), null)
})

await step('organizations', async () => {
  const [ann, bob] = [await enter('sign-in', 'ann'), await enter('sign-up', 'bob')]
  await ann('POST /organization/create', { name: 'Shop', slug: 'shop' })
  const { id } = await ann('POST /organization/invite-member', { email: 'bob@example.com', role: 'member' })
  await bob('POST /organization/accept-invitation', { invitationId: id })
  const { members } = await ann('GET /organization/get-full-organization')
  assert.deepEqual(members.map(({ user, role }) => `${user.name} ${role}`).sort(), [
    'ann owner',
    'bob member',
  ])
})

await failoverStep({
  request: (name) => enter('sign-up', name),
  stored: 'SELECT name FROM "user" JOIN session ON "userId" = "user".id',
})

await step('delete a user', async () => {
  await (await enter('sign-in', 'bob'))('POST /delete-user', { password: PASSWORD })
  assert.deepEqual(psql('SELECT role FROM member'), ['owner'])
})

finish()
