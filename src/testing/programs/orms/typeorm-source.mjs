/** The entities of typeorm.mjs. Version 2 adds to version 1, and version 3 renames a column and changes a type. */
import { DataSource, EntitySchema } from 'typeorm'
import { url } from './steps.mjs'

export function sourceOf(version, migrations = []) {
  const isChanged = version > 1
  const id = { type: 'int', primary: true, generated: true }
  const user = new EntitySchema({
    name: 'User',
    columns: {
      id,
      email: { type: 'varchar', length: 100, unique: true, comment: 'The login' },
      role: { type: 'enum', enum: ['reader', ...(isChanged ? ['editor'] : []), 'admin'], nullable: true },
      // Removing a value makes TypeORM replace the type and convert the column.
      plan: { type: 'enum', enum: isChanged ? ['free', 'team'] : ['free', 'trial'], default: 'free' },
      tags: { type: 'text', array: true, default: [] },
      profile: { type: 'jsonb', default: {} },
      balance: { type: 'numeric', precision: 20, scale: 2, default: 0 },
      joined: { type: 'timestamptz', createDate: true },
      ...(isChanged && { active: { type: 'boolean', default: true } }),
    },
    relations: { posts: { type: 'one-to-many', target: 'Post', inverseSide: 'author', cascade: true } },
  })
  const post = new EntitySchema({
    name: 'Post',
    columns: {
      id,
      title: { type: 'text', name: version > 2 ? 'headline' : 'title' },
      views: { type: version > 2 ? 'bigint' : 'int', default: 0 },
    },
    relations: {
      author: {
        type: 'many-to-one',
        target: 'User',
        inverseSide: 'posts',
        nullable: false,
        onDelete: 'CASCADE',
      },
      labels: { type: 'many-to-many', target: 'Label', joinTable: true },
      ...(isChanged && { editor: { type: 'many-to-one', target: 'User', onDelete: 'SET NULL' } }),
    },
    checks: [{ expression: '"views" >= 0' }],
    indices: [{ columns: ['author'], where: '"views" > 9' }, ...(isChanged ? [{ columns: ['editor'] }] : [])],
    uniques: isChanged ? [{ name: 'post_title', columns: ['author', 'title'] }] : [],
  })
  const label = new EntitySchema({
    name: 'Label',
    columns: { id: { type: 'uuid', primary: true, generated: 'uuid' }, name: { type: 'text', unique: true } },
  })
  return new DataSource({ type: 'postgres', url, entities: [user, post, label], migrations })
}

/** TypeORM's CLI reads this export. */
export const source = sourceOf(Number(process.env.VERSION ?? 1), ['migrations/*.js'])
