/**
 * The ways of storing or passing a value, for every-type.ts. $T stands for the type, and $V for a literal of it. The
 * table `src` has that value in row 1 and NULL in row 2, and `dst` is an empty table with the same columns. A statement
 * ends with its line, and the last one that returns rows gives the answer.
 */

const STORED = 'SELECT v FROM dst ORDER BY id'
const EMPTY_ROWS = 'INSERT INTO dst VALUES (1), (2)'

function written(...statements: readonly string[]): string {
  return [...statements, STORED].join(';\n')
}

/** `definition` is the rest of a function of `x` and its row's number `n`. */
function called(name: string, definition: string, result = `${name}(v, id)`): string {
  return `CREATE FUNCTION ${name}(x $T, n int) ${definition};
    SELECT ${result} FROM src ORDER BY id`
}

function inPlpgsql(name: string, variables: string, body: string, type = '$T'): string {
  return called(name, `RETURNS ${type} LANGUAGE plpgsql AS $$ DECLARE ${variables}; BEGIN ${body}; END $$`)
}

function selected(item: string): string {
  return `SELECT ${item} FROM src ORDER BY id`
}

export const VALUE_PATHS: Readonly<Record<string, string>> = {
  literal: 'SELECT $V::$T, NULL::$T',
  column: selected('v'),
  'key lookup': 'SELECT v FROM src WHERE id = 1',
  'scalar subquery': selected('(SELECT s.v FROM src s WHERE s.id = src.id)'),
  VALUES: 'SELECT * FROM (VALUES ($V::$T), (NULL::$T)) t',
  WITH: 'WITH t AS MATERIALIZED (SELECT * FROM src) SELECT v FROM t ORDER BY id',
  'WITH RECURSIVE':
    'WITH RECURSIVE t AS (SELECT * FROM src UNION ALL SELECT id + 2, v FROM t WHERE id < 3) SELECT v FROM t ORDER BY id',
  UNION: 'SELECT v FROM src UNION SELECT v FROM src ORDER BY 1',
  'GROUP BY': 'SELECT v FROM src GROUP BY v ORDER BY v DESC',
  join: 'SELECT v FROM src a FULL JOIN src b USING (v) ORDER BY 1',
  window: selected('lag(v) OVER (ORDER BY id DESC), first_value(v) OVER (ORDER BY id)'),
  array: selected('ARRAY[v]'),
  array_agg: 'SELECT array_agg(v ORDER BY id) FROM src',
  'array subquery': 'SELECT ARRAY(SELECT v FROM src ORDER BY id)',
  unnest: selected('unnest(ARRAY[v])'),
  row: selected('ROW(v), (src).v, src'),
  'cast to text': selected('v::text, v::varchar, src::text'),
  'cast from text': selected('v::text::$T'),
  'row from text': selected('(src::text::src).v'),
  concat: selected("concat(v), concat_ws(',', v, v), format('%s %L', v, v)"),
  quote_nullable: selected('quote_literal(v), quote_nullable(v)'),
  array_to_string: selected("array_to_string(ARRAY[v], ',', '?')"),
  to_json: selected("to_json(v), to_jsonb(src), json_build_object('k', v), jsonb_build_array(v)"),
  json_agg: 'SELECT jsonb_agg(v ORDER BY id), jsonb_object_agg(id, v) FROM src',
  json_populate_record: selected('(json_populate_record(NULL::dst, to_json(src))).v'),
  jsonb_populate_recordset:
    'SELECT v FROM jsonb_populate_recordset(NULL::dst, (SELECT jsonb_agg(src) FROM src)) ORDER BY id',
  jsonb_to_record: 'SELECT r.v FROM src, jsonb_to_record(to_jsonb(src)) r(v $T) ORDER BY id',

  'INSERT VALUES': written('INSERT INTO dst VALUES (1, $V::$T), (2, NULL::$T)'),
  'INSERT SELECT': written('INSERT INTO dst SELECT * FROM src'),
  'INSERT SELECT of constants': written('INSERT INTO dst SELECT 1, $V::$T', 'INSERT INTO dst SELECT 2, NULL'),
  'INSERT SELECT of a literal': written('INSERT INTO dst SELECT 1, $V'),
  'INSERT SELECT as text': `CREATE TABLE texts (id int, v text);
    INSERT INTO texts SELECT * FROM src;
    SELECT v FROM texts ORDER BY id`,
  'INSERT in a transaction': written('BEGIN', 'INSERT INTO dst SELECT * FROM src', 'COMMIT'),
  'ON CONFLICT': written(
    EMPTY_ROWS,
    'INSERT INTO dst SELECT * FROM src ON CONFLICT (id) DO UPDATE SET v = excluded.v',
  ),
  'UPDATE by key': written(EMPTY_ROWS, 'UPDATE dst SET v = $V WHERE id = 1'),
  'UPDATE FROM': written(EMPTY_ROWS, 'UPDATE dst SET v = src.v FROM src WHERE src.id = dst.id'),
  'UPDATE with a subquery': written(
    EMPTY_ROWS,
    'UPDATE dst SET (id, v) = (SELECT * FROM src WHERE id = dst.id)',
  ),
  MERGE: written('MERGE INTO dst USING src ON false WHEN NOT MATCHED THEN INSERT VALUES (src.id, src.v)'),
  RETURNING: 'INSERT INTO dst VALUES (1, $V), (2, NULL) RETURNING v',
  'RETURNING of an update': 'UPDATE src SET v = v WHERE id = 1 RETURNING v, v::text',
  'RETURNING in WITH': written(
    'WITH t AS (UPDATE src SET v = v RETURNING *) INSERT INTO dst SELECT * FROM t',
  ),
  'FOR UPDATE': 'SELECT v FROM src ORDER BY id FOR UPDATE',
  DEFAULT: `CREATE TABLE defaults (id int, v $T DEFAULT $V, n $T DEFAULT NULL);
    INSERT INTO defaults VALUES (1);
    ALTER TABLE defaults ADD w $T DEFAULT $V;
    SELECT v, n, w FROM defaults`,
  'generated column': `CREATE TABLE generated (id int, v $T, g $T GENERATED ALWAYS AS (v) STORED);
    INSERT INTO generated SELECT * FROM src;
    SELECT g FROM generated ORDER BY id`,
  index: `CREATE TABLE indexed (id int, v $T UNIQUE);
    INSERT INTO indexed SELECT * FROM src;
    SELECT v FROM indexed WHERE v = $V::$T OR v IS NULL ORDER BY v`,
  'CREATE TABLE AS': `CREATE TABLE copied AS SELECT * FROM src;
    SELECT v FROM copied ORDER BY id`,
  'ALTER TYPE': `CREATE TABLE retyped AS SELECT id, v::text FROM src;
    ALTER TABLE retyped ALTER v TYPE $T USING v::$T;
    SELECT v FROM retyped ORDER BY id`,
  'ALTER TYPE to text': `CREATE TABLE untyped AS SELECT * FROM src;
    ALTER TABLE untyped ALTER v TYPE text;
    SELECT v FROM untyped ORDER BY id`,
  view: `CREATE VIEW shown AS SELECT *, $V::$T AS c FROM src;
    SELECT v, c FROM shown ORDER BY id`,
  'materialized view': `CREATE MATERIALIZED VIEW kept AS SELECT * FROM src;
    SELECT v FROM kept ORDER BY id`,
  REFRESH: `CREATE MATERIALIZED VIEW refreshed AS SELECT * FROM src WITH NO DATA;
    REFRESH MATERIALIZED VIEW refreshed;
    SELECT v FROM refreshed ORDER BY id`,
  cursor: `DECLARE held CURSOR WITH HOLD FOR SELECT v FROM src ORDER BY id;
    FETCH ALL held`,
  EXECUTE: `PREPARE passed ($T, $T) AS SELECT $1, $2;
    EXECUTE passed ($V, NULL)`,
  'EXECUTE of a write': written(
    'PREPARE stored AS INSERT INTO dst VALUES (1, $1), (2, $2)',
    'EXECUTE stored ($V, NULL)',
  ),

  'SQL function': called('inlined', 'RETURNS $T LANGUAGE sql RETURN x'),
  'SQL function with a query': called(
    'queried',
    "RETURNS $T LANGUAGE sql AS 'SELECT v FROM src WHERE id = n'",
  ),
  'SQL function that returns text': called(
    'printed',
    "RETURNS text LANGUAGE sql AS 'SELECT v FROM src WHERE id = n'",
  ),
  'SQL function with rows': called(
    'listed',
    "RETURNS SETOF src LANGUAGE sql AS 'SELECT * FROM src WHERE id = n'",
  ),
  'SQL function that writes': called(
    'writes',
    "RETURNS $T LANGUAGE sql AS 'INSERT INTO dst VALUES (n, x) RETURNING v'",
  ),
  variable: inPlpgsql('assigned', 'y $T := x', 'RETURN y'),
  'variable of type text': inPlpgsql('converted', 'y text := x', 'RETURN y'),
  'SELECT INTO': inPlpgsql('fetched', 'y $T', 'SELECT v INTO y FROM src WHERE id = n; RETURN y'),
  'SELECT INTO text': inPlpgsql(
    'spelled',
    'y text',
    'SELECT v INTO y FROM src WHERE id = n; RETURN y',
    'text',
  ),
  'record field': inPlpgsql(
    'field',
    'r record',
    'SELECT * INTO r FROM src WHERE id = n; INSERT INTO dst VALUES (n, r.v); RETURN (SELECT v FROM dst WHERE id = n)',
  ),
  'FOR loop': inPlpgsql(
    'looped',
    'r src',
    'FOR r IN SELECT * FROM src WHERE id = n LOOP RETURN r.v::text; END LOOP',
    'text',
  ),
  'RETURNING INTO': inPlpgsql(
    'returned',
    'y $T',
    'INSERT INTO dst VALUES (n, x) RETURNING v INTO y; RETURN ARRAY[y::text]',
    'text[]',
  ),
  'EXECUTE USING': inPlpgsql(
    'executed',
    'y $T',
    "EXECUTE 'SELECT $1' INTO y USING x; RETURN y::text",
    'text',
  ),
  'RETURN QUERY': inPlpgsql('streamed', 'y int', 'RETURN QUERY SELECT v FROM src WHERE id = n', 'SETOF $T'),
  RAISE: inPlpgsql(
    'raised',
    'y int',
    "RAISE '%', x; EXCEPTION WHEN raise_exception THEN RETURN SQLERRM",
    'text',
  ),
  CALL: `CREATE PROCEDURE swap(INOUT x $T, INOUT y $T) LANGUAGE plpgsql AS $$ BEGIN SELECT y, x INTO x, y; END $$;
    CALL swap(NULL, $V)`,
  'nested CALL': inPlpgsql('nested', 'y $T', 'CALL swap(x, y); RETURN y::text', 'text'),
  trigger: written(
    'CREATE TABLE watched (LIKE src)',
    'CREATE FUNCTION watch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO dst SELECT NEW.*; RETURN NEW; END $$',
    'CREATE TRIGGER watch BEFORE INSERT ON watched FOR EACH ROW EXECUTE FUNCTION watch()',
    'INSERT INTO watched SELECT * FROM src',
  ),
}
