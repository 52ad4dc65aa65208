/**
 * The lists of the SQL grammar, as statements of any length. `«item»` is repeated with commas between, and
 * `«item¦ OR »` with another separator. `#` is the number of the item.
 */

import { limits } from '../../protocol/limits.ts'
import { SqlTokens } from '../../sql/parser/lexer.ts'
import { parse } from '../../sql/parser/parse.ts'

export const LIST_SCHEMA = `CREATE EXTENSION hstore;
  CREATE TABLE t (id int PRIMARY KEY, a int, b int, s text, j jsonb, r int[]); CREATE INDEX ta ON t (a, b);
  CREATE TABLE u (id int PRIMARY KEY, a int); CREATE TABLE parted (a int) PARTITION BY LIST (a);
  INSERT INTO t VALUES (1, 1, 1, 'a', '{}', '{1}'), (2, 2, 2, 'b', '[]', '{2}'); INSERT INTO u VALUES (1, 1);
  CREATE VIEW v AS SELECT a FROM t; CREATE FUNCTION f(VARIADIC int[]) RETURNS int LANGUAGE sql RETURN 1;
  CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'; CREATE ROLE ann;
  CREATE TABLE wide (${withItems('«c# int»', 900)}); CREATE TYPE pair AS (a int);
  CREATE PUBLICATION pub; CREATE TEXT SEARCH CONFIGURATION words (COPY = english)`

/** Both dialects have these. */
export const QUERY_LISTS = `
  SELECT «a + #» FROM t
  SELECT «#»
  SELECT «*» FROM t
  SELECT «*» FROM wide
  SELECT «sum(a + #)» FROM t
  SELECT id FROM t ORDER BY «a + #»
  SELECT id FROM t ORDER BY «a»
  SELECT «a + #» FROM t ORDER BY «b + #»
  SELECT count(*) FROM t GROUP BY «a + #»
  SELECT count(*) FROM t GROUP BY «a»
  SELECT «a + #» FROM t GROUP BY «a + #»
  SELECT DISTINCT «a + #» FROM t
  SELECT id FROM t WHERE «a <> #¦ AND »
  SELECT id FROM t WHERE «a > #¦ AND »
  SELECT id FROM t WHERE «a = #¦ OR »
  SELECT id FROM t WHERE «id = #¦ OR »
  SELECT id FROM t WHERE «a = # AND b = #¦ OR »
  SELECT id FROM t WHERE «a BETWEEN # AND #¦ OR »
  SELECT id FROM t WHERE «s LIKE 'a#%'¦ OR »
  SELECT a FROM t GROUP BY a HAVING «sum(b) = #¦ OR »
  SELECT t.id FROM t JOIN u ON «t.a = u.a + #¦ OR »
  SELECT t.id FROM t JOIN u ON «t.a = u.a + #¦ AND »
  SELECT id FROM t WHERE id IN («#»)
  SELECT id FROM t WHERE a IN («#»)
  SELECT id FROM t WHERE a IN («#») AND b IN («#»)
  SELECT id FROM t WHERE s NOT IN («'#'»)
  SELECT id FROM t WHERE a IN («b + #»)
  SELECT id FROM t WHERE a IN («#.5»)
  SELECT id FROM t WHERE a IN («-#.5»)
  SELECT id FROM t WHERE (a, b) IN («(#, #)»)
  SELECT id FROM t WHERE (b, s) NOT IN («(#, 'a')»)
  SELECT id FROM t WHERE («a») = («#»)
  SELECT id FROM t WHERE («a») < («#»)
  SELECT t.id FROM t JOIN u USING (id) WHERE t.a IN («#»)
  SELECT t.id FROM t JOIN u USING (id) WHERE (t.a, t.b) IN («(#, #)»)
  SELECT «a¦ + » FROM t
  SELECT «s¦ || » FROM t
  SELECT CASE «WHEN a = # THEN #¦ » END FROM t
  SELECT CASE a «WHEN # THEN #¦ » END FROM t
  SELECT coalesce(«a») FROM t
  SELECT greatest(«a + #») FROM t
  SELECT concat(«s») FROM t
  SELECT trim(«s») FROM t
  SELECT substring(«s») FROM t
  SELECT * FROM (VALUES «(#, 'a')») x
  SELECT * FROM (VALUES («#»)) x
  SELECT 1 FROM «u u#»
  SELECT 1 FROM t «JOIN u u# USING (id)¦ »
  SELECT 1 FROM t JOIN u USING («id»)
  SELECT 1 FROM t x («c#»)
  SELECT «(SELECT a FROM u)»
  «SELECT a FROM t¦ UNION »
  «SELECT #¦ UNION ALL »
  WITH «w# AS (SELECT 1)» SELECT 1
  INSERT INTO u VALUES «(# + 10, 1)»
  INSERT INTO t (id, a, s) VALUES «(100#, #, 'a')»
  INSERT INTO t (id, a, s) VALUES «(100#, DEFAULT, current_user)»
  INSERT INTO t (id, a, s) VALUES «(100#::int, '#'::int, lower('a'))»
  INSERT INTO u («id») VALUES («#»)
  INSERT INTO u VALUES (1, 1) ON CONFLICT («id») DO NOTHING
  INSERT INTO u VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET a = 1 WHERE «u.a = #¦ OR »
  UPDATE t SET «a = #»
  UPDATE t SET b = CASE «WHEN id = # THEN #¦ » END
  UPDATE t SET b = 1 WHERE «id = #¦ OR »
  UPDATE t SET b = 1 WHERE id = 1 RETURNING «a + #»
  DELETE FROM u WHERE id = 5 AND «a <> #¦ AND »
  DELETE FROM t WHERE (a, b) IN («(#, 0)»)
  DELETE FROM u WHERE a IN («-#»)
  CREATE TABLE n («c# int»)
  CREATE TABLE n («c# int NOT NULL DEFAULT #»)
  CREATE TABLE n (id int PRIMARY KEY, «CHECK (id > #)»)
  CREATE TABLE n (id int PRIMARY KEY, «UNIQUE (id)»)
  CREATE TABLE n (id int PRIMARY KEY, CHECK («id <> #¦ AND »))
  CREATE TABLE n (id int PRIMARY KEY, CHECK (id IN («#»)))
  CREATE TABLE n (id int PRIMARY KEY «NOT NULL¦ »)
  CREATE TABLE n (id int, PRIMARY KEY («id»))
  CREATE TABLE n (id int PRIMARY KEY) WITH («o# = 1»)
  CREATE TABLE n (id numeric(«1»))
  CREATE INDEX n ON t («a»)
  CREATE VIEW n («c#») AS SELECT «1»
  ALTER TABLE u «ADD c# int»
  ALTER TABLE u «ALTER a SET DEFAULT #»
  DROP TABLE IF EXISTS «n#»
  DROP VIEW IF EXISTS «n#»
  DROP INDEX IF EXISTS «n#»
  TRUNCATE «u»`

export const POSTGRES_LISTS = `
  SELECT DISTINCT ON («a + #») id FROM t
  SELECT count(*) FROM t GROUP BY ROLLUP («a + #»)
  SELECT count(*) FROM t GROUP BY GROUPING SETS («(a + #)»)
  SELECT count(*) FROM t GROUP BY GROUPING SETS ((«a + #»), ())
  SELECT «sum(a) OVER (ORDER BY b + #)» FROM t
  SELECT sum(a) OVER (PARTITION BY «a + #») FROM t
  SELECT sum(a) OVER (ORDER BY «a + #») FROM t
  SELECT 1 FROM t WINDOW «w# AS ()»
  SELECT array_agg(a ORDER BY «a + #») FROM t
  SELECT id FROM t FOR UPDATE OF «t»
  SELECT id FROM t «FOR UPDATE¦ »
  SELECT ARRAY[«#»]
  SELECT id FROM t WHERE a IN («'#'::int»)
  INSERT INTO t (id, s) VALUES «(100#, now())»
  SELECT ARRAY[«[a, #]»] FROM t
  SELECT id FROM t WHERE a = ANY (ARRAY[«#»])
  SELECT ROW(«a») FROM t
  SELECT r«[1]¦» FROM t
  SELECT a«::int¦» FROM t
  SELECT f(«#»)
  SELECT f(«p# => 1»)
  SELECT make_interval(«#»)
  SELECT * FROM json_table('[]', '$' COLUMNS («c# int»))
  SELECT jsonb_build_object(«'k#', a») FROM t
  SELECT json_object(«'k#' : a») FROM t
  SELECT json_array(«a») FROM t
  SELECT json_value(j, '$' PASSING «1 AS p#») FROM t
  SELECT overlay(«s») FROM t
  SELECT * FROM unnest(«ARRAY[#]»)
  SELECT * FROM ROWS FROM («generate_series(1, 2)»)
  SELECT * FROM jsonb_to_record('{}') x («c# int»)
  SELECT «generate_series(1, 2)»
  SELECT «nextval('none')»
  WITH «w# AS (DELETE FROM u WHERE id = 0)» SELECT 1
  UPDATE t SET («a») = («#»)
  UPDATE t SET «r[#] = 1»
  UPDATE t SET b = x.b FROM (VALUES «(#, #)») x (id, b) WHERE t.id = x.id
  UPDATE t SET b = 1 RETURNING WITH («OLD AS o#») id
  MERGE INTO u USING t ON u.id = t.id «WHEN MATCHED AND t.a = # THEN UPDATE SET a = #¦ »
  MERGE INTO u USING t ON u.id = t.id WHEN NOT MATCHED THEN INSERT («id») VALUES («#»)
  EXPLAIN («VERBOSE») SELECT 1
  EXPLAIN SELECT id FROM t WHERE «a = #¦ OR »
  PREPARE n («int») AS SELECT 1
  EXECUTE none («#»)
  CALL none(«#»)
  COPY t («a») TO STDOUT
  COPY t TO STDOUT («HEADER»)
  COPY t TO STDOUT CSV FORCE QUOTE «a»
  SET search_path = «n#»
  SET TRANSACTION «READ WRITE»
  SET CONSTRAINTS «t_pkey» DEFERRED
  BEGIN «READ WRITE»
  LOCK «t»
  ANALYZE «t»
  ANALYZE t («a»)
  CREATE TABLE n (a int, «FOREIGN KEY (a) REFERENCES u»)
  CREATE TABLE n (a int, FOREIGN KEY («a») REFERENCES u («id»))
  CREATE TABLE n (a int, EXCLUDE («a WITH =»))
  CREATE TABLE n («LIKE u»)
  CREATE TABLE n (a int) PARTITION BY RANGE («a»)
  CREATE TABLE n PARTITION OF parted FOR VALUES IN («#»)
  CREATE TABLE n PARTITION OF parted («CHECK (a > #)») DEFAULT
  CREATE TABLE n AS SELECT «# AS c#»
  CREATE INDEX n ON t («(a + #)»)
  CREATE INDEX n ON t (a) INCLUDE («b»)
  CREATE INDEX n ON t (a) WHERE «b <> #¦ AND »
  CREATE VIEW n AS SELECT id FROM t WHERE «a = #¦ OR »
  CREATE TYPE n AS ENUM («'#'»)
  CREATE TYPE n AS («c# int»)
  ALTER TYPE pair «ADD ATTRIBUTE c# int»
  CREATE DOMAIN n AS int «CHECK (VALUE > #)¦ »
  CREATE SEQUENCE n «CACHE 1¦ »
  CREATE SCHEMA n «CREATE TABLE n# (a int)¦ »
  CREATE FUNCTION n(«p# int») RETURNS int LANGUAGE sql RETURN 1
  CREATE FUNCTION n(«OUT p# int») LANGUAGE plpgsql AS 'BEGIN END'
  CREATE FUNCTION n() RETURNS TABLE («p# int») LANGUAGE plpgsql AS 'BEGIN END'
  CREATE FUNCTION n() RETURNS int LANGUAGE sql BEGIN ATOMIC «SELECT a FROM t;¦ » END
  CREATE AGGREGATE n(int) («SFUNC = f»)
  CREATE TRIGGER n AFTER UPDATE OF «a» ON t EXECUTE FUNCTION fire()
  CREATE TRIGGER n AFTER INSERT ON t EXECUTE FUNCTION fire(«#»)
  CREATE POLICY n ON t TO «ann» USING (true)
  CREATE POLICY n ON t USING («a = #¦ OR »)
  CREATE PUBLICATION n FOR TABLE «t»
  CREATE PUBLICATION n FOR TABLES IN SCHEMA «public»
  ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING FOR «word» WITH «simple»
  ALTER ROLE ann SET search_path = «n#»
  GRANT «SELECT» ON t TO ann
  GRANT SELECT («a») ON t TO ann
  GRANT SELECT ON «t» TO ann
  GRANT SELECT ON ALL TABLES IN SCHEMA «public» TO ann
  GRANT EXECUTE ON FUNCTION «fire()» TO ann
  GRANT SELECT ON t TO «ann»
  GRANT «pg_monitor» TO ann
  GRANT pg_monitor TO ann WITH «INHERIT TRUE»
  DROP ROLE IF EXISTS «n#»
  DROP SCHEMA IF EXISTS «n#»
  DROP TYPE IF EXISTS «n#»
  DROP SEQUENCE IF EXISTS «n#»
  DROP FUNCTION IF EXISTS «n#»
  DROP COLLATION IF EXISTS «n#»
  DROP EXTENSION IF EXISTS «n#»
  DROP PUBLICATION IF EXISTS «n#»
  DROP DATABASE IF EXISTS n («FORCE»)
  DO $$ DECLARE «v# int;¦ » BEGIN END $$
  DO $$ DECLARE v int; BEGIN «v := #;¦ » END $$
  DO $$ DECLARE v int; BEGIN SELECT «1» INTO «v»; END $$
  DO $$ BEGIN IF false THEN «ELSIF # = 0 THEN¦ » END IF; END $$
  DO $$ BEGIN CASE 1 WHEN «#» THEN END CASE; END $$
  DO $$ BEGIN RAISE DEBUG '«%¦ »', «#»; END $$
  DO $$ BEGIN EXECUTE 'SELECT 1' USING «#»; END $$
  DO $$ DECLARE v int; BEGIN GET DIAGNOSTICS «v = ROW_COUNT»; END $$
  DO $$ BEGIN EXCEPTION WHEN «others¦ OR » THEN END $$`

export function formsOf(lists: string): string[] {
  return lists.trim().split(/\n */)
}

export function withItems(form: string, count: number): string {
  return form.replace(/«(.*?)(?:¦(.*?))?»/g, (_all, item: string, separator = ', ') =>
    Array.from({ length: count }, (_none, at) => item.replaceAll('#', `${at + 1}`)).join(separator),
  )
}

/** The most items that the limit on tokens allows. The body of a DO block is counted as if it were the statement. */
export function mostItems(form: string): number {
  const tokens = (count: number): number => {
    const read = new SqlTokens()
    read.read(withItems(form, count).replaceAll('$$', ''), 'postgres')
    return read.count
  }
  return Math.floor((limits.sqlTokens - tokens(1) - 1) / (tokens(2) - tokens(1)))
}

/** The most items that the parser accepts, to within 2%. */
export function mostParsedItems(form: string): number {
  const isAccepted = (count: number): boolean => {
    try {
      return parse(withItems(form, count), 'postgres').length > 0
    } catch {
      return false
    }
  }
  let [low, high] = [1, mostItems(form)]
  if (isAccepted(high)) return high
  while (high > 1.02 * low + 1) {
    const middle = Math.ceil(Math.sqrt(low * high))
    if (isAccepted(middle)) low = middle
    else high = middle
  }
  return low
}
