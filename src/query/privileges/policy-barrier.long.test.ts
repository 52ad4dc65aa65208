/** The barriers of policies and views (F28), and the ways in which a statement can reach them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RoleNode } from '../../testing/queries/role-node.ts'

function withDocuments(...texts: readonly string[]): Promise<RoleNode> {
  return new RoleNode().run(
    'root',
    "CREATE ROLE ann LOGIN PASSWORD 'a long enough password'",
    `GRANT CONNECT ON DATABASE kvorum TO ann; CREATE TABLE doc (id int PRIMARY KEY, tenant text, title text);
    INSERT INTO doc VALUES (1, 'ann', '1'), (2, 'bob', 'secret'), (3, 'ann', '3')`,
    ...texts,
  )
}

test('F24: a request of one write under policies commits with the grants of its account', async () => {
  const roles = await withDocuments(`GRANT ALL ON doc TO ann; ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON doc USING (tenant = current_user)`)
  const ann = await roles.node.principalOf('ann')
  for (const text of [
    "INSERT INTO doc VALUES (4, 'ann', '4')",
    "UPDATE doc SET title = 'new'",
    'DELETE FROM doc WHERE id < 4',
  ])
    await roles.node.rowsAs(ann, text)
  assert.equal(await roles.ask('root', 'SELECT id, title FROM doc ORDER BY id'), '2|secret, 4|new')
})
