/** The first migration of sequelize.mjs. */
exports.up = (schema, { INTEGER, STRING, TEXT, ENUM, ARRAY, JSONB, DECIMAL, DATE, fn }) =>
  schema.sequelize.transaction(async (transaction) => {
    const id = { type: INTEGER, primaryKey: true, autoIncrement: true }
    const parent = (model) => ({
      type: INTEGER,
      references: { model },
      onDelete: 'CASCADE',
      onUpdate: 'CASCADE',
    })
    const tables = {
      users: {
        id,
        email: { type: STRING(100), allowNull: false },
        role: { type: ENUM('reader', 'admin'), defaultValue: 'reader' },
        tags: ARRAY(TEXT),
        profile: JSONB,
        balance: { type: DECIMAL(20, 2), defaultValue: 0 },
        joined: { type: DATE, defaultValue: fn('now') },
      },
      posts: { id, title: TEXT, views: { type: INTEGER, defaultValue: 0 }, authorId: parent('users') },
      labels: { id, name: TEXT },
      post_labels: {
        postId: { ...parent('posts'), primaryKey: true },
        labelId: { ...parent('labels'), primaryKey: true },
      },
    }
    for (const [name, columns] of Object.entries(tables))
      await schema.createTable(name, columns, { transaction })
    await schema.addIndex('users', ['email'], { unique: true, transaction })
  })

exports.down = async (schema) => {
  for (const table of ['post_labels', 'labels', 'posts', 'users']) await schema.dropTable(table)
  await schema.dropAllEnums()
}
