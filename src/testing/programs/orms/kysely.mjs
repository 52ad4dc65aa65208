/** Kysely with its migrator. */
import assert from 'node:assert/strict'
import { Kysely, Migrator, NO_MIGRATIONS, PostgresDialect, sql } from 'kysely'
import { jsonArrayFrom, jsonObjectFrom } from 'kysely/helpers/postgres'
import pg from 'pg'
import { BALANCE, concurrently, finish, JOINED, PROFILE, pluck, step, TAGS, url } from './steps.mjs'

const db = new Kysely({ dialect: new PostgresDialect({ pool: new pg.Pool({ connectionString: url }) }) })

const create = {
  async up({ schema }) {
    await schema.createType('role').asEnum(['reader', 'admin']).execute()
    await schema
      .createTable('users')
      .addColumn('id', 'serial', (column) => column.primaryKey())
      .addColumn('email', 'varchar(100)', (column) => column.notNull().unique())
      .addColumn('role', sql`role`, (column) => column.notNull().defaultTo('reader'))
      .addColumn('tags', sql`text[]`)
      .addColumn('profile', 'jsonb')
      .addColumn('balance', 'numeric(20, 2)', (column) => column.notNull().defaultTo(0))
      .addColumn('joined', 'timestamptz', (column) => column.notNull().defaultTo(sql`now()`))
      .execute()
    await schema
      .createTable('posts')
      .addColumn('id', 'integer', (column) => column.primaryKey().generatedAlwaysAsIdentity())
      .addColumn('author_id', 'integer', (column) =>
        column.notNull().references('users.id').onDelete('cascade'),
      )
      .addColumn('title', 'text', (column) => column.notNull())
      .addColumn('views', 'integer', (column) => column.notNull().defaultTo(0).check(sql`views >= 0`))
      .execute()
    await schema
      .createIndex('posts_popular')
      .on('posts')
      .column('author_id')
      .where(sql.ref('views'), '>', 9)
      .execute()
    await schema
      .createTable('labels')
      .addColumn('name', 'text', (column) => column.primaryKey())
      .execute()
    await schema
      .createTable('post_labels')
      .addColumn('post_id', 'integer', (column) => column.references('posts.id').onDelete('cascade'))
      .addColumn('name', 'text', (column) => column.references('labels.name'))
      .addPrimaryKeyConstraint('post_labels_pk', ['post_id', 'name'])
      .execute()
  },
  async down({ schema }) {
    for (const table of ['post_labels', 'labels', 'posts', 'users']) await schema.dropTable(table).execute()
    await schema.dropType('role').execute()
  },
}

const change = {
  async up(db) {
    const posts = db.schema.alterTable('posts')
    await posts
      .addColumn('editor_id', 'integer')
      .alterColumn('views', (column) => column.setDataType('bigint'))
      .execute()
    await db.updateTable('posts').set({ editor_id: 2 }).execute()
    await posts
      .addForeignKeyConstraint('posts_editor', ['editor_id'], 'users', ['id'])
      .onDelete('set null')
      .execute()
    await posts.addUniqueConstraint('posts_title', ['title']).execute()
    await posts.renameColumn('title', 'headline').execute()
    await db.schema.createIndex('posts_by_editor').on('posts').column('editor_id').execute()
    await sql`ALTER TYPE role ADD VALUE 'editor'`.execute(db)
  },
  async down(db) {
    const posts = db.schema.alterTable('posts')
    await posts.renameColumn('headline', 'title').execute()
    await posts.dropConstraint('posts_title').execute()
    await posts
      .dropColumn('editor_id')
      .alterColumn('views', (column) => column.setDataType('integer'))
      .execute()
  },
}

const failing = {
  async up(db) {
    await db.schema.createTable('drafts').addColumn('id', 'integer').execute()
    await db.deleteFrom('post_labels').execute()
    await db.schema.alterTable('posts').addUniqueConstraint('one_each', ['author_id']).execute()
  },
}

const migrator = (migrations) => new Migrator({ db, provider: { getMigrations: async () => migrations } })
const statuses = ({ error, results }) => (error === undefined ? pluck(results, 'status') : assert.fail(error))
const count = async (table, on = db) => (await on.selectFrom(table).selectAll().execute()).length

/** For each table, its columns. `?` marks one that is nullable, `=` a default, and `+` a sequence. */
async function introspect() {
  const describe = ({ name, dataType, isNullable, hasDefaultValue, isAutoIncrementing }) =>
    `${name} ${dataType}${isNullable ? '?' : ''}${hasDefaultValue ? '=' : ''}${isAutoIncrementing ? '+' : ''}`
  const tables = await db.introspection.getTables()
  return Object.fromEntries(tables.map(({ name, columns }) => [name, columns.map(describe).join(', ')]))
}
const TABLES = {
  labels: 'name text',
  post_labels: 'post_id int4, name text',
  posts: 'id int4+, author_id int4, title text, views int4=',
  users:
    'id int4=+, email varchar, role role=, tags _text?, profile jsonb?, balance numeric=, joined timestamptz=',
}

await step('two migrators at once', async () => {
  const runs = await concurrently(2, () => migrator({ 1: create }).migrateToLatest())
  assert.deepEqual(runs.flatMap(statuses), ['Success'])
})

await step('insert and read values', async () => {
  const ann = { email: 'ann', role: 'admin', tags: TAGS, profile: PROFILE, balance: BALANCE, joined: JOINED }
  const [, bob] = await db
    .insertInto('users')
    .values([ann, { email: 'bob' }])
    .returningAll()
    .execute()
  assert.deepEqual([bob.id, bob.role, bob.balance], [2, 'reader', '0.00'])
  const found = db
    .selectFrom('users')
    .selectAll()
    .where('tags', '@>', sql.val(['a,b']))
  assert.deepEqual(await found.where('profile', '?', 'city').execute(), [{ ...ann, id: 1 }])
})

await step('relations and pages', async () => {
  await db
    .insertInto('posts')
    .values([1, 1, 1, 2].map((author_id, at) => ({ author_id, title: `p${at + 1}` })))
    .execute()
  await db.insertInto('labels').values({ name: 'db' }).execute()
  const pairs = db.selectFrom(['posts', 'labels']).select(['id', 'name']).where('id', '>', 2)
  await db.insertInto('post_labels').columns(['post_id', 'name']).expression(pairs).execute()
  const page = db
    .selectFrom('posts')
    .select(({ selectFrom }) => [
      jsonObjectFrom(selectFrom('users').select('email').whereRef('users.id', '=', 'author_id')).as('author'),
      jsonArrayFrom(selectFrom('post_labels').select('name').whereRef('post_id', '=', 'posts.id')).as(
        'labels',
      ),
    ])
  assert.deepEqual(await page.orderBy('id').limit(2).offset(1).execute(), [
    { author: { email: 'ann' }, labels: [] },
    { author: { email: 'ann' }, labels: [{ name: 'db' }] },
  ])
})

await step('update, upsert and CTEs', async () => {
  const balance = (eb) => eb('users.balance', '+', eb.ref('excluded.balance'))
  const upsert = db.insertInto('users').values({ email: 'bob', balance: '1.50' }).returning(['id', 'balance'])
  assert.deepEqual(await upsert.onConflict((on) => on.column('email').doUpdateSet({ balance })).execute(), [
    { id: 2, balance: '1.50' },
  ])
  const update = db
    .updateTable('posts')
    .from('users')
    .set({ views: 10 })
    .whereRef('users.id', '=', 'author_id')
  assert.equal((await update.where('role', '=', 'admin').executeTakeFirst()).numUpdatedRows, 3n)
  await db.insertInto('labels').values({ name: 'old' }).execute()
  const gone = db.with('gone', (db) => db.deleteFrom('labels').where('name', '=', 'old').returning('name'))
  assert.deepEqual(await gone.selectFrom('gone').selectAll().execute(), [{ name: 'old' }])
})

await step('constraint errors', async () => {
  const insert = (table, row) => db.insertInto(table).values(row).execute()
  await assert.rejects(insert('users', { email: 'ann' }), { code: '23505', constraint: 'users_email_key' })
  await assert.rejects(insert('posts', { author_id: 99, title: 'x' }), { constraint: 'posts_author_id_fkey' })
  await assert.rejects(insert('posts', { author_id: 1, title: 'x', views: -1 }), {
    constraint: 'posts_views_check',
  })
})

await step('nested transactions', async () => {
  const add = (tx, name) => tx.insertInto('labels').values({ name }).execute()
  const outer = await db.startTransaction().setIsolationLevel('repeatable read').execute()
  try {
    await add(outer, 'outer')
    const inner = await outer.savepoint('inner').execute()
    await add(inner, 'lost')
    await assert.rejects(add(inner, 'outer'), { code: '23505' })
    await assert.rejects(count('labels', inner), { code: '25P02' })
    await inner.rollbackToSavepoint('inner').execute()
    await inner.releaseSavepoint('inner').execute()
    assert.deepEqual([await count('labels', outer), await count('labels')], [2, 1])
  } finally {
    await outer.commit().execute()
  }
  await assert.rejects(
    db
      .transaction()
      .setAccessMode('read only')
      .execute((tx) => add(tx, 'lost')),
    { code: '25006' },
  )
  assert.equal(await count('labels'), 2)
})

await step('row locks', async () => {
  const lock = (tx) =>
    tx.selectFrom('posts').select('views').where('id', '=', 1).forUpdate().executeTakeFirst()
  const increment = async (tx) =>
    tx
      .updateTable('posts')
      .set({ views: (await lock(tx)).views + 1 })
      .where('id', '=', 1)
      .execute()
  await concurrently(5, () => db.transaction().execute(increment))
  assert.deepEqual(await lock(db), { views: 15 })
})

await step('a failing migration leaves nothing', async () => {
  const { error, results } = await migrator({ 1: create, 2: change, 3: failing }).migrateToLatest()
  assert.deepEqual([error.code, pluck(results, 'status')], ['23505', ['Success', 'Error']])
  assert.deepEqual([await introspect(), await count('post_labels')], [TABLES, 2])
})

await step('change the schema', async () => {
  assert.deepEqual(statuses(await migrator({ 1: create, 2: change }).migrateToLatest()), ['Success'])
  await db.updateTable('users').set({ role: 'editor' }).execute()
  const posts = 'id int4+, author_id int4, headline text, views int8=, editor_id int4?'
  assert.deepEqual(await introspect(), { ...TABLES, posts })
})

await step('cascades', async () => {
  await db.deleteFrom('users').where('id', '=', 2).execute()
  assert.deepEqual(pluck(await db.selectFrom('posts').selectAll().execute(), 'editor_id'), [null, null, null])
  assert.equal(await count('post_labels'), 1)
})

await step('roll migrations back', async () => {
  assert.deepEqual(statuses(await migrator({ 1: create, 2: change }).migrateDown()), ['Success'])
  assert.deepEqual(await introspect(), TABLES)
  assert.deepEqual(statuses(await migrator({ 1: create }).migrateTo(NO_MIGRATIONS)), ['Success'])
  assert.deepEqual(await introspect(), {})
})

finish()
