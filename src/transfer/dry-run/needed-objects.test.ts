/** Tests that a dry run copies the tables that its input can reach, and no others. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ObjectDdl } from '../../sql/printer/ddl-objects.ts'
import { bareName, NameMentions, neededObjects } from './needed-objects.ts'

function object(
  kind: ObjectDdl['kind'],
  oid: number,
  name: string,
  dependsOn: number[] = [],
  text = '',
): ObjectDdl {
  const context = { namespace: 'default', dialect: 'postgres', database: 'kvorum' } as const
  return { kind, oid, name, dependsOn, statements: [text], isClassic: false, warning: '', ...context }
}

const ALL = [
  ...['shelf', 'jar', 'Old Log', 'sale', 'january'].map((name, at) => object('table', at + 1, name)),
  object('routine', 6, 'vet()', [], 'INSERT INTO "Old Log" VALUES (1)'),
  object('foreign key', 7, 'jar_shelf', [2, 1]),
  object('trigger', 8, 'vet', [2, 6]),
  object('partition', 0, 'january', [4, 5]),
]

test('an input needs the parents, partitions and code of its tables, and their children if it changes rows', () => {
  for (const [text, tables] of [
    ['INSERT INTO shelf VALUES (1)', 'shelf'],
    ['CREATE TABLE lid (n int REFERENCES shelf ON DELETE CASCADE)', 'shelf'],
    ['delete from SHELF', 'Old Log,jar,shelf'],
    ['INSERT INTO jar VALUES (1)', 'Old Log,jar,shelf'],
    ['INSERT INTO sale VALUES (1)', 'january,sale'],
    ['GRANT EXECUTE ON FUNCTION other() TO PUBLIC', ''],
    ["DO $$ BEGIN EXECUTE 'TABLE sa' || 'le'; END $$", 'Old Log,january,jar,sale,shelf'],
  ] as const) {
    const needed = neededObjects(ALL, new NameMentions(ALL.map(bareName)).add(text))
    assert.equal(`${needed.flatMap(({ kind, name }) => (kind === 'table' ? name : [])).sort()}`, tables, text)
  }
})
