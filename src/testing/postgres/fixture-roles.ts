/** A database with owners, grants and code by several roles, for the tests of every kind of dump. */

/** A dump of one database does not have these. */
export const FIXTURE_ROLES = [
  'CREATE ROLE app CREATEDB',
  'CREATE ROLE readers REPLICATION',
  `CREATE ROLE "o'dd */ one" NOINHERIT`,
  `GRANT readers TO "o'dd */ one" WITH ADMIN OPTION`,
  'GRANT pg_write_all_data TO app',
  'CREATE DATABASE store OWNER app',
  `GRANT CONNECT ON DATABASE store TO readers, "o'dd */ one"`,
  `ALTER ROLE app SET search_path = "it's", public`,
  "ALTER ROLE readers IN DATABASE store SET timezone = 'Asia/Tokyo'",
  "ALTER ROLE readers IN DATABASE postgres SET lock_timeout = '2s'",
  "ALTER DATABASE store SET app.mode = 'it''s'",
]

/** It runs in the database `store`. */
export const FIXTURE_GRANTS = `
  ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO readers;
  CREATE TABLE ledger (id integer PRIMARY KEY);
  REVOKE ALL ON ledger FROM readers;
  GRANT TRIGGER ON ledger TO "o'dd */ one";
  SET ROLE app;
  CREATE SCHEMA sales;
  GRANT USAGE ON SCHEMA sales TO readers, "o'dd */ one";
  ALTER DEFAULT PRIVILEGES IN SCHEMA sales GRANT SELECT ON TABLES TO readers;
  CREATE TYPE sales.mood AS ENUM ('ok');
  REVOKE USAGE ON TYPE sales.mood FROM PUBLIC;
  CREATE FUNCTION sales.twice(n integer) RETURNS integer IMMUTABLE RETURN 2 * n;
  CREATE FUNCTION sales.hidden() RETURNS integer SECURITY DEFINER RETURN 1;
  CREATE FUNCTION sales.open() RETURNS integer SECURITY DEFINER RETURN 2;
  GRANT EXECUTE ON FUNCTION sales.open() TO PUBLIC;
  CREATE FUNCTION sales.pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
  CREATE DOMAIN sales.amount AS integer DEFAULT sales.twice(1) CHECK (sales.twice(VALUE) > 0);
  CREATE TABLE sales.items (id serial PRIMARY KEY, n integer DEFAULT sales.twice(2) CHECK (sales.twice(n) < 9),
    mood sales.mood, amount sales.amount, double integer GENERATED ALWAYS AS (sales.twice(n)) STORED);
  CREATE INDEX ON sales.items (sales.twice(n), (sales.twice(id) + 1)) WHERE sales.twice(n) > 1;
  CREATE VIEW sales.doubled AS SELECT sales.twice(n), '/* written by root */' AS decoy FROM sales.items;
  INSERT INTO sales.items (n) VALUES (1);
  GRANT INSERT ON sales.items TO "o'dd */ one" WITH GRANT OPTION;
  GRANT SELECT (id, n), UPDATE (mood) ON sales.items TO "o'dd */ one";
  GRANT SELECT (decoy) ON sales.doubled TO "o'dd */ one" WITH GRANT OPTION;
  GRANT USAGE ON SEQUENCE sales.items_id_seq TO readers;
  REVOKE TRUNCATE ON sales.items FROM app;
  CREATE PUBLICATION sold FOR TABLE sales.items WITH (publish = 'update');
  SET ROLE "o'dd */ one";
  CREATE TRIGGER pass BEFORE INSERT ON ledger FOR EACH ROW EXECUTE FUNCTION sales.pass();
  RESET ROLE`

/** One text for each owner, grant, default privilege, membership and stored setting. It also runs in PostgreSQL. */
export const FIXTURE_PRIVILEGES = `WITH objects (name, owner, acl) AS (
    SELECT relname::text, relowner, coalesce(relacl, acldefault('r', relowner)) FROM pg_class
      WHERE oid >= 16384 AND relkind IN ('r', 'v', 'S')
    UNION ALL SELECT attname::text, 0, attacl FROM pg_attribute WHERE attrelid >= 16384 AND attacl IS NOT NULL
    UNION ALL SELECT nspname::text, nspowner, nspacl FROM pg_namespace WHERE nspname = 'sales'
    UNION ALL SELECT typname::text, typowner, typacl FROM pg_type WHERE typname = 'mood'
    UNION ALL SELECT 'default ' || defaclobjtype::text, defaclrole, defaclacl FROM pg_default_acl)
  SELECT concat_ws(' ', name, owner::regrole, grantee::regrole, privilege_type, is_grantable)
    FROM objects, aclexplode(acl)
  UNION ALL SELECT concat_ws(' ', proname, proowner::regrole, has_function_privilege('readers', oid, 'EXECUTE'))
    FROM pg_proc WHERE oid >= 16384
  UNION ALL SELECT concat_ws(' ', roleid::regrole, member::regrole, admin_option) FROM pg_auth_members
    WHERE member >= 16384
  UNION ALL SELECT concat_ws(' ', setrole::regrole, setdatabase = 0, setconfig) FROM pg_db_role_setting
  UNION ALL SELECT concat_ws(' ', pubname, pubowner::regrole, pubinsert, pubupdate, tablename)
    FROM pg_publication JOIN pg_publication_tables USING (pubname)
  UNION ALL SELECT concat_ws(' ', rolname, rolinherit, rolcreatedb, rolreplication) FROM pg_roles
    WHERE oid >= 16384 AND NOT rolsuper`
