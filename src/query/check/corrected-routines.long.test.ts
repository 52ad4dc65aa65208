/** An index of cluster version 18 keeps the results of a stored function that version 19 corrects. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const CASES = [
  { body: 'upper(s)', value: 'straße', before: 'STRAßE', after: 'STRASSE' },
  { body: String.raw`regexp_replace(s, '\W', '-', 'g')`, value: 'né x', before: 'n--x', after: 'né-x' },
  { body: "substring(s FROM '^(http|https).*')", value: 'https://a', before: 'http', after: 'https' },
]

for (const { body, value, before, after } of CASES)
  test(`an index on a function that uses ${body} stays unique, and the check names it`, async () => {
    const node = new SqlNode({ engineLevel: RELEASE_19_LEVEL - 1 }).withBackfill()
    const session = new LocalSession(node)
    const run = async (text: string): Promise<string> => answerText(await session.query(text))
    await run("ALTER DATABASE kvorum LOCALE_PROVIDER icu ICU_LOCALE 'en'")
    await run(`
      CREATE FUNCTION direct(s text) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT ${body}$$;
      CREATE FUNCTION nested(s text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN direct(s); END';
      CREATE FUNCTION plain(s text) RETURNS text IMMUTABLE RETURN regexp_replace(s, '[^0-9]', '', 'g');
      CREATE TABLE t (s text, kept text GENERATED ALWAYS AS (direct(s)) STORED);
      CREATE UNIQUE INDEX corrected ON t (nested(s));
      CREATE INDEX same ON t (plain(s));
      INSERT INTO t VALUES ('${value}');
      INSERT INTO t SELECT generate_series(1, 200)`)
    node.executor.engine.raiseLevel(RELEASE_19_LEVEL)

    const found = `SELECT kept, nested(s) FROM t WHERE nested(s) = '${after}'`
    assert.equal(await run(found), `${before},${after}`)
    assert.match(await run(`INSERT INTO t VALUES ('${value}')`), /23505/)
    const upsert = `INSERT INTO t VALUES ('${value}') ON CONFLICT (nested(s)) DO UPDATE SET s = excluded.s`
    assert.equal(await run(`${upsert} RETURNING kept, direct(s)`), `${before},${after}`)
    assert.match(await run("EXPLAIN SELECT * FROM t WHERE plain(s) = '7'"), /index same/)
    const named = async (): Promise<string[] | null> =>
      (await run('CHECK DATABASE')).match(/(?<=has created the )[^,]+/g)
    assert.deepEqual(await named(), ['generated column kept', 'index corrected'])

    await run('ALTER TABLE t DROP kept; DROP INDEX corrected; CREATE UNIQUE INDEX corrected ON t (nested(s))')
    assert.equal(await named(), null)
    assert.match(await run(`EXPLAIN SELECT s FROM t WHERE nested(s) = '${after}'`), /index corrected/)
  })
