/** TypeORM with generated migrations. */
import assert from 'node:assert/strict'
import { ArrayContains, ILike, JsonContains } from 'typeorm'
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
} from './steps.mjs'
import { sourceOf } from './typeorm-source.mjs'

/** Written by hand, because a generated migration changes a type by dropping the column. */
class Rename4000000000000 {
  async up(runner) {
    await runner.renameColumn('post', 'title', 'headline')
    await runner.query('ALTER TABLE post ALTER views TYPE bigint')
  }
  async down(runner) {
    await runner.query('ALTER TABLE post ALTER views TYPE integer')
    await runner.renameColumn('post', 'headline', 'title')
  }
}

let source
let db
async function connect(version, ...migrations) {
  await source?.destroy()
  source = await sourceOf(version, ['migrations/*.js', ...migrations]).initialize()
  db = source.manager
}
const generate = (name, version) =>
  tool(`typeorm migration:generate migrations/${name} --outputJs --esm -d typeorm-source.mjs`, {
    VERSION: version,
  })
const findsNoDifference = async () =>
  assert.deepEqual(pluck((await source.driver.createSchemaBuilder().log()).upQueries, 'query'), [])

await step('migrate', async () => {
  generate('Create', 1)
  await connect(1)
  assert.equal((await source.runMigrations()).length, 1)
})

await step('the new schema has no difference', findsNoDifference)

await step('insert and read values', async () => {
  const ann = { email: 'ann', role: 'admin', tags: TAGS, profile: PROFILE, balance: BALANCE, joined: JOINED }
  const [, bob] = await db.save('User', [{ ...ann }, { email: 'bob' }])
  assert.deepEqual([bob.id, bob.plan, bob.balance, bob.tags], [2, 'free', '0.00', []])
  const where = {
    email: ILike('AN%'),
    tags: ArrayContains(['a,b']),
    profile: JsonContains({ city: PROFILE.city }),
  }
  assert.deepEqual(await db.findBy('User', where), [{ ...ann, id: 1, plan: 'free' }])
})

await step('relations and pages', async () => {
  const labels = [await db.save('Label', { name: 'db' })]
  await db.save('User', { id: 1, posts: [{ title: 'p1' }, { title: 'p2' }, { title: 'p3', labels }] })
  await db.save('Post', { title: 'p4', author: { id: 2 }, labels })
  const options = { relations: { author: true, labels: true }, order: { id: 'ASC' }, skip: 1, take: 2 }
  const [page, total] = await db.findAndCount('Post', options)
  const shown = page.map(({ title, author, labels }) => `${title} ${author.email} ${pluck(labels, 'name')}`)
  assert.deepEqual([shown, total], [['p2 ann ', 'p3 ann db'], 4])
})

await step('update and upsert', async () => {
  const options = { conflictPaths: ['email'], skipUpdateIfNoValuesChanged: true }
  await db.upsert('User', { email: 'bob', balance: '1.50' }, options)
  assert.equal((await db.findOneBy('User', { id: 2 })).balance, '1.50')
  assert.equal((await db.increment('Post', { author: { id: 1 } }, 'views', 10)).affected, 3)
})

await step('constraint errors', async () => {
  const failure = (code) => ({ name: 'QueryFailedError', code })
  await assert.rejects(db.save('User', { email: 'ann' }), failure('23505'))
  await assert.rejects(db.save('Post', { title: 'x', author: { id: 99 } }), failure('23503'))
  await assert.rejects(db.update('Post', 1, { views: -1 }), failure('23514'))
})

await step('nested transactions', async () => {
  const addAndFail = async (tx) => {
    await tx.save('Label', { name: 'lost' })
    throw ROLLBACK
  }
  await db.transaction(async (tx) => {
    await tx.save('Label', { name: 'outer' })
    await rolledBack(tx.transaction(addAndFail))
    await tx.transaction((inner) => inner.save('Label', { name: 'inner' }))
    assert.deepEqual([await tx.count('Label'), await db.count('Label')], [3, 1])
  })
  await rolledBack(db.transaction('SERIALIZABLE', addAndFail))
  assert.deepEqual(pluck(await db.find('Label', { order: { name: 'ASC' } }), 'name'), [
    'db',
    'inner',
    'outer',
  ])
})

await step('row locks', async () => {
  const lock = (tx, mode, onLocked) => tx.findOne('Post', { where: { id: 1 }, lock: { mode, onLocked } })
  await concurrently(4, () =>
    db.transaction(async (tx) => {
      const { views } = await lock(tx, 'pessimistic_write')
      await assert.rejects(
        db.transaction((other) => lock(other, 'pessimistic_read', 'nowait')),
        { code: '55P03' },
      )
      await tx.save('Post', { id: 1, views: views + 1 })
    }),
  )
  assert.equal((await db.findOneBy('Post', { id: 1 })).views, 14)
})

await step('change the schema and its enums', async () => {
  generate('Change', 2)
  await connect(3, Rename4000000000000)
  assert.equal((await source.runMigrations()).length, 2)
  await db.update('User', 2, { role: 'editor', plan: 'team' })
  await db.update('Post', 1, { editor: { id: 2 } })
  assert.deepEqual(pluck(await db.find('User', { where: { active: true }, order: { id: 'ASC' } }), 'plan'), [
    'free',
    'team',
  ])
  await assert.rejects(db.save('Post', { title: 'p1', author: { id: 1 } }), { constraint: 'post_title' })
})

await step('the changed schema has no difference', findsNoDifference)

await step('cascades', async () => {
  await db.delete('User', 2)
  const [first, ...others] = await db.find('Post', { relations: { editor: true }, order: { id: 'ASC' } })
  assert.deepEqual([first, others.length], [{ id: 1, title: 'p1', views: '14', editor: null }, 2])
})

await step('roll migrations back', async () => {
  await source.undoLastMigration()
  await source.undoLastMigration()
  await connect(1)
  await findsNoDifference()
  assert.equal(await db.count('Post'), 3)
})

await step('drop and synchronize', async () => {
  await source.synchronize(true)
  await findsNoDifference()
  assert.equal(await db.count('Post'), 0)
})

finish()
