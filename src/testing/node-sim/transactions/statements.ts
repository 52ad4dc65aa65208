/** The schema of the transaction workload, its invariants, and the statements that need no answer to be built. */

import type { SeededChoices } from '../../random-choice.ts'
import type { ClientStatement } from './client.ts'
import { LOW_ROW_LIMIT } from './row-limit.ts'

/** Lists below this id are protected by row locks. */
export const LISTS = 6
/** The lists after those are protected only by the advisory lock with their id. */
export const GUARDED_LISTS = 2
const SHIFTS = 3
const VIOLATIONS = ['23503', '23505', '23514']
/** The first id of the rows that only loads write, and how many of them `lists` has from the start. */
export const [FIRST_LOADED, LOADED] = [100, 2 * LOW_ROW_LIMIT]

const series = (count: number, row: (id: number) => string): string =>
  Array.from({ length: count }, (_none, id) => `(${row(id)})`).join()

/** One transaction, so it fails with 42P07 if it has succeeded before. */
export const CREATE_TABLES = `
  CREATE TABLE lists (id int PRIMARY KEY, team int NOT NULL, n int NOT NULL, tokens text NOT NULL);
  CREATE TABLE parents (id int PRIMARY KEY, code int NOT NULL UNIQUE, n int NOT NULL DEFAULT 0);
  CREATE TABLE children (id int PRIMARY KEY,
    parent int NOT NULL REFERENCES parents ON DELETE CASCADE ON UPDATE CASCADE,
    code int CONSTRAINT deferred_key REFERENCES parents (code) DEFERRABLE INITIALLY DEFERRED);
  CREATE TABLE shifts (id int PRIMARY KEY, is_on boolean NOT NULL);
  CREATE TABLE bookings (id serial PRIMARY KEY, room int NOT NULL);
  CREATE INDEX ON bookings (room);
  CREATE INDEX ON children USING gin ((ARRAY[parent, code]));
  INSERT INTO lists VALUES ${series(LISTS + GUARDED_LISTS, (id) => `${id}, ${teamOf(id)}, 0, ''`)};
  INSERT INTO parents VALUES ${series(3, (id) => `${id}, ${id}`)};
  INSERT INTO shifts VALUES ${series(SHIFTS, (id) => `${id}, true`)}`

/** Follows CREATE_TABLES in the mixes with loads. */
export const FILL_TABLES = `INSERT INTO lists VALUES ${series(LOADED, (at) => `${FIRST_LOADED + at}, -1, 0, ''`)}`

/** Returns a row for each violation. Only serializable transactions keep the last two invariants. */
export const FIND_VIOLATIONS = `
  SELECT 'an orphan' FROM children c WHERE NOT EXISTS (SELECT FROM parents p WHERE p.id = c.parent)
    OR code IS NOT NULL AND NOT EXISTS (SELECT FROM parents p WHERE p.code = c.code)
  UNION ALL SELECT 'a duplicate' FROM parents GROUP BY code + 0 HAVING count(*) > 1
  UNION ALL SELECT 'write skew: nobody is on shift' WHERE NOT EXISTS (SELECT FROM shifts WHERE is_on)
  UNION ALL SELECT 'write skew: a room is booked twice' FROM bookings GROUP BY room HAVING count(*) > 1`

export function teamOf(list: number): number {
  return list < LISTS ? list % 3 : -1
}

/** A write to parents and children. Their few ids and codes make it conflict often. */
export function familyWrite(choices: SeededChoices, hasLoads: boolean): ClientStatement {
  const [parent, other, child, code] = [4, 4, 4, 5].map((bound) => choices.below(bound))
  const text = choices.pick([
    `INSERT INTO parents (id, code) VALUES (${parent}, ${code})`,
    `INSERT INTO parents (id, code) VALUES (${parent}, ${code}) ON CONFLICT DO NOTHING`,
    `INSERT INTO parents (id, code) VALUES (${parent}, ${code}) ON CONFLICT (code) DO UPDATE SET n = parents.n + 1`,
    `UPDATE parents SET code = ${code} WHERE id = ${parent}`,
    `UPDATE parents SET id = ${other} WHERE code = ${code}`,
    `UPDATE parents SET n = n + 1 WHERE code % 2 = ${parent} % 2`,
    `DELETE FROM parents WHERE id = ${parent}`,
    `DELETE FROM parents WHERE code = ${code}`,
    `INSERT INTO children VALUES (${child}, ${parent}, NULL)`,
    `INSERT INTO children VALUES (${child}, ${parent}, ${code})`,
    `INSERT INTO children SELECT ${child}, id, NULL FROM parents WHERE code = ${code}`,
    `UPDATE children SET parent = ${parent} WHERE id = ${child}`,
    `UPDATE children SET code = ${code} WHERE parent = ${parent}`,
    `DELETE FROM children WHERE id = ${child}`,
    `DELETE FROM children USING parents WHERE parents.id = parent AND parents.code = ${code}`,
  ])
  // The cascade of a single row must fit into one command.
  const mayBeTooLarge = hasLoads && /^(DELETE FROM parents|UPDATE parents SET (id|code))/.test(text)
  return { text, mayFail: mayBeTooLarge ? [...VIOLATIONS, '54000'] : VIOLATIONS }
}

/** P23: makes parents or children private, so that the later writes of the transaction take no row locks there. */
export function familyLoad(choices: SeededChoices): ClientStatement {
  const ids = `generate_series(${FIRST_LOADED}, ${FIRST_LOADED + LOW_ROW_LIMIT + choices.below(4)}) n`
  const text = choices.pick([
    `INSERT INTO parents (id, code) SELECT n, n FROM ${ids} ON CONFLICT DO NOTHING`,
    `INSERT INTO parents (id, code) SELECT n, n FROM ${ids} ON CONFLICT (id) DO UPDATE SET n = parents.n + 1`,
    `INSERT INTO children SELECT n, n % 3, NULL FROM ${ids} ON CONFLICT DO NOTHING`,
    `INSERT INTO children SELECT n, n, n FROM ${ids} ON CONFLICT (id) DO UPDATE SET parent = excluded.parent`,
    `DELETE FROM parents WHERE id >= ${FIRST_LOADED}`,
    `DELETE FROM children WHERE id >= ${FIRST_LOADED}`,
  ])
  return { text, mayFail: VIOLATIONS }
}

/** Fails with 55006 if the table has a pending change. */
export function schemaChange(choices: SeededChoices): ClientStatement {
  if (choices.chance(60)) return { text: harmlessChange(choices), mayFail: ['55006'] }
  const text = choices.pick([
    'CREATE UNIQUE INDEX IF NOT EXISTS only_child ON children (parent)',
    'DROP INDEX IF EXISTS only_child',
    'ALTER TABLE children DROP CONSTRAINT IF EXISTS low, ADD CONSTRAINT low CHECK (code < 3)',
    'ALTER TABLE children DROP CONSTRAINT IF EXISTS low',
    `ALTER TABLE children DROP CONSTRAINT IF EXISTS namesake,
      ADD CONSTRAINT namesake FOREIGN KEY (id) REFERENCES parents`,
    'ALTER TABLE children DROP CONSTRAINT IF EXISTS namesake',
    'ALTER TABLE children ALTER id TYPE int USING 3 - id',
    'TRUNCATE children',
  ])
  return { text, mayFail: ['55006', '23503', '23505', '23514'] }
}

/** A schema change that the existing rows always allow. */
function harmlessChange(choices: SeededChoices): string {
  const table = choices.pick(['lists', 'parents'])
  return choices.pick([
    `CREATE INDEX IF NOT EXISTS ${table}_n ON ${table} (n)`,
    `CREATE UNIQUE INDEX IF NOT EXISTS ${table}_n ON ${table} (n, id)`,
    `CREATE INDEX IF NOT EXISTS ${table}_n ON ${table} USING gin ((ARRAY[id, n, n + 1]))`,
    `DROP INDEX IF EXISTS ${table}_n`,
    `ALTER TABLE ${table} ALTER n TYPE ${choices.pick(['int', 'bigint'])} USING n + 1`,
    `ALTER TABLE ${table} ADD COLUMN IF NOT EXISTS extra int NOT NULL DEFAULT 7`,
    `ALTER TABLE ${table} DROP COLUMN IF EXISTS extra`,
    `ALTER TABLE ${table} DROP CONSTRAINT IF EXISTS positive, ADD CONSTRAINT positive CHECK (n >= 0)`,
  ])
}

/** Checks an invariant and writes in one statement, which is correct only if it is serializable. */
export function skewingWrite(choices: SeededChoices): string {
  const [shift, room] = [choices.below(SHIFTS), choices.below(2)]
  return choices.pick([
    `UPDATE shifts SET is_on = false WHERE id = ${shift} AND (SELECT count(*) FROM shifts WHERE is_on) > 1`,
    `UPDATE shifts SET is_on = NOT is_on WHERE id = ${shift}
      AND EXISTS (SELECT FROM shifts WHERE is_on AND id <> ${shift})`,
    `INSERT INTO bookings (room) SELECT ${room} WHERE NOT EXISTS (SELECT FROM bookings WHERE room = ${room})`,
    `DELETE FROM bookings WHERE room = ${room}`,
  ])
}

/**
 * Transactions on two advisory keys of their own. They can form a cycle only through the order of a queue, because
 * whoever holds the first key exclusively waits for nothing. So none of them may fail with 40P01 (P16).
 */
export const QUEUE_CYCLES: readonly (readonly string[])[] = [
  ['SELECT pg_advisory_xact_lock_shared(100)', 'SELECT pg_advisory_xact_lock(101)'],
  ['SELECT pg_advisory_xact_lock(101)', 'SELECT pg_advisory_xact_lock_shared(100)'],
  ['SELECT pg_advisory_xact_lock(100)'],
]
