/**
 * The schema and the statements of the trigger workload. Each write has a unique token. Each definition of the
 * functions has a unique generation, which they store next to the token.
 */

import type { SeededChoices } from '../../random-choice.ts'

const [ORDERS, LINES] = [4, 6]

export const AUDIT_TRIGGER = `CREATE OR REPLACE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON lines
  FOR EACH ROW EXECUTE FUNCTION audit()`

export function schemaOf(kind: 'USER' | 'SHARED'): string {
  const logged = 'id bigint PRIMARY KEY DEFAULT snowflake_id(), token int, generation int'
  return `CREATE ${kind} TABLE orders (id int PRIMARY KEY, token int, generation int);
    CREATE ${kind} TABLE lines (id int PRIMARY KEY, tokens int[], parent int REFERENCES orders ON DELETE CASCADE);
    CREATE ${kind} TABLE audit (${logged}, line int);
    CREATE ${kind} TABLE calls (${logged});
    ${functionsOf(0)};
    CREATE TRIGGER stamp BEFORE UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION stamp()`
}

/** F9 turns stamp() into an assignment. The audit record of a deletion has no token. */
export function functionsOf(generation: number): string {
  const define = (head: string, body: string): string =>
    `CREATE OR REPLACE FUNCTION ${head} LANGUAGE plpgsql AS $$ BEGIN ${body}; END $$`
  return [
    define('stamp() RETURNS trigger', `NEW.generation := ${generation}; RETURN NEW`),
    define('generation() RETURNS int IMMUTABLE', `RETURN ${generation}`),
    define(
      'audit() RETURNS trigger',
      `INSERT INTO audit (token, generation, line) VALUES (NEW.tokens[1], ${generation}, coalesce(NEW.id, OLD.id)); RETURN NULL`,
    ),
    define(
      'note(t int) RETURNS int',
      `INSERT INTO calls (token, generation) VALUES (t, ${generation}); RETURN t`,
    ),
    define(
      'retry(t int) RETURNS int',
      "PERFORM note(t); RAISE 'again'; EXCEPTION WHEN raise_exception THEN RETURN note(t)",
    ),
  ].join('; ')
}

/** It returns rows exactly if it has stored its token. */
export function tokenWrite(choices: SeededChoices, token: number): string {
  const [order, line] = [choices.below(ORDERS), choices.below(LINES)]
  const prepend = `SET tokens = ${token} || lines.tokens`
  const upsert = `ON CONFLICT (id) DO UPDATE ${prepend} RETURNING id`
  return choices.pick([
    orderWrite(choices, token),
    orderWrite(choices, token),
    `INSERT INTO lines VALUES (${line}, '{${token}}', ${order}) ${upsert}`,
    `INSERT INTO lines SELECT id, '{${token}}', id FROM orders ${upsert}`,
    `UPDATE lines ${prepend} WHERE id = ${line} RETURNING id`,
    `UPDATE lines ${prepend} WHERE parent = ${order} RETURNING id`,
    `WITH changed AS (UPDATE lines ${prepend} WHERE id = ${line}) SELECT note(${token})`,
    `SELECT ${choices.pick(['note', 'retry'])}(${token})`,
  ])
}

/** Like tokenWrite(), and valid in both dialects. */
export function orderWrite(choices: SeededChoices, token: number): string {
  const order = choices.below(ORDERS)
  return choices.chance(25)
    ? `UPDATE orders SET token = ${token} WHERE id = ${order} RETURNING id`
    : `INSERT INTO orders (id, token) VALUES (${order}, ${token}) ON CONFLICT (id) DO UPDATE SET token = ${token} RETURNING id`
}

/** Gives the cascades something to delete. Like tokenWrite(), it returns rows if it has stored its token. */
export function refill(token: number): string {
  return `INSERT INTO orders (id) SELECT generate_series(0, ${ORDERS - 1}) ON CONFLICT DO NOTHING;
    INSERT INTO lines SELECT id, '{${token}}', id FROM orders ON CONFLICT DO NOTHING RETURNING id`
}

/** It cascades. The plain form is a write plan unless the audit trigger is enabled, and the other never is. */
export function orderDeletion(choices: SeededChoices, isPlain: boolean): string {
  const order = choices.below(ORDERS)
  return isPlain
    ? `DELETE FROM orders WHERE id = ${order}`
    : `DELETE FROM orders USING orders other WHERE orders.id = other.id AND other.id = ${order}`
}
