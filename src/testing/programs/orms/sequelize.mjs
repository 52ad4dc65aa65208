/** Sequelize with sequelize-cli, and with `sync`. */
import assert from 'node:assert/strict'
import { DataTypes, Op, Sequelize } from 'sequelize'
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

const { INTEGER, BIGINT, STRING, TEXT, ENUM, ARRAY, JSONB, DECIMAL, DATE } = DataTypes
const cli = (command) => tool(`sequelize-cli ${command} --migrations-path sequelize-migrations --url ${url}`)
const db = new Sequelize(url, { logging: false, define: { timestamps: false }, pool: { max: 10 } })
const schema = db.getQueryInterface()

/** Defines the models as the first migration leaves them, or the second. */
function define(isChanged) {
  const User = db.define(
    'user',
    {
      email: { type: STRING(100), allowNull: false },
      role: { type: ENUM('reader', 'admin', ...(isChanged ? ['editor'] : [])), defaultValue: 'reader' },
      tags: ARRAY(TEXT),
      profile: JSONB,
      balance: { type: DECIMAL(20, 2), defaultValue: 0 },
      joined: { type: DATE, defaultValue: db.fn('now') },
    },
    { indexes: [{ unique: true, fields: ['email'] }] },
  )
  const Post = db.define(
    'post',
    {
      title: { type: TEXT, field: isChanged ? 'headline' : 'title' },
      views: { type: isChanged ? BIGINT : INTEGER, defaultValue: 0 },
    },
    { indexes: isChanged ? [{ fields: ['editorId'] }] : [] },
  )
  const Label = db.define(
    'label',
    { name: TEXT },
    { indexes: isChanged ? [{ unique: true, fields: ['name'] }] : [] },
  )
  const PostLabel = db.define('post_label', {})
  User.hasMany(Post, { foreignKey: 'authorId', onDelete: 'CASCADE' })
  Post.belongsTo(User, { as: 'author', foreignKey: 'authorId', onDelete: 'CASCADE' })
  Post.belongsToMany(Label, { through: PostLabel })
  Label.belongsToMany(Post, { through: PostLabel })
  if (isChanged) Post.belongsTo(User, { as: 'editor' })
  return { User, Post, Label, PostLabel }
}

async function introspect() {
  const describe = async (table) => ({
    columns: await schema.describeTable(table),
    indexes: pluck(await schema.showIndex(table), 'definition').sort(),
    keys: (await schema.getForeignKeyReferencesForTable(table))
      .map((key) => `${key.columnName} ${key.referencedTableName}.${key.referencedColumnName}`)
      .sort(),
  })
  return Promise.all(['users', 'posts', 'labels', 'post_labels'].map(describe))
}

let { User, Post, Label, PostLabel } = define(false)
let created

await step('migrate', () => cli('db:migrate --to 1-create.cjs'))

await step('introspect', async () => {
  created = await introspect()
  const [users, posts] = created
  assert.deepEqual(
    [users.columns.role.special, users.columns.role.defaultValue],
    [['reader', 'admin'], 'reader'],
  )
  assert.deepEqual([users.columns.email.type, posts.keys], ['CHARACTER VARYING(100)', ['authorId users.id']])
  assert.equal(users.indexes[0], 'CREATE UNIQUE INDEX users_email ON public.users USING btree (email)')
})

await step('insert and read values', async () => {
  const ann = { email: 'ann', role: 'admin', tags: TAGS, profile: PROFILE, balance: BALANCE, joined: JOINED }
  const [, bob] = await User.bulkCreate([ann, { email: 'bob' }])
  assert.deepEqual([bob.id, bob.role, bob.balance], [2, 'reader', '0.00'])
  const where = { tags: { [Op.contains]: ['a,b'] }, 'profile.city': PROFILE.city }
  assert.deepEqual(await User.findAll({ where, raw: true }), [{ ...ann, id: 1 }])
})

await step('relations and pages', async () => {
  await Post.bulkCreate(['p1', 'p2'].map((title) => ({ title, authorId: 1 })))
  const { labels } = await Post.create(
    { title: 'p3', authorId: 1, labels: [{ name: 'db' }] },
    { include: Label },
  )
  await (await Post.create({ title: 'p4', authorId: 2 })).setLabels(labels)
  const options = { include: ['author', Label], order: ['id'], offset: 1, limit: 2, distinct: true }
  const { rows, count } = await Post.findAndCountAll(options)
  const shown = rows.map(({ title, author, labels }) => `${title} ${author.email} ${pluck(labels, 'name')}`)
  assert.deepEqual([shown, count], [['p2 ann ', 'p3 ann db'], 4])
})

await step('update and upsert', async () => {
  const [bob] = await User.upsert({ email: 'bob', balance: '1.50' })
  assert.deepEqual([bob.id, bob.balance], [2, '1.50'])
  await Post.increment({ views: 10 }, { where: { authorId: 1 } })
  assert.equal(await Post.sum('views'), 30)
})

await step('findOrCreate', async () => {
  const results = await concurrently(3, () => User.findOrCreate({ where: { email: 'cy' } }))
  assert.deepEqual(pluck(results, 1).sort(), [false, false, true])
  assert.equal(new Set(results.map(([user]) => user.id)).size, 1)
  // No row matches, so this inserts, and the function that Sequelize creates catches the violation.
  const taken = User.findOrCreate({ where: { email: 'ann', role: 'reader' } })
  await assert.rejects(taken, { name: 'SequelizeUniqueConstraintError', fields: { email: 'ann' } })
})

await step('constraint errors', async () => {
  await assert.rejects(User.create({ email: 'ann' }), {
    name: 'SequelizeUniqueConstraintError',
    fields: { email: 'ann' },
  })
  const orphan = Post.create({ authorId: 99 })
  await assert.rejects(orphan, { name: 'SequelizeForeignKeyConstraintError', index: 'posts_authorId_fkey' })
})

await step('nested transactions', async () => {
  const addAndFail = async (transaction) => {
    await Label.create({ name: 'lost' }, { transaction })
    throw ROLLBACK
  }
  await db.transaction(async (transaction) => {
    await Label.create({ name: 'outer' }, { transaction })
    await rolledBack(db.transaction({ transaction }, addAndFail))
    await db.transaction({ transaction }, (inner) => Label.create({ name: 'inner' }, { transaction: inner }))
    assert.deepEqual([await Label.count({ transaction }), await Label.count()], [3, 1])
  })
  await rolledBack(db.transaction({ isolationLevel: 'SERIALIZABLE' }, addAndFail))
  assert.deepEqual(pluck(await Label.findAll({ order: ['name'] }), 'name'), ['db', 'inner', 'outer'])
})

await step('row locks', async () => {
  await concurrently(5, () =>
    db.transaction(async (transaction) => {
      const post = await Post.findByPk(1, {
        include: 'author',
        lock: { level: 'UPDATE', of: Post },
        transaction,
      })
      await post.update({ views: post.views + 1 }, { transaction })
    }),
  )
  assert.equal((await Post.findByPk(1)).views, 15)
})

await step('change the schema', async () => {
  cli('db:migrate')
  ;({ User, Post, Label, PostLabel } = define(true))
  await User.update({ role: 'editor' }, { where: { id: 2 } })
  await (await Post.findByPk(1)).setEditor(2)
  await assert.rejects(Label.create({ name: 'db' }), { fields: { name: 'db' } })
})

await step('sync with alter leaves no difference', async () => {
  const before = await introspect()
  await db.sync({ alter: true })
  assert.deepEqual(await introspect(), before)
})

await step('cascades', async () => {
  await User.destroy({ where: { id: 2 } })
  assert.deepEqual((await Post.findByPk(1)).get(), {
    id: 1,
    title: 'p1',
    views: '15',
    authorId: 1,
    editorId: null,
  })
  assert.deepEqual([await Post.count(), await PostLabel.count()], [3, 1])
})

await step('roll migrations back', async () => {
  cli('db:migrate:undo')
  assert.deepEqual((await introspect()).slice(1), created.slice(1))
  cli('db:migrate:undo')
  assert.deepEqual(await schema.showAllTables(), ['SequelizeMeta'])
})

await step('sync with force', async () => {
  await db.sync()
  await User.create({ email: 'ann' })
  await db.sync({ force: true })
  assert.equal(await User.count(), 0)
})

finish()
