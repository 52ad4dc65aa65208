/** Knex with its migrator. */
import assert from 'node:assert/strict'
import knex from 'knex'
import {
  BALANCE,
  concurrently,
  finish,
  JOINED,
  PROFILE,
  pluck,
  ROLLBACK,
  rolledBack,
  step,
  TAGS,
  url,
} from './steps.mjs'

const create = {
  up: ({ schema }) =>
    schema
      .createTable('users', (table) => {
        table.increments()
        table.string('email', 100).notNullable().unique()
        table.enu('role', ['reader', 'admin'], { useNative: true, enumName: 'role' }).defaultTo('reader')
        table.specificType('tags', 'text[]')
        table.jsonb('profile')
        table.decimal('balance', 20, 2).notNullable().defaultTo(0)
        table.timestamp('joined').notNullable().defaultTo(db.fn.now())
        table.comment('People who can log in')
      })
      .createTable('posts', (table) => {
        table.increments()
        table.integer('author_id').notNullable().references('users.id').onDelete('CASCADE').index()
        table.text('title').notNullable()
        table.enu('state', ['draft', 'published']).notNullable().defaultTo('draft')
        table.string('views', 10).defaultTo('0')
      })
      .createTable('labels', (table) => table.text('name').primary())
      .createTable('post_labels', (table) => {
        table.integer('post_id').references('posts.id').onDelete('CASCADE')
        table.text('name').references('labels.name')
        table.primary(['post_id', 'name'])
      }),
  down: ({ schema }) =>
    schema
      .dropTable('post_labels')
      .dropTable('labels')
      .dropTable('posts')
      .dropTable('users')
      .raw('DROP TYPE role'),
}

const change = {
  up: ({ schema }) =>
    schema.raw("ALTER TYPE role ADD VALUE 'editor'").alterTable('posts', (table) => {
      table.integer('editor_id').defaultTo(2).references('users.id').onDelete('SET NULL').index()
      table.integer('views').notNullable().defaultTo(0).alter()
      table.unique(['author_id', 'title'])
      table.renameColumn('title', 'headline')
    }),
  down: ({ schema }) =>
    schema.alterTable('posts', (table) => {
      table.renameColumn('headline', 'title')
      table.dropUnique(['author_id', 'title'])
      table.string('views', 10).defaultTo('0').alter()
      table.dropColumn('editor_id')
    }),
}

const migrationSource = {
  getMigrations: async () => ['create', 'change'],
  getMigrationName: (name) => name,
  getMigration: async (name) => ({ create, change })[name],
}
const db = knex({ client: 'pg', connection: url, migrations: { migrationSource } })
const column = (type, nullable, defaultValue, maxLength = null) => ({
  type,
  maxLength,
  nullable,
  defaultValue,
})
const POSTS = {
  id: column('integer', false, "nextval('posts_id_seq'::regclass)"),
  author_id: column('integer', false, null),
  title: column('text', false, null),
  state: column('text', false, "'draft'::text"),
  views: column('character varying', true, "'0'::character varying", 10),
}

await step('migrate', async () => {
  assert.deepEqual(await db.migrate.up(), [1, ['create']])
  assert.deepEqual(await db('posts').columnInfo(), POSTS)
})

await step('insert and read values', async () => {
  const ann = { email: 'ann', role: 'admin', tags: TAGS, profile: PROFILE, balance: BALANCE, joined: JOINED }
  const [, bob] = await db('users').insert([ann, { email: 'bob' }], '*')
  assert.deepEqual([bob.id, bob.role, bob.balance], [2, 'reader', '0.00'])
  assert.deepEqual(await db('users').whereJsonPath('profile', '$.city', '=', PROFILE.city), [
    { ...ann, id: 1 },
  ])
})

await step('relations and pages', async () => {
  await db.batchInsert(
    'posts',
    [1, 1, 1, 2].map((author_id, at) => ({ author_id, title: `p${at + 1}` })),
    3,
  )
  await db('labels').insert({ name: 'db' })
  await db('post_labels').insert([3, 4].map((post_id) => ({ post_id, name: 'db' })))
  const joined = db('posts')
    .join('users', 'users.id', 'author_id')
    .leftJoin('post_labels', 'post_id', 'posts.id')
  assert.deepEqual(await joined.select('email', 'name').orderBy('posts.id').limit(2).offset(1), [
    { email: 'ann', name: null },
    { email: 'ann', name: 'db' },
  ])
})

await step('update and upsert', async () => {
  const upsert = db('users').insert({ email: 'bob', balance: '1.50' }).onConflict('email').merge()
  assert.deepEqual(await upsert.returning(['id', 'balance']), [{ id: 2, balance: '1.50' }])
  const admins = db('users').select('id').where({ role: 'admin' })
  assert.equal(await db('posts').whereIn('author_id', admins).update({ views: '10' }), 3)
})

await step('constraint errors', async () => {
  await assert.rejects(db('users').insert({ email: 'ann' }), {
    code: '23505',
    constraint: 'users_email_unique',
  })
  await assert.rejects(db('labels').delete(), { code: '23503', constraint: 'post_labels_name_foreign' })
  await assert.rejects(db('posts').update({ state: 'lost' }), {
    code: '23514',
    constraint: 'posts_state_check',
  })
})

await step('nested transactions', async () => {
  const addAndFail = async (tx) => {
    await tx('labels').insert({ name: 'lost' })
    throw ROLLBACK
  }
  await db.transaction(async (tx) => {
    await tx('labels').insert({ name: 'outer' })
    await rolledBack(tx.transaction(addAndFail))
    await tx.transaction((inner) => inner('labels').insert({ name: 'inner' }))
    assert.deepEqual(await db('labels').pluck('name'), ['db'])
  })
  await rolledBack(db.transaction(addAndFail))
  assert.deepEqual(await db('labels').orderBy('name').pluck('name'), ['db', 'inner', 'outer'])
})

await step('a queue on SKIP LOCKED', async () => {
  const next = (tx) => tx('posts').where({ state: 'draft' }).orderBy('id').forUpdate().skipLocked().first()
  const publish = async (tx) =>
    tx('posts')
      .where({ id: (await next(tx)).id })
      .update({ state: 'published' }, 'id')
  await db.transaction(async (tx) => {
    assert.equal((await next(tx)).id, 1)
    const published = await concurrently(3, () => db.transaction(publish))
    assert.deepEqual(pluck(published.flat(), 'id').sort(), [2, 3, 4])
    assert.equal(await next(db), undefined)
  })
})

await step('a timeout cancels a lock wait', () =>
  db.transaction(async (tx) => {
    await tx('posts').where({ id: 1 }).forShare()
    const blocked = db('posts').where({ id: 1 }).delete().timeout(200, { cancel: true })
    await assert.rejects(blocked, { name: 'KnexTimeoutError' })
  }),
)

await step('change the schema', async () => {
  assert.deepEqual(await db.migrate.latest(), [2, ['change']])
  await db('users').update({ role: 'editor' })
  const { title: headline, ...kept } = POSTS
  const changed = { headline, views: column('integer', false, '0'), editor_id: column('integer', true, '2') }
  assert.deepEqual(await db('posts').columnInfo(), { ...kept, ...changed })
  assert.deepEqual(await db('posts').first('headline', 'views', 'editor_id').where({ id: 1 }), {
    headline: 'p1',
    views: 10,
    editor_id: 2,
  })
})

await step('cascades', async () => {
  await db('users').where({ id: 2 }).delete()
  assert.deepEqual(await db('posts').pluck('editor_id'), [null, null, null])
  assert.deepEqual(await db('post_labels').pluck('post_id'), [3])
  await db('post_labels').truncate()
})

await step('roll migrations back', async () => {
  assert.deepEqual(await db.migrate.rollback(), [2, ['change']])
  assert.deepEqual(await db('posts').columnInfo(), POSTS)
  await db.migrate.rollback(undefined, true)
  assert.equal(await db.schema.hasTable('users'), false)
})

finish()
