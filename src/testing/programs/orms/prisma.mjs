/** Prisma Client with its pg adapter, and Prisma's schema engine. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { PrismaPg } from '@prisma/adapter-pg'
import { engine, filesOf, filters, push } from './prisma-engine.mjs'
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

const first = readFileSync('blog.prisma', 'utf8')
const second = first.replaceAll('  //2 ', '  ').replace(/views +Int/, 'views BigInt')
const third = second.replace(
  /name +String @unique/,
  'name String @unique(map: "Label_name_key") @map("text")',
)

const migrationDirectories = []
const lockfile = { path: 'migration_lock.toml', content: 'provider = "postgresql"' }
const migrationsList = { baseDir: 'migrations', lockfile, shadowDbInitScript: '', migrationDirectories }

/** `prisma migrate deploy` with one more migration. */
async function deploy(path, value) {
  migrationDirectories.push({ path, migrationFile: { path: 'migration.sql', content: { tag: 'ok', value } } })
  assert.deepEqual(await engine.applyMigrations({ migrationsList, filters }), {
    appliedMigrationNames: [path],
  })
}

/** `prisma migrate diff --script`. */
async function diff(from, to) {
  const target = (schema) =>
    schema === null ? { tag: 'empty' } : { tag: 'schemaDatamodel', ...filesOf(schema) }
  return (await engine.diff({ from: target(from), to: target(to), script: true, exitCode: null, filters }))
    .stdout
}

async function generateClient(name, schema) {
  writeFileSync(`${name}.prisma`, schema.replace('./prisma-client"', `./${name}"`))
  tool(`prisma generate --schema ${name}.prisma`)
  const { PrismaClient } = await import(`./${name}/index.js`)
  const adapter = new PrismaPg({ connectionString: url, allowExitOnIdle: true })
  return new PrismaClient({ adapter, transactionOptions: { maxWait: 60_000, timeout: 60_000 } })
}

let db = await generateClient('first', first)

await step('migrate', async () => deploy('1_create', await diff(null, first)))

await step('insert and read values', async () => {
  const ann = { email: 'ann', role: 'ADMIN', tags: TAGS, profile: PROFILE, balance: BALANCE, joined: JOINED }
  await db.user.create({ data: ann })
  const [bob] = await db.user.createManyAndReturn({ data: [{ email: 'bob' }] })
  assert.deepEqual([bob.id, bob.role, bob.tags, bob.profile], [2, 'READER', [], null])
  const where = { tags: { has: 'a,b' }, profile: { path: ['city'], equals: PROFILE.city } }
  const found = await db.user.findFirstOrThrow({
    where: { ...where, email: { contains: 'AN', mode: 'insensitive' } },
  })
  assert.deepEqual({ ...found, balance: found.balance.toFixed() }, { ...ann, id: 1 })
})

await step('nested writes', async () => {
  const post = (title, name) => ({
    title,
    labels: { connectOrCreate: { where: { name }, create: { name } } },
  })
  const posts = { create: [post('p1', 'db'), post('p2', 'db'), post('p3', 'js')] }
  const ann = await db.user.update({ where: { id: 1 }, data: { posts }, include: { _count: true } })
  assert.deepEqual(ann._count, { posts: 3 })
  await db.post.create({ data: { ...post('p4', 'js'), author: { connect: { email: 'bob' } } } })
})

await step('relations and pages', async () => {
  const select = { title: true, labels: { select: { name: true } } }
  const posts = { orderBy: { id: 'desc' }, skip: 1, take: 1, select }
  for (const relationLoadStrategy of ['join', 'query'])
    assert.deepEqual(
      await db.user.findMany({ relationLoadStrategy, orderBy: { id: 'asc' }, select: { posts } }),
      [{ posts: [{ title: 'p2', labels: [{ name: 'db' }] }] }, { posts: [] }],
    )
  const page = await db.post.findMany({ cursor: { id: 2 }, skip: 1, take: 2, orderBy: { title: 'asc' } })
  assert.deepEqual(pluck(page, 'title'), ['p3', 'p4'])
  assert.equal(await db.user.count({ where: { posts: { every: { labels: { some: { name: 'js' } } } } } }), 1)
  const groups = await db.post.groupBy({ by: 'authorId', _count: true, orderBy: { authorId: 'asc' } })
  assert.deepEqual(pluck(groups, '_count'), [3, 1])
})

await step('update and upsert', async () => {
  const update = { balance: { increment: '1.5' }, tags: { push: 'new' } }
  const bob = await db.user.upsert({ where: { email: 'bob' }, create: { email: 'bob' }, update })
  assert.deepEqual([bob.id, bob.balance.toFixed(), bob.tags], [2, '1.5', ['new']])
  assert.deepEqual(await db.label.createMany({ data: [{ name: 'db' }], skipDuplicates: true }), { count: 0 })
  assert.deepEqual(await db.post.updateMany({ where: { author: { role: 'ADMIN' } }, data: { views: 10 } }), {
    count: 3,
  })
})

await step('constraint errors', async () => {
  await assert.rejects(db.user.create({ data: { email: 'ann' } }), { code: 'P2002', message: /email/ })
  const orphan = db.post.create({ data: { title: 'x', authorId: 99 } })
  await assert.rejects(orphan, { code: 'P2003', message: /Post_authorId_fkey/ })
  await assert.rejects(db.user.create({ data: { email: 'x'.repeat(101) } }), { code: 'P2000' })
  await assert.rejects(db.user.delete({ where: { id: 99 } }), { code: 'P2025' })
})

await step('nested transactions', async () => {
  const add = (tx, name) => tx.label.create({ data: { name } })
  const addAndFail = async (tx) => {
    await add(tx, 'lost')
    throw ROLLBACK
  }
  await db.$transaction(async (tx) => {
    await add(tx, 'outer')
    await rolledBack(tx.$transaction(addAndFail))
    await tx.$transaction((inner) => add(inner, 'inner'))
    assert.deepEqual([await tx.label.count(), await db.label.count()], [4, 2])
  })
  await rolledBack(db.$transaction(addAndFail, { isolationLevel: 'Serializable' }))
  await assert.rejects(db.$transaction([add(db, 'lost'), add(db, 'outer')]), { code: 'P2002' })
  assert.deepEqual(pluck(await db.label.findMany({ orderBy: { name: 'asc' } }), 'name'), [
    'db',
    'inner',
    'js',
    'outer',
  ])
})

await step('row locks', async () => {
  await concurrently(5, () =>
    db.$transaction(async (tx) => {
      const [{ views }] = await tx.$queryRaw`SELECT views FROM "Post" WHERE id = ${1} FOR UPDATE`
      await tx.post.update({ where: { id: 1 }, data: { views: views + 1 } })
    }),
  )
  assert.equal((await db.post.findUnique({ where: { id: 1 } })).views, 15)
})

await step('write conflict', async () => {
  const increment = (tx) => tx.post.update({ where: { id: 2 }, data: { views: { increment: 1 } } })
  const overtaken = async (tx) => {
    await tx.post.count()
    await increment(db)
    await increment(tx)
  }
  await assert.rejects(db.$transaction(overtaken, { isolationLevel: 'RepeatableRead' }), { code: 'P2034' })
})

await step('change the schema', async () => {
  await deploy('2_change', await diff(first, second))
  await deploy('3_rename', 'ALTER TABLE "Label" RENAME COLUMN "name" TO "text";')
  db = await generateClient('third', third)
  const bob = await db.user.update({
    where: { id: 2 },
    data: { role: 'EDITOR', edited: { connect: { id: 1 } } },
  })
  assert.deepEqual([bob.role, bob.active], ['EDITOR', true])
  await assert.rejects(db.post.create({ data: { title: 'p1', authorId: 1 } }), { code: 'P2002' })
})

await step('cascades', async () => {
  await db.user.delete({ where: { id: 2 } })
  const post = await db.post.findUnique({ where: { id: 1 } })
  assert.deepEqual(post, { id: 1, title: 'p1', views: 15n, authorId: 1, editorId: null })
  assert.deepEqual((await db.label.findUnique({ where: { name: 'js' }, select: { _count: true } }))._count, {
    posts: 1,
  })
})

await step('push finds no difference', async () => {
  assert.deepEqual(await push(third), { executedSteps: 0, unexecutable: [], warnings: [] })
})

await step('pull finds no difference', async () => {
  const options = { baseDirectoryPath: '.', force: true, compositeTypeDepth: 0, namespaces: null }
  const { schema, warnings } = await engine.introspect({ schema: filesOf(third), ...options })
  assert.equal(warnings ?? null, null)
  assert.match(await diff(schema.files[0].content, third), /This is an empty migration/)
})

await step('reset', async () => {
  await engine.reset({ filter: filters })
  await assert.rejects(db.user.count(), { code: 'P2021' })
  await push(third)
  assert.equal(await db.user.count(), 0)
})

finish()
