/** Tests of the settings that follow from the variables of PostgreSQL's image. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { type ResolvedConfig, resolveConfig } from './config.ts'
import type { DirectoryState } from './config-sources.ts'

type Texts = Readonly<Record<string, string>>

const IMAGE = { KVORUM_HOST: '0.0.0.0', KVORUM_DATA: '/data', KVORUM_INITDB: '/docker-entrypoint-initdb.d' }
const WITH_PASSWORD = { ...IMAGE, POSTGRES_PASSWORD: 'tea' }

function resolved(env: Texts, files: Texts = {}, flags: Texts = {}): ResolvedConfig {
  return resolveConfig({ flags, env, readFile: (path) => must(files[path], path) })
}

test('a password is enough for a single node, and the names have the defaults of PostgreSQL', () => {
  const { config, image } = resolved(WITH_PASSWORD)
  assert.deepEqual([config.password, config.postgresPort, config.insecure], ['tea', 5432, false])
  assert.deepEqual([image?.user, image?.database, image?.isTrusting], ['postgres', 'postgres', false])
  assert.equal(resolved({ ...WITH_PASSWORD, POSTGRES_USER: 'shop' }).image?.database, 'shop')
  assert.match(config.clusterSecret, /^[\da-f]{64}$/)
  assert.equal(resolved(WITH_PASSWORD).config.clusterSecret, config.clusterSecret)
})

test('a cluster still requires its secret, and no node starts with an empty password', () => {
  const cluster = 'node1=a:9090,node2=b:9090,node3=c:9090'
  assert.throws(() => resolved({ ...WITH_PASSWORD, KVORUM_CLUSTER: cluster }), /without --cluster-secret/)
  assert.throws(() => resolved({ ...IMAGE, POSTGRES_PASSWORD: '' }), /Set POSTGRES_PASSWORD/)
})

test('each _FILE form loses its line ending, and excludes the plain form', () => {
  const files = { '/u': 'ann\n', '/p': 'tea\r\n', '/d': '\uFEFFshop\n' }
  const env = { ...IMAGE, POSTGRES_USER_FILE: '/u', POSTGRES_PASSWORD_FILE: '/p', POSTGRES_DB_FILE: '/d' }
  const { config, image } = resolved(env, files)
  assert.deepEqual([image?.user, config.password, image?.database], ['ann', 'tea', 'shop'])
  for (const name of ['POSTGRES_USER', 'POSTGRES_PASSWORD', 'POSTGRES_DB'])
    assert.throws(() => resolved({ ...env, [name]: 'x' }, files), new RegExp(`Both ${name} and ${name}_FILE`))
})

test('the data goes to a volume', () => {
  const dataWith = (mount: string, env: Texts = {}): string => {
    const mounts = ['/', '/data', mount].map((path) => `2 1 8:1 /v ${path} rw - ext4 /dev/sda rw\n`).join('')
    return resolved({ ...WITH_PASSWORD, ...env }, { '/proc/self/mountinfo': mounts }).config.data
  }
  assert.equal(dataWith('/var/lib/postgresql/data'), '/var/lib/postgresql/data')
  assert.equal(dataWith('/var/lib/postgresql'), '/var/lib/postgresql/data')
  assert.equal(dataWith('/var/lib/postgres'), '/data')
  assert.equal(dataWith('/var/lib/postgresql/18/docker'), '/var/lib/postgresql/18/docker')
  const below = { PGDATA: '/var/lib/postgresql/data/pgdata' }
  assert.equal(dataWith('/var/lib/postgresql/data', below), below.PGDATA)
  assert.equal(dataWith(below.PGDATA, { PGDATA: `${below.PGDATA}/` }), `${below.PGDATA}/`)
  assert.equal(dataWith('/elsewhere', below), '/data')
  assert.equal(dataWith('/pg', { PGDATA: '/pg/main' }), '/pg/main')
  assert.equal(dataWith('/pg', { PGDATA: '/pg/main', KVORUM_DATA: '/own' }), '/own')
})

/** The data directory, and then the warnings about it. The directories in `states` are not empty. */
function dataIn(
  mounts: readonly string[],
  env: Texts,
  states: Readonly<Record<string, DirectoryState>> = {},
): string {
  const mountinfo = ['/', '/data', ...mounts]
    .map((path) => `2 1 8:1 /v ${path} rw - ext4 /dev/sda rw\n`)
    .join('')
  const { config, warnings } = resolveConfig({
    flags: {},
    env: { ...WITH_PASSWORD, ...env },
    readFile: () => mountinfo,
    directoryState: (path) => states[path] ?? 'empty',
  })
  return [config.data, ...warnings.filter((text) => text.startsWith('The data'))].join(' ')
}

const OWN = { KVORUM_PASSWORD: 'own', KVORUM_CLUSTER_SECRET: 'own' }
const USUAL = '/var/lib/postgresql/data'
/** Where earlier releases kept the data of each setup, and where it belongs. */
const SETUPS: readonly (readonly [mount: string, env: Texts, earlier: string, wanted: string])[] = [
  ['/var/lib/postgresql/18', {}, '/data', '/var/lib/postgresql/18/docker'],
  ['/bitnami/postgresql', {}, '/data', '/bitnami/postgresql/data'],
  [USUAL, { PGDATA: '/var/lib/postgresql/pgdata' }, '/data', USUAL],
  [USUAL, { PGDATA: '/data/postgres' }, '/data/postgres', USUAL],
  [USUAL, { PGDATA: '/tmp/pg' }, '/tmp/pg', USUAL],
  [USUAL, OWN, '/data', USUAL],
  [USUAL, { KVORUM_INSECURE: 'true', PGDATA: `${USUAL}/main` }, '/data', `${USUAL}/main`],
]

test('a new node uses the volume that was meant for PostgreSQL, and stays there', () => {
  for (const [mount, env, , wanted] of SETUPS)
    for (const states of [{}, { [wanted]: 'node' as const }])
      assert.equal(dataIn([mount], env, states), wanted)
})

test('a node never leaves its data behind, and warns that it is outside the volume', () => {
  for (const [mount, env, earlier, wanted] of SETUPS) {
    const warned = new RegExp(`^${earlier} The data is in ${earlier}, .*${wanted}`)
    assert.match(dataIn([mount], env, { [earlier]: 'node' }), warned)
    assert.match(dataIn([mount], env, { [earlier]: 'node', [wanted]: 'node' }), warned)
    assert.match(dataIn([mount], env, { [wanted]: 'unusable' }), warned)
  }
  assert.match(dataIn([USUAL], {}, { '/data': 'node' }), /^\/data The data/)
  assert.match(
    dataIn([USUAL], {}, { '/data': 'node', [USUAL]: 'node' }),
    /^\/var\S+ The data .*\/data has other/,
  )
  // The start must go on to refuse the files of PostgreSQL.
  assert.equal(dataIn([USUAL], {}, { [USUAL]: 'unusable' }), USUAL)
})

test('only a volume or a PGDATA that is not used causes a warning', () => {
  assert.match(dataIn(['/var/lib/pgsql'], {}), /^\/data The data .*\/var\/lib\/pgsql/)
  assert.match(dataIn([], { PGDATA: '/var/lib/postgresql/pgdata' }), /^\/data The data .*PGDATA/)
  assert.equal(dataIn(['/run/secrets/postgres', '/docker-entrypoint-initdb.d/postgres.sql'], {}), '/data')
  assert.equal(dataIn([], { PGDATA: '/data/postgres' }), '/data/postgres')
  assert.equal(dataIn([USUAL, '/my\\040pg'], { PGDATA: '/my pg' }), '/my pg')
  assert.equal(dataIn(['/var'], OWN), '/data')
  assert.equal(dataIn([USUAL], { ...OWN, KVORUM_DATA: '/own' }), '/own')
})

test('the variables change nothing outside the image, or with a password or insecure setting', () => {
  const theirs = { POSTGRES_PASSWORD: 'tea', POSTGRES_HOST_AUTH_METHOD: 'trust', PGDATA: '/pg' }
  const files = { '/k.toml': 'insecure = true' }
  const cases: readonly (readonly [env: Texts, flags: Texts])[] = [
    [{}, {}],
    [{ ...IMAGE, KVORUM_PASSWORD: 'own', KVORUM_CLUSTER_SECRET: 'own' }, {}],
    [{ ...IMAGE, KVORUM_INSECURE: 'true' }, {}],
    [IMAGE, { insecure: 'true' }],
    [IMAGE, { config: '/k.toml' }],
  ]
  for (const [env, flags] of cases) {
    const { warnings, ...given } = resolved({ ...env, ...theirs }, files, flags)
    assert.deepEqual({ ...given, warnings: [] }, { ...resolved(env, files, flags), warnings: [] })
    assert.equal(/POSTGRES_\* .* ignored/.test(`${warnings}`), 'KVORUM_INITDB' in env)
  }
})
