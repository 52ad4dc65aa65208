/** The second migration of sequelize.mjs, which runs on tables that have rows. */
exports.up = (schema, { INTEGER, BIGINT }) =>
  schema.sequelize.transaction(async (transaction) => {
    const editor = {
      type: INTEGER,
      references: { model: 'users' },
      onDelete: 'SET NULL',
      onUpdate: 'CASCADE',
    }
    await schema.addColumn('posts', 'editorId', editor, { transaction })
    await schema.addIndex('posts', ['editorId'], { transaction })
    await schema.changeColumn('posts', 'views', { type: BIGINT, defaultValue: 0 }, { transaction })
    await schema.addConstraint('labels', {
      type: 'unique',
      name: 'labels_name',
      fields: ['name'],
      transaction,
    })
    await schema.sequelize.query("ALTER TYPE enum_users_role ADD VALUE 'editor'", { transaction })
    await schema.renameColumn('posts', 'title', 'headline', { transaction })
  })

exports.down = async (schema, { INTEGER }) => {
  await schema.renameColumn('posts', 'headline', 'title')
  await schema.removeConstraint('labels', 'labels_name')
  await schema.changeColumn('posts', 'views', { type: INTEGER, defaultValue: 0 })
  await schema.removeColumn('posts', 'editorId')
}
