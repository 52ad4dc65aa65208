-- Uses of collations that the generated matrix lacks: case mapping, routines, partition bounds and catalogs.
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TABLE word (id int, w text);
INSERT INTO word VALUES (1, 'Straße ßo'), (2, 'ΟΔΟΣ ΟΔΟΣ. Σ ΑΣΑ'), (3, 'İzmir ılık Iğdır istanbul'), (4, 'o''neil mc-coy x_y 1st a.b'), (5, 'άλφα ΐ'), (6, 'Ì į̇̃ Élan'), (7, NULL), (8, '');
--> INSERT 0 8

-- Case mapping.
SELECT id, upper(w COLLATE "de-x-icu"), lower(w COLLATE "de-x-icu"), initcap(w COLLATE "de-x-icu") FROM word;
--> id integer | upper text | lower text | initcap text
--> 1 | STRASSE SSO | straße ßo | Straße Sso
--> 2 | ΟΔΟΣ ΟΔΟΣ. Σ ΑΣΑ | οδος οδος. σ ασα | Οδος Οδος. Σ Ασα
--> 3 | İZMIR ILIK IĞDIR ISTANBUL | i̇zmir ılık iğdır istanbul | İzmir Ilık Iğdır Istanbul
--> 4 | O'NEIL MC-COY X_Y 1ST A.B | o'neil mc-coy x_y 1st a.b | O'neil Mc-Coy X_y 1st A.b
--> 5 | ΆΛΦΑ Ϊ́ | άλφα ΐ | Άλφα Ϊ́
--> 6 | Ì Į̇̃ ÉLAN | ì į̇̃ élan | Ì Į̇̃ Élan
--> 7 | NULL | NULL | NULL
--> 8 | '' | '' | ''
SELECT id, upper(w COLLATE "tr-x-icu"), lower(w COLLATE "tr-x-icu"), initcap(w COLLATE "tr-x-icu") FROM word;
--> id integer | upper text | lower text | initcap text
--> 1 | STRASSE SSO | straße ßo | Straße Sso
--> 2 | ΟΔΟΣ ΟΔΟΣ. Σ ΑΣΑ | οδος οδος. σ ασα | Οδος Οδος. Σ Ασα
--> 3 | İZMİR ILIK IĞDIR İSTANBUL | izmir ılık ığdır istanbul | İzmir Ilık Iğdır İstanbul
--> 4 | O'NEİL MC-COY X_Y 1ST A.B | o'neil mc-coy x_y 1st a.b | O'neil Mc-Coy X_y 1st A.b
--> 5 | ΆΛΦΑ Ϊ́ | άλφα ΐ | Άλφα Ϊ́
--> 6 | Ì Į̇̃ ÉLAN | ì į̇̃ élan | Ì Į̇̃ Élan
--> 7 | NULL | NULL | NULL
--> 8 | '' | '' | ''
SELECT id, upper(w COLLATE "el-x-icu"), lower(w COLLATE "el-x-icu") FROM word;
--> id integer | upper text | lower text
--> 1 | STRASSE SSO | straße ßo
--> 2 | ΟΔΟΣ ΟΔΟΣ. Σ ΑΣΑ | οδος οδος. σ ασα
--> 3 | İZMIR ILIK IĞDIR ISTANBUL | i̇zmir ılık iğdır istanbul
--> 4 | O'NEIL MC-COY X_Y 1ST A.B | o'neil mc-coy x_y 1st a.b
--> 5 | ΑΛΦΑ Ϊ | άλφα ΐ
--> 6 | Ì Į̇̃ ÉLAN | ì į̇̃ élan
--> 7 | NULL | NULL
--> 8 | '' | ''
SELECT id, upper(w COLLATE "lt-x-icu"), lower(w COLLATE "lt-x-icu") FROM word;
--> id integer | upper text | lower text
--> 1 | STRASSE SSO | straße ßo
--> 2 | ΟΔΟΣ ΟΔΟΣ. Σ ΑΣΑ | οδος οδος. σ ασα
--> 3 | İZMIR ILIK IĞDIR ISTANBUL | i̇zmir ılık iğdır istanbul
--> 4 | O'NEIL MC-COY X_Y 1ST A.B | o'neil mc-coy x_y 1st a.b
--> 5 | ΆΛΦΑ Ϊ́ | άλφα ΐ
--> 6 | Ì Į̃ ÉLAN | i̇̀ į̇̃ élan
--> 7 | NULL | NULL
--> 8 | '' | ''
SELECT id, upper(w COLLATE "C"), lower(w COLLATE "POSIX"), w COLLATE "C" ILIKE '%élan', w COLLATE "C" ~* 'élan' FROM word;
--> id integer | upper text | lower text | ?column? boolean | ?column? boolean
--> 1 | STRAßE ßO | straße ßo | f | f
--> 2 | ΟΔΟΣ ΟΔΟΣ. Σ ΑΣΑ | ΟΔΟΣ ΟΔΟΣ. Σ ΑΣΑ | f | f
--> 3 | İZMIR ıLıK IğDıR ISTANBUL | İzmir ılık iğdır istanbul | f | f
--> 4 | O'NEIL MC-COY X_Y 1ST A.B | o'neil mc-coy x_y 1st a.b | f | f
--> 5 | άλφα ΐ | άλφα ΐ | f | f
--> 6 | Ì į̇̃ ÉLAN | Ì į̇̃ Élan | f | f
--> 7 | NULL | NULL | NULL | NULL
--> 8 | '' | '' | f | f
SELECT 'I' COLLATE "tr-x-icu" ILIKE 'ı', 'I' COLLATE "tr-x-icu" ILIKE ANY (ARRAY['i']), 'İ' COLLATE "tr-x-icu" ILIKE 'i';
--> ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | t
-- All letters whose capitals differ from those of glibc.
SELECT md5(string_agg(upper(chr(n) COLLATE "und-x-icu"), '' ORDER BY n)) FROM generate_series(1, 65535) n
  WHERE n = 223 OR n = 329 OR n = 496 OR n BETWEEN 880 AND 1023 OR n = 1415 OR n BETWEEN 7680 AND 8191 OR n BETWEEN 64256 AND 64279;
--> md5 text
--> 2894e71dffe30e11c39f7ba9b9419aef
CREATE TABLE street (name text COLLATE "de-x-icu", loud text GENERATED ALWAYS AS (upper(name)) STORED);
CREATE UNIQUE INDEX street_upper ON street (upper(name));
INSERT INTO street VALUES ('Straße');
--> INSERT 0 1
INSERT INTO street VALUES ('strasse');
--> error 23505
SELECT loud, pg_get_indexdef('street_upper'::regclass) FROM street WHERE upper(name) = 'STRASSE';
--> loud text | pg_get_indexdef text
--> STRASSE | CREATE UNIQUE INDEX street_upper ON public.street USING btree (upper(name))

-- One routine is called under several collations, also within one statement.
CREATE FUNCTION before(a text, b text, OUT by_parameter bool, OUT by_variable bool, OUT by_declared bool, OUT by_literal bool)
  LANGUAGE plpgsql IMMUTABLE AS $$ DECLARE x text := a; y text COLLATE "C" := a; z text := 'a'; BEGIN
  by_parameter := a < b; by_variable := x < 'Z'; by_declared := y < 'Z'; by_literal := 'a' < 'Z' OR z > 'Z'; END $$;
SELECT before(w, 'Z'), before(w COLLATE "en-x-icu", 'Z'), before(w COLLATE "C", 'Z') FROM (VALUES ('a')) v (w);
--> before record | before record | before record
--> (f,f,f,t) | (t,t,f,f) | (f,f,f,t)
SELECT before(a, b) FROM (SELECT 'a' COLLATE "en-x-icu" AS a, 'Z' COLLATE "de-x-icu" AS b) s;
--> before record
--> (f,f,f,t)
CREATE FUNCTION sorted(VARIADIC words text[]) RETURNS SETOF text LANGUAGE sql AS 'SELECT w FROM unnest(words) w ORDER BY w';
SELECT ARRAY(SELECT sorted('b', 'Z', 'a')), ARRAY(SELECT sorted('b', 'Z', 'a' COLLATE "en-x-icu"));
--> array text[] | array text[]
--> {Z,a,b} | {a,b,Z}
SELECT w FROM sorted('b', 'Z', 'a' COLLATE "en-x-icu") w ORDER BY w DESC;
--> w text
--> Z
--> b
--> a
CREATE FUNCTION is_early(w text) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN RETURN w < 'N'; END $$;
CREATE TABLE person (name text COLLATE "en-x-icu");
CREATE INDEX ON person (is_early(name));
INSERT INTO person VALUES ('adam'), ('Zoe');
--> INSERT 0 2
SELECT name FROM person WHERE is_early(name);
--> name text
--> adam
SELECT name FROM person WHERE is_early(name COLLATE "C");
--> name text
SELECT name FROM person ORDER BY 1 COLLATE "C";
--> error 42804
SELECT name FROM person GROUP BY 1 COLLATE "C";
--> error 42804
SELECT name FROM jsonb_to_recordset('[{"name": "Bo"}, {"name": "al"}]') AS t (name text COLLATE "und-x-icu") ORDER BY name;
--> name text
--> al
--> Bo

-- Partitions.
CREATE TABLE client (name text COLLATE "en-x-icu") PARTITION BY RANGE (name);
CREATE TABLE early PARTITION OF client FOR VALUES FROM ('a') TO ('N');
CREATE TABLE clash PARTITION OF client FOR VALUES FROM ('m') TO ('z');
--> error 42P17
CREATE TABLE other PARTITION OF client DEFAULT;
INSERT INTO client VALUES ('de Wit'), ('Young'), (NULL), ('1');
--> INSERT 0 4
CREATE TABLE late PARTITION OF client FOR VALUES FROM ('N') TO ('z');
--> error 23514
CREATE TABLE middle (LIKE client);
INSERT INTO middle VALUES ('oak');
--> INSERT 0 1
ALTER TABLE client ATTACH PARTITION middle FOR VALUES FROM ('N') TO ('O');
--> error 23514
ALTER TABLE client ATTACH PARTITION middle FOR VALUES FROM ('N') TO ('P');
UPDATE client SET name = 'olive' WHERE name = 'de Wit';
--> UPDATE 1
SELECT name, tableoid::regclass FROM client WHERE name IN ('olive', 'Young') OR name IS NULL OR name LIKE 'oa%';
--> name text | tableoid regclass
--> NULL | other
--> Young | other
--> oak | middle
--> olive | middle
SELECT replace(pg_get_partition_constraintdef('early'::regclass), ' COLLATE "en-x-icu"', '');
--> replace text
--> ((name IS NOT NULL) AND (name >= 'a'::text) AND (name < 'N'::text))

-- Unique indexes and exclusion constraints.
CREATE EXTENSION btree_gist;
CREATE TABLE booking (room text COLLATE caseless NOT NULL, nights int4range, other int,
  EXCLUDE USING gist (room WITH =, nights WITH &&), CONSTRAINT one EXCLUDE (room WITH =));
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'booking'::regclass;
--> pg_get_constraintdef text
--> EXCLUDE USING btree (room WITH =)
--> EXCLUDE USING gist (room WITH =, nights WITH &&)
INSERT INTO booking VALUES ('Garden', '[1,3)');
--> INSERT 0 1
ALTER TABLE booking DROP CONSTRAINT one, ALTER other TYPE bigint, ALTER room TYPE varchar(20) COLLATE caseless;
INSERT INTO booking VALUES ('GARDEN', '[2,4)');
--> error 23P01
ALTER TABLE booking ALTER room TYPE text COLLATE "C";
INSERT INTO booking VALUES ('GARDEN', '[2,4)');
--> INSERT 0 1
ALTER TABLE booking ALTER room TYPE text COLLATE caseless;
--> error 23P01
CREATE TABLE post (tags text[] COLLATE caseless UNIQUE);
CREATE INDEX post_gin ON post USING gin (tags);
CREATE TABLE copy (LIKE post INCLUDING ALL);
INSERT INTO copy VALUES ('{a}'), ('{A}');
--> error 23505
SELECT indexdef FROM pg_indexes WHERE tablename = 'post';
--> indexdef text
--> CREATE INDEX post_gin ON public.post USING gin (tags)
--> CREATE UNIQUE INDEX post_tags_key ON public.post USING btree (tags)
CREATE MATERIALIZED VIEW rooms AS SELECT room, count(*) FROM booking GROUP BY room;
CREATE UNIQUE INDEX ON rooms (room);
REFRESH MATERIALIZED VIEW CONCURRENTLY rooms;
CREATE TABLE keyed (tags text[] COLLATE caseless PRIMARY KEY);
--> refused
-- The collation of an argument reaches neither a body that is not a string nor a parameter of EXECUTE.
CREATE FUNCTION is_bound_early(a text, b text) RETURNS boolean RETURN a = b;
CREATE FUNCTION is_dynamic(a text, b text) RETURNS boolean LANGUAGE plpgsql
  AS $$DECLARE r boolean; BEGIN EXECUTE 'SELECT $1 = $2' INTO r USING a, b; RETURN r; END$$;
SELECT is_bound_early('a' COLLATE caseless, 'A'), is_dynamic('a' COLLATE caseless, 'A');
--> is_bound_early boolean | is_dynamic boolean
--> f | f
