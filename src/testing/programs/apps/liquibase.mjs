/** Liquibase's command line, from its npm package. The leader is killed in the middle of a change set. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { database, databaseName, installed, psql, start } from './service.mjs'
import { finish, step, tool, url } from './steps.mjs'

const CHANGES = `databaseChangeLog:
- changeSet:
    id: create
    author: ann
    changes:
    - createTable:
        tableName: posts
        columns:
        - column: { name: id, type: bigint, autoIncrement: true, constraints: { primaryKey: true } }
        - column: { name: title, type: varchar(80), constraints: { unique: true } }
        - column: { name: parent, type: bigint, constraints: { references: posts(id), foreignKeyName: thread } }
    - insert: { tableName: posts, columns: [column: { name: title, value: Hello }] }
    - sql: SELECT pg_advisory_xact_lock(1)
- changeSet:
    id: change
    author: ann
    preConditions: [foreignKeyConstraintExists: { foreignKeyTableName: posts, foreignKeyName: thread }]
    changes:
    - addColumn: { tableName: posts, columns: [column: { name: views, type: int, defaultValueNumeric: 0 }] }
    - createIndex: { tableName: posts, indexName: popular, columns: [column: { name: views }] }
    - createView: { viewName: titles, selectQuery: SELECT title FROM posts }
    - createSequence: { sequenceName: tickets }
`
const ENVIRONMENT = {
  LIQUIBASE_HOME: installed,
  LIQUIBASE_ANALYTICS_ENABLED: 'false',
  LIQUIBASE_COMMAND_URL: `jdbc:postgresql://${database.host}/${databaseName}?sslmode=disable&gssEncMode=disable`,
  LIQUIBASE_COMMAND_USERNAME: database.username,
  LIQUIBASE_COMMAND_PASSWORD: database.password,
}
const JAVA = ['java', '-XX:TieredStopAtLevel=1', '-jar', `${installed}/internal/lib/liquibase-core.jar`]
const liquibase = (words) => [...JAVA, ...words.split(' ')]

await step('migrate during a failover', async () => {
  writeFileSync('changes.yaml', CHANGES)
  const blocker = start(['psql', '-XAt', url])
  blocker.write("SELECT 'locked', pg_advisory_lock(1);\n")
  blocker.write("SELECT 'waiting' FROM pg_locks WHERE NOT granted \\watch 0.5\n")
  await blocker.until(() => blocker.output.includes('locked'))
  const update = start(liquibase('update --changelog-file=changes.yaml'), ENVIRONMENT)
  await update.until(() => blocker.output.includes('waiting'))
  writeFileSync('serving', '')
  await update.until(() => existsSync('failed-over'))
  await blocker.stop()
  await update.until(() => update.output.includes('executed successfully'))
  assert.deepEqual(psql('TABLE posts'), ['1|Hello||0'])
})

await step('introspect', () => {
  tool(liquibase('--output-file=found.yaml snapshot --snapshot-format=yaml'), ENVIRONMENT)
  for (const name of ['thread', 'popular', 'titles', 'tickets', 'posts_title_key'])
    assert.match(readFileSync('found.yaml', 'utf8'), new RegExp(`name: ${name}`))
})

await step('roll back', () => {
  tool(liquibase('rollback-count --count=1 --changelog-file=changes.yaml'), ENVIRONMENT)
  assert.deepEqual(psql('TABLE posts'), ['1|Hello|'])
})

finish()
