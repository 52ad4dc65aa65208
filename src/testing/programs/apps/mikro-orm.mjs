/** MikroORM, with migrations that it generates by comparing its entities with the database. */
import assert from 'node:assert/strict'
import { Migrator } from '@mikro-orm/migrations'
import { defineEntity, LockMode, MikroORM, p } from '@mikro-orm/postgresql'
import { failoverStep } from './service.mjs'
import { BALANCE, finish, JOINED, PROFILE, pluck, ROLLBACK, rolledBack, step, url } from './steps.mjs'

let orm
let User
let Post

async function connect(isChanged) {
  await orm?.close()
  User = defineEntity({
    name: 'User',
    properties: {
      id: p.integer().primary(),
      email: p.string().unique(),
      role: p.enum(['reader', 'admin']).nativeEnumName('user_role').default('reader'),
      plan: p.enum(isChanged ? ['free', 'paid', 'team'] : ['free', 'paid']).default('free'),
      tags: p.array().nullable(),
      profile: p.json().nullable(),
      balance: p.decimal().precision(19).scale(2).nullable(),
      joined: p.datetime().defaultRaw('now()'),
      written: p.integer().default(0),
      posts: () => p.oneToMany(Post).mappedBy('author'),
      ...(isChanged && { active: p.boolean().default(true).comment('May log in') }),
    },
    checks: [{ name: 'user_written', expression: 'written >= 0' }],
  })
  Post = defineEntity({
    name: 'Post',
    properties: {
      id: p.integer().primary(),
      title: isChanged ? p.text().index() : p.string(),
      author: () => p.manyToOne(User).deleteRule('cascade'),
    },
  })
  const migrations = { path: 'migrations', emit: 'cjs', snapshot: false, silent: true }
  orm = await MikroORM.init({ clientUrl: url, entities: [User, Post], extensions: [Migrator], migrations })
}

const findsNoDifference = async () => assert.equal(await orm.schema.getUpdateSchemaSQL({ wrap: false }), '')

async function migrate(name) {
  await orm.migrator.create(undefined, false, false, name)
  assert.equal((await orm.migrator.up()).length, 1)
  await findsNoDifference()
}

await step('migrate', async () => {
  await connect(false)
  await migrate('first')
})

await step('values, relations and pages', async () => {
  const em = orm.em.fork()
  const ann = {
    email: 'ann',
    role: 'admin',
    tags: ['a b'],
    profile: PROFILE,
    balance: BALANCE,
    joined: JOINED,
  }
  em.create(User, { ...ann, posts: [{ title: 'p1' }, { title: 'p2' }] })
  em.create(User, { email: 'bob' })
  await em.flush()
  const where = { profile: { city: PROFILE.city }, tags: { $contains: ['a b'] }, posts: { title: 'p2' } }
  const [[found], total] = await em.fork().findAndCount(User, where, { populate: ['posts'], limit: 1 })
  assert.partialDeepStrictEqual({ ...found }, ann)
  assert.deepEqual([pluck(found.posts, 'title').sort(), total], [['p1', 'p2'], 1])
})

await step('upserts, errors and nested transactions', async () => {
  await orm.em.fork().transactional(async (em) => {
    assert.equal((await em.upsert(User, { email: 'bob', plan: 'paid' })).id, 2)
    await assert.rejects(
      em.transactional((inner) => inner.insert(User, { email: 'ann' })),
      { name: 'UniqueConstraintViolationException' },
    )
    await rolledBack(
      em.transactional((inner) => inner.nativeDelete(User, {}).then(() => Promise.reject(ROLLBACK))),
    )
  })
  assert.equal(await orm.em.fork().count(User, { plan: 'paid' }), 1)
})

await step('change the schema', async () => {
  await connect(true)
  await migrate('second')
  assert.equal(await orm.em.fork().count(User, { active: true }), 2)
})

await failoverStep({
  request: (title) =>
    orm.em.fork().transactional(async (em) => {
      const author = await em.findOne(User, 2, { lockMode: LockMode.PESSIMISTIC_WRITE })
      assert.equal(author.written++, await em.count(Post, { author }))
      em.create(Post, { title, author })
    }),
  stored: 'SELECT title FROM post',
})

await step('roll the migration back, and recreate the schema', async () => {
  await orm.migrator.down()
  await connect(false)
  await findsNoDifference()
  await orm.schema.refresh()
  await findsNoDifference()
  assert.equal(await orm.em.fork().count(Post), 0)
})

finish()
