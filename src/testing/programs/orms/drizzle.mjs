/** Drizzle on node-postgres, with drizzle-kit. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { arrayContains, count, desc, eq, inArray, sql, sum } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/node-postgres'
import { schemaOf } from './drizzle-schema.mjs'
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
  tool,
  url,
} from './steps.mjs'

const config = { dialect: 'postgresql', schema: './drizzle-schema.mjs', dbCredentials: { url } }
writeFileSync('drizzle.config.json', JSON.stringify(config))
const kit = (command, version) => tool(`drizzle-kit ${command}`, { VERSION: version })
const schema = schemaOf(1)
const { users, posts, labels, postLabels } = schema
let db = drizzle(url, { schema })
const failsWith = (query, fields) =>
  assert.rejects(
    query.catch((error) => Promise.reject(error.cause)),
    fields,
  )

await step('migrate', async () => {
  kit('generate', 1)
  kit('migrate', 1)
  assert.equal(await db.$count(users), 0)
})

await step('insert and read values', async () => {
  const ann = { email: 'ann', role: 'admin', tags: TAGS, profile: PROFILE, balance: BALANCE, joined: JOINED }
  const [first, bob] = await db
    .insert(users)
    .values([ann, { email: 'bob' }])
    .returning()
  assert.deepEqual(
    await db
      .select()
      .from(users)
      .where(arrayContains(users.tags, ['a,b'])),
    [{ ...ann, id: 1, token: first.token }],
  )
  assert.deepEqual([bob.id, bob.role, bob.balance, bob.tags], [2, 'reader', '0.00', null])
  assert.equal(await db.$count(users, sql`${users.profile}->>'city' = ${PROFILE.city}`), 1)
})

await step('relations and pages', async () => {
  await db
    .insert(posts)
    .values([1, 1, 1, 2].map((authorId, at) => ({ authorId, title: `p${at + 1}`, views: at })))
  await db.insert(labels).values([{ name: 'db' }, { name: 'js' }])
  await db.insert(postLabels).values([
    { postId: 2, name: 'db' },
    { postId: 4, name: 'js' },
  ])
  const withLabels = { labels: { columns: {}, with: { label: true } } }
  const page = { columns: { title: true }, orderBy: desc(posts.id), limit: 2, offset: 1, with: withLabels }
  assert.deepEqual(await db.query.users.findMany({ columns: {}, orderBy: users.id, with: { posts: page } }), [
    {
      posts: [
        { title: 'p2', labels: [{ label: { name: 'db' } }] },
        { title: 'p1', labels: [] },
      ],
    },
    { posts: [] },
  ])
  const { author } = await db.query.posts.findFirst({ where: eq(posts.id, 1), with: { author: true } })
  assert.deepEqual([author.joined, author.tags, author.profile], [JOINED, TAGS, PROFILE])
  const totals = db.select({ posts: count(posts.id), views: sum(posts.views) }).from(users)
  assert.deepEqual(
    await totals.leftJoin(posts, eq(posts.authorId, users.id)).groupBy(users.id).orderBy(users.id),
    [
      { posts: 3, views: '3' },
      { posts: 1, views: '3' },
    ],
  )
})

await step('update and upsert', async () => {
  const set = { balance: sql`${users.balance} + excluded.balance` }
  const upsert = db
    .insert(users)
    .values({ email: 'bob', balance: '1.50' })
    .onConflictDoUpdate({ target: users.email, set })
  assert.deepEqual(await upsert.returning({ id: users.id, balance: users.balance }), [
    { id: 2, balance: '1.50' },
  ])
  assert.deepEqual(await db.insert(labels).values({ name: 'db' }).onConflictDoNothing().returning(), [])
  const admins = db.select({ id: users.id }).from(users).where(eq(users.role, 'admin'))
  assert.equal((await db.update(posts).set({ views: 10 }).where(inArray(posts.authorId, admins))).rowCount, 3)
  await db.update(labels).set({ name: 'sql' }).where(eq(labels.name, 'db'))
  assert.equal(await db.$count(postLabels, eq(postLabels.name, 'sql')), 1)
})

await step('constraint errors', async () => {
  await failsWith(db.insert(users).values({ email: 'ann' }), {
    code: '23505',
    constraint: 'users_email_unique',
  })
  await failsWith(db.insert(posts).values({ authorId: 99, title: 'x' }), {
    code: '23503',
    detail: 'Key (author_id)=(99) is not present in table "users".',
  })
  await failsWith(db.delete(labels), { code: '23503', constraint: 'post_labels_name_labels_name_fk' })
  await failsWith(db.update(posts).set({ views: -1 }), { code: '23514', constraint: 'posts_views' })
})

await step('nested transactions', async () => {
  const add = (tx, name) => tx.insert(labels).values({ name })
  const addAndFail = (name) => async (tx) => {
    await add(tx, name)
    throw ROLLBACK
  }
  await db.transaction(async (tx) => {
    await add(tx, 'outer')
    await rolledBack(tx.transaction(addAndFail('lost')))
    await failsWith(
      tx.transaction((inner) => add(inner, 'outer')),
      { code: '23505' },
    )
    await tx.transaction((inner) => add(inner, 'inner'))
    assert.deepEqual([await tx.$count(labels), await db.$count(labels)], [4, 2])
  })
  await rolledBack(db.transaction(addAndFail('lost'), { isolationLevel: 'serializable' }))
  assert.deepEqual(pluck(await db.select().from(labels).orderBy(labels.name), 'name'), [
    'inner',
    'js',
    'outer',
    'sql',
  ])
})

await step('row locks', async () => {
  const lock = (tx, options) => tx.select().from(posts).where(eq(posts.id, 1)).for('update', options)
  await concurrently(5, () =>
    db.transaction(async (tx) => {
      const [{ views }] = await lock(tx)
      await failsWith(lock(db, { noWait: true }), { code: '55P03' })
      await tx
        .update(posts)
        .set({ views: views + 1 })
        .where(eq(posts.id, 1))
    }),
  )
  assert.deepEqual(pluck(await lock(db), 'views'), [15])
})

await step('change the schema', async () => {
  kit('generate', 2)
  // drizzle-kit generates a rename only after asking on a terminal.
  kit('generate --custom --name rename', 2)
  writeFileSync('drizzle/0002_rename.sql', 'ALTER TABLE "posts" RENAME COLUMN "title" TO "headline";')
  kit('migrate', 2)
  // An instance caches the columns of each table.
  db = drizzle(db.$client)
  const { users, posts } = schemaOf(3)
  const [bob] = await db.update(users).set({ role: 'editor' }).where(eq(users.id, 2)).returning()
  assert.deepEqual([bob.role, bob.active], ['editor', true])
  await db
    .update(posts)
    .set({ editorId: 2, views: 2 ** 40 })
    .where(eq(posts.id, 1))
  await failsWith(db.insert(posts).values({ authorId: 1, title: 'p1' }), { constraint: 'posts_title' })
})

await step('cascades', async () => {
  const { posts } = schemaOf(3)
  await db.delete(users).where(eq(users.id, 2))
  const [first, ...others] = await db.select().from(posts).orderBy(posts.id)
  assert.deepEqual(first, { id: 1, authorId: 1, title: 'p1', views: 2 ** 40, editorId: null })
  assert.deepEqual([others.length, await db.$count(postLabels)], [2, 1])
})

await step('push finds no difference', () => assert.match(kit('push --verbose', 3), /No changes detected/))

await step('pull', () => {
  tool(`drizzle-kit pull --dialect postgresql --out pulled --url ${url}`)
  const pulled = readFileSync('pulled/schema.ts', 'utf8')
  for (const text of [
    `pgEnum("role", ['reader', 'editor', 'admin'])`,
    'token: uuid().defaultRandom().notNull()',
    "balance: numeric({ precision: 20, scale:  2 }).default('0').notNull()",
    'generatedAlwaysAsIdentity({ name: "posts_id_seq", startWith: 1, increment: 1',
    'table.id.desc().nullsLast()',
    '.onDelete("set null")',
    'unique("posts_title").on(table.headline)',
    'check("posts_views", sql`views >= 0`)',
  ])
    assert.ok(pulled.includes(text), `${text} is missing from\n${pulled}`)
})

finish()
