/** The schema of drizzle.mjs. Version 2 adds to version 1 and changes a type, and version 3 renames a column. */
import { relations, sql } from 'drizzle-orm'
import * as pg from 'drizzle-orm/pg-core'

export function schemaOf(version) {
  const isChanged = version > 1
  const role = pg.pgEnum('role', isChanged ? ['reader', 'editor', 'admin'] : ['reader', 'admin'])
  const users = pg.pgTable('users', {
    id: pg.serial().primaryKey(),
    token: pg.uuid().notNull().defaultRandom(),
    email: pg.varchar({ length: 100 }).notNull().unique(),
    role: role().notNull().default('reader'),
    tags: pg.text().array(),
    profile: pg.jsonb(),
    balance: pg.numeric({ precision: 20, scale: 2 }).notNull().default('0'),
    joined: pg.timestamp({ withTimezone: true }).notNull().defaultNow(),
    ...(isChanged && { active: pg.boolean().notNull().default(true) }),
  })
  const posts = pg.pgTable(
    'posts',
    {
      id: pg.integer().primaryKey().generatedAlwaysAsIdentity(),
      authorId: pg
        .integer('author_id')
        .notNull()
        .references(() => users.id, { onDelete: 'cascade' }),
      title: pg.text(version > 2 ? 'headline' : 'title').notNull(),
      views: (isChanged ? pg.bigint({ mode: 'number' }) : pg.integer()).notNull().default(0),
      ...(isChanged && {
        editorId: pg.integer('editor_id').references(() => users.id, { onDelete: 'set null' }),
      }),
    },
    (table) => [
      pg.index('posts_author').on(table.authorId, table.id.desc()),
      pg.check('posts_views', sql`${table.views} >= 0`),
      ...(isChanged
        ? [pg.index('posts_editor').on(table.editorId), pg.unique('posts_title').on(table.title)]
        : []),
    ],
  )
  const labels = pg.pgTable('labels', { name: pg.text().primaryKey() })
  const postLabels = pg.pgTable(
    'post_labels',
    {
      postId: pg
        .integer('post_id')
        .notNull()
        .references(() => posts.id, { onDelete: 'cascade' }),
      name: pg
        .text()
        .notNull()
        .references(() => labels.name, { onUpdate: 'cascade' }),
    },
    (table) => [pg.primaryKey({ columns: [table.postId, table.name] })],
  )
  return {
    role,
    users,
    posts,
    labels,
    postLabels,
    userRelations: relations(users, ({ many }) => ({ posts: many(posts) })),
    postRelations: relations(posts, ({ one, many }) => ({
      author: one(users, { fields: [posts.authorId], references: [users.id] }),
      labels: many(postLabels),
    })),
    labelRelations: relations(postLabels, ({ one }) => ({
      post: one(posts, { fields: [postLabels.postId], references: [posts.id] }),
      label: one(labels, { fields: [postLabels.name], references: [labels.name] }),
    })),
  }
}

/** drizzle-kit reads these exports. */
export const { role, users, posts, labels, postLabels } = schemaOf(Number(process.env.VERSION ?? 1))
