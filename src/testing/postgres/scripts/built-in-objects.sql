-- The built-in functions, aggregates, operators and casts in the catalogs.

-- Rails asks this before it compares a column with LOWER().
SELECT type, EXISTS (SELECT FROM pg_proc WHERE proname = 'lower' AND proargtypes = ARRAY[type::regtype]::oidvector)
  OR EXISTS (SELECT FROM pg_proc JOIN pg_cast ON ARRAY[casttarget]::oidvector = proargtypes
    WHERE proname = 'lower' AND castsource = type::regtype) AS takes_lower
FROM unnest(ARRAY['text', 'character varying(80)', 'character(2)', 'name', 'integer', 'uuid', 'bytea']) AS type;
--> type text | takes_lower boolean
--> bytea | f
--> character varying(80) | t
--> character(2) | t
--> integer | f
--> name | t
--> text | t
--> uuid | f
SELECT proname, provolatile, proisstrict, prokind, lanname FROM pg_proc JOIN pg_language l ON l.oid = prolang
WHERE proname IN ('initcap', 'now', 'clock_timestamp', 'row_number', 'string_agg', 'concat');
--> proname name | provolatile "char" | proisstrict boolean | prokind "char" | lanname name
--> clock_timestamp | v | t | f | internal
--> concat | s | f | f | internal
--> initcap | i | t | f | internal
--> now | s | t | f | internal
--> row_number | i | f | w | internal
--> string_agg | i | f | a | internal
--> string_agg | i | f | a | internal
SELECT 'lower(text)'::regprocedure AS one, 'pg_catalog.now'::regproc AS two, 'abs(int)'::regprocedure::regproc AS three,
  to_regprocedure('lower(int)') AS four, 'nextval(regclass)'::regprocedure::oid < 16384 AS is_built_in;
--> one regprocedure | two regproc | three regproc | four regprocedure | is_built_in boolean
--> lower(text) | now | pg_catalog.abs | NULL | t
SELECT 'abs'::regproc;
--> error 42725
SELECT oid::regprocedure, pg_get_function_arguments(oid), pg_get_function_result(oid), pg_function_is_visible(oid),
  has_function_privilege(oid, 'EXECUTE')
FROM pg_proc WHERE proname IN ('split_part', 'concat_ws', 'generate_subscripts', 'pg_get_keywords', 'count');
--> oid regprocedure | pg_get_function_arguments text | pg_get_function_result text | pg_function_is_visible boolean | has_function_privilege boolean
--> concat_ws(text,"any") | text, VARIADIC "any" | text | t | t
--> count("any") | "any" | bigint | t | t
--> count() | '' | bigint | t | t
--> generate_subscripts(anyarray,integer) | anyarray, integer | SETOF integer | t | t
--> generate_subscripts(anyarray,integer,boolean) | anyarray, integer, boolean | SETOF integer | t | t
--> pg_get_keywords() | OUT word text, OUT catcode "char", OUT barelabel boolean, OUT catdesc text, OUT baredesc text | SETOF record | t | t
--> split_part(text,text,integer) | text, text, integer | text | t | t
SELECT proname, proargnames[pronargs + 1:], prorettype::regtype FROM pg_proc WHERE oid = 'jsonb_each'::regproc;
--> proname name | proargnames text[] | prorettype regtype
--> jsonb_each | {key,value} | record
SELECT aggfnoid::regprocedure, aggkind FROM pg_aggregate WHERE aggfnoid::text ~ '(sum|mode)$' AND aggfnoid::regprocedure::text !~ 'money';
--> aggfnoid regprocedure | aggkind "char"
--> mode(anyelement) | o
--> sum(bigint) | n
--> sum(double precision) | n
--> sum(integer) | n
--> sum(interval) | n
--> sum(numeric) | n
--> sum(real) | n
--> sum(smallint) | n
SELECT oprname, oprresult::regtype, pg_operator_is_visible(oid) FROM pg_operator
WHERE oprleft = 'date'::regtype AND oprright = 'int'::regtype;
--> oprname name | oprresult regtype | pg_operator_is_visible boolean
--> + | date | t
--> - | date | t
SELECT castfunc::regprocedure, castcontext, castmethod FROM pg_cast WHERE (castsource, casttarget) IN ((20, 23), (1043, 25));
--> castfunc regprocedure | castcontext "char" | castmethod "char"
--> - | i | b
--> int4(bigint) | a | f
SELECT routine_schema, routine_type, r.data_type, p.ordinal_position, p.data_type, p.udt_name
FROM information_schema.routines r JOIN information_schema.parameters p USING (specific_name)
WHERE routine_name IN ('repeat', 'bool_and', 'concat');
--> routine_schema name | routine_type character varying | data_type character varying | ordinal_position integer | data_type character varying | udt_name name
--> pg_catalog | FUNCTION | text | 1 | "any" | any
--> pg_catalog | FUNCTION | text | 1 | text | text
--> pg_catalog | FUNCTION | text | 2 | integer | int4
--> pg_catalog | NULL | boolean | 1 | boolean | bool
SELECT opfname, pg_opfamily_is_visible(f.oid) FROM pg_opclass c JOIN pg_opfamily f ON f.oid = opcfamily AND opfmethod = opcmethod
WHERE opcname = 'jsonb_ops';
--> opfname name | pg_opfamily_is_visible boolean
--> jsonb_ops | t
--> jsonb_ops | t
--> jsonb_ops | t

-- A function of the application can have the name of a built-in one.
CREATE FUNCTION lower(int) RETURNS int RETURN $1 - 1;
CREATE FUNCTION today() RETURNS int RETURN 1;
SELECT 'lower(int)'::regprocedure::regproc AS one, 'public.lower'::regproc::regprocedure AS two, 'today'::regproc::oid >= 16384 AS is_own;
--> one regproc | two regprocedure | is_own boolean
--> public.lower | lower(integer) | t

-- An extension has its functions and operators in its schema, and only while it is installed.
SELECT count(*) FROM pg_proc WHERE proname = 'similarity';
--> count bigint
--> 0
CREATE SCHEMA tools;
CREATE EXTENSION pg_trgm SCHEMA tools;
SELECT p.oid::regprocedure, pg_function_is_visible(p.oid), deptype FROM pg_proc p
JOIN pg_depend d ON d.objid = p.oid AND d.classid = 'pg_proc'::regclass AND d.refclassid = 'pg_extension'::regclass
WHERE proname = 'similarity';
--> oid regprocedure | pg_function_is_visible boolean | deptype "char"
--> tools.similarity(text,text) | f | e
SELECT oprnamespace::regnamespace, pg_operator_is_visible(oid) FROM pg_operator WHERE oprname = '<%';
--> oprnamespace regnamespace | pg_operator_is_visible boolean
--> tools | f
SELECT to_regproc('similarity') AS unqualified, to_regproc('tools.similarity') AS qualified;
--> unqualified regproc | qualified regproc
--> NULL | tools.similarity

-- Every catalog has a row type.
SELECT count(*) FROM pg_class c WHERE relkind IN ('r', 'v') AND NOT EXISTS (SELECT FROM pg_type t WHERE t.oid = c.reltype AND t.typrelid = c.oid);
--> count bigint
--> 0
SELECT count(*) - count(DISTINCT oid) AS repeated FROM pg_type;
--> repeated bigint
--> 0
SELECT reltype::regtype, typtype, format_type(typarray, NULL), pg_type_is_visible(reltype) FROM pg_class JOIN pg_type t ON t.oid = reltype
WHERE relname IN ('pg_class', 'pg_tables', 'schemata');
--> reltype regtype | typtype "char" | format_type text | pg_type_is_visible boolean
--> information_schema.schemata | c | information_schema.schemata[] | f
--> pg_class | c | pg_class[] | t
--> pg_tables | c | pg_tables[] | t
SELECT typname FROM pg_type WHERE oid IN ('pg_class'::regtype, 'pg_roles[]'::regtype, 'information_schema.tables'::regtype);
--> typname name
--> _pg_roles
--> pg_class
--> tables

-- What a role owns or may use.
BEGIN;
CREATE ROLE listed_owner;
CREATE ROLE listed_reader;
CREATE TABLE note (id int);
ALTER TABLE note OWNER TO listed_owner;
ALTER FUNCTION public.today OWNER TO listed_owner;
GRANT SELECT ON note TO listed_reader;
GRANT USAGE ON SCHEMA tools TO listed_reader;
CREATE POLICY own ON note TO listed_reader USING (true);
ALTER DEFAULT PRIVILEGES FOR ROLE listed_owner GRANT SELECT ON TABLES TO listed_reader;
SELECT refobjid::regrole, classid::regclass, deptype, objid = 'note'::regclass AS is_note FROM pg_shdepend
WHERE dbid = (SELECT oid FROM pg_database WHERE datname = current_database()) AND refobjid::regrole::text LIKE 'listed%';
--> refobjid regrole | classid regclass | deptype "char" | is_note boolean
--> listed_owner | pg_class | o | t
--> listed_owner | pg_default_acl | o | f
--> listed_owner | pg_proc | o | f
--> listed_reader | pg_class | a | t
--> listed_reader | pg_default_acl | a | f
--> listed_reader | pg_namespace | a | f
--> listed_reader | pg_policy | r | f
ROLLBACK;
