-- Roles, owners and grants in the catalogs. Roles outlive a database, so the script drops its own.
CREATE ROLE rc_owner CREATEDB;
CREATE ROLE rc_readers;
CREATE ROLE rc_ann IN ROLE rc_readers;
CREATE ROLE "rc Bob" NOINHERIT BYPASSRLS;
GRANT rc_readers TO "rc Bob" WITH ADMIN OPTION;
GRANT CONNECT ON DATABASE kvorum TO rc_owner, rc_readers, "rc Bob";
CREATE SCHEMA shop AUTHORIZATION rc_owner;
GRANT USAGE ON SCHEMA shop, public TO rc_readers;
SET ROLE rc_owner;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT SELECT ON TABLES TO rc_readers;
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
CREATE TABLE shop.items (id serial PRIMARY KEY, name text);
CREATE TABLE shop.costs (id integer);
CREATE VIEW shop.names AS SELECT name FROM shop.items;
CREATE TYPE shop.mood AS ENUM ('ok');
CREATE FUNCTION shop.one() RETURNS integer RETURN 1;
REVOKE ALL ON shop.costs FROM rc_readers;
REVOKE ALL ON FUNCTION shop.one() FROM rc_owner;
REVOKE USAGE ON TYPE shop.mood FROM PUBLIC;
GRANT INSERT, UPDATE ON shop.items TO "rc Bob" WITH GRANT OPTION;
GRANT SELECT ON shop.names TO PUBLIC;
GRANT USAGE ON SEQUENCE shop.items_id_seq TO rc_ann;
SELECT proname, pg_get_userbyid(proowner), proacl::text FROM pg_proc WHERE proname = 'one';
--> proname name | pg_get_userbyid name | proacl text
--> one | rc_owner | {}
RESET ROLE;

SELECT rolname, rolsuper, rolinherit, rolcreatedb, rolcanlogin, rolbypassrls FROM pg_roles WHERE rolname LIKE 'rc%';
--> rolname name | rolsuper boolean | rolinherit boolean | rolcreatedb boolean | rolcanlogin boolean | rolbypassrls boolean
--> rc Bob | f | f | f | f | t
--> rc_ann | f | t | f | f | f
--> rc_owner | f | t | t | f | f
--> rc_readers | f | t | f | f | f
SELECT roleid::regrole, member::regrole, grantor::regrole, admin_option FROM pg_auth_members WHERE roleid = 'rc_readers'::regrole;
--> roleid regrole | member regrole | grantor regrole | admin_option boolean
--> rc_readers | "rc Bob" | root | t
--> rc_readers | rc_ann | root | f
SELECT groname, cardinality(grolist) FROM pg_group WHERE groname LIKE 'rc%';
--> groname name | cardinality integer
--> rc Bob | 0
--> rc_ann | 0
--> rc_owner | 0
--> rc_readers | 2
SELECT relname, relowner::regrole, relacl::text FROM pg_class WHERE relnamespace = 'shop'::regnamespace;
--> relname name | relowner regrole | relacl text
--> costs | rc_owner | {rc_owner=arwdDxt/rc_owner}
--> items | rc_owner | {rc_owner=arwdDxt/rc_owner,rc_readers=r/rc_owner,"\"rc Bob\"=a*w*/rc_owner"}
--> items_id_seq | rc_owner | {rc_owner=rwU/rc_owner,rc_ann=U/rc_owner}
--> items_pkey | rc_owner | NULL
--> names | rc_owner | {rc_owner=arwdDxt/rc_owner,rc_readers=r/rc_owner,=r/rc_owner}
SELECT nspname, nspowner::regrole, nspacl::text FROM pg_namespace WHERE nspname IN ('shop', 'public');
--> nspname name | nspowner regrole | nspacl text
--> public | pg_database_owner | {pg_database_owner=UC/pg_database_owner,=U/pg_database_owner,rc_readers=U/pg_database_owner}
--> shop | rc_owner | {rc_owner=UC/rc_owner,rc_readers=U/rc_owner}
SELECT typname, typowner::regrole, typacl::text FROM pg_type WHERE typname IN ('mood', '_mood', 'items');
--> typname name | typowner regrole | typacl text
--> _mood | rc_owner | NULL
--> items | rc_owner | NULL
--> mood | rc_owner | {rc_owner=U/rc_owner}
SELECT tableowner FROM pg_tables WHERE schemaname = 'shop' UNION ALL SELECT viewowner FROM pg_views WHERE schemaname = 'shop'
  UNION ALL SELECT sequenceowner FROM pg_sequences;
--> tableowner name
--> rc_owner
--> rc_owner
--> rc_owner
--> rc_owner
SELECT defaclrole::regrole, defaclnamespace::regnamespace, defaclobjtype, defaclacl::text FROM pg_default_acl;
--> defaclrole regrole | defaclnamespace regnamespace | defaclobjtype "char" | defaclacl text
--> rc_owner | - | f | {rc_owner=X/rc_owner}
--> rc_owner | shop | r | {rc_readers=r/rc_owner}
SELECT acldefault('r', '"rc Bob"'::regrole)::text, to_regrole('rc_missing'), pg_get_userbyid(to_regrole('"rc Bob"'));
--> acldefault text | to_regrole regrole | pg_get_userbyid name
--> {"\"rc Bob\"=arwdDxt/\"rc Bob\""} | NULL | rc Bob
SELECT grantor::regrole, grantee::regrole, privilege_type, is_grantable FROM pg_class, aclexplode(relacl)
  WHERE relname IN ('items', 'names') AND grantee <> relowner;
--> grantor regrole | grantee regrole | privilege_type text | is_grantable boolean
--> rc_owner | "rc Bob" | INSERT | t
--> rc_owner | "rc Bob" | UPDATE | t
--> rc_owner | - | SELECT | f
--> rc_owner | rc_readers | SELECT | f
--> rc_owner | rc_readers | SELECT | f
SELECT 'rc_missing'::regrole;
--> error 42704

-- Privilege inquiry for other roles.
SELECT rolname, has_table_privilege(oid, 'shop.items', 'SELECT') AS reads, has_table_privilege(rolname, 'shop.items', 'UPDATE WITH GRANT OPTION') AS passes,
  has_column_privilege(rolname, 'shop.items', 'name', 'INSERT') AS inserts, has_sequence_privilege(oid, 'shop.items_id_seq', 'USAGE') AS draws,
  has_schema_privilege(oid, 'shop', 'USAGE') AS uses, has_function_privilege(oid, 'shop.one()', 'EXECUTE') AS calls,
  has_type_privilege(oid, 'shop.mood', 'USAGE') AS casts, has_database_privilege(oid, 'kvorum', 'CREATE') AS creates
  FROM pg_roles WHERE rolname LIKE 'rc%';
--> rolname name | reads boolean | passes boolean | inserts boolean | draws boolean | uses boolean | calls boolean | casts boolean | creates boolean
--> rc Bob | f | t | t | f | f | f | f | f
--> rc_ann | t | f | f | t | t | f | f | f
--> rc_owner | t | t | t | t | t | f | t | f
--> rc_readers | t | f | f | f | t | f | f | f
SELECT rolname, pg_has_role(oid, 'rc_readers', 'MEMBER') AS member, pg_has_role(rolname, 'rc_readers', 'USAGE') AS inherits,
  pg_has_role(oid, 'rc_readers', 'MEMBER WITH ADMIN OPTION') AS administers FROM pg_roles WHERE rolname LIKE 'rc%';
--> rolname name | member boolean | inherits boolean | administers boolean
--> rc Bob | t | f | t
--> rc_ann | t | t | f
--> rc_owner | f | f | f
--> rc_readers | t | t | f
SELECT has_table_privilege('public', 'shop.names', 'SELECT') AS names, has_table_privilege('public', 'shop.items', 'SELECT') AS items;
--> names boolean | items boolean
--> t | f
SELECT has_table_privilege('rc_missing', 'shop.items', 'SELECT');
--> error 42704

-- What a role with grants is told.
SET ROLE rc_ann;
SELECT has_table_privilege('shop.items', 'SELECT') AS items, has_table_privilege('shop.costs', 'SELECT') AS costs,
  has_function_privilege('shop.one()', 'EXECUTE') AS calls, has_table_privilege('pg_class', 'SELECT') AS catalog,
  pg_has_role('rc_readers', 'USAGE') AS reader, pg_has_role('rc_owner', 'MEMBER') AS owner;
--> items boolean | costs boolean | calls boolean | catalog boolean | reader boolean | owner boolean
--> t | f | f | t | t | f
SELECT table_name FROM information_schema.tables WHERE table_schema = 'shop';
--> table_name name
--> items
--> names
SELECT * FROM information_schema.table_privileges WHERE table_schema = 'shop';
--> grantor name | grantee name | table_catalog name | table_schema name | table_name name | privilege_type character varying | is_grantable character varying(3) | with_hierarchy character varying(3)
--> rc_owner | PUBLIC | kvorum | shop | names | SELECT | NO | YES
--> rc_owner | rc_readers | kvorum | shop | items | SELECT | NO | YES
--> rc_owner | rc_readers | kvorum | shop | names | SELECT | NO | YES
SELECT table_name, grantee FROM information_schema.role_table_grants WHERE table_schema = 'shop';
--> table_name name | grantee name
--> items | rc_readers
--> names | rc_readers
SELECT * FROM information_schema.applicable_roles;
--> grantee name | role_name name | is_grantable character varying(3)
--> rc_ann | rc_readers | NO
SELECT * FROM information_schema.enabled_roles;
--> role_name name
--> rc_ann
--> rc_readers
RESET ROLE;

DROP OWNED BY rc_owner CASCADE;
DROP OWNED BY rc_readers, rc_ann, "rc Bob";
DROP ROLE rc_owner, rc_readers, rc_ann, "rc Bob";
