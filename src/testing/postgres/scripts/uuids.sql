-- The functions of uuid-ossp.
CREATE EXTENSION "uuid-ossp";
SELECT uuid_nil(), uuid_ns_dns(), uuid_ns_url(), public.uuid_ns_oid(), uuid_ns_x500();
--> uuid_nil uuid | uuid_ns_dns uuid | uuid_ns_url uuid | uuid_ns_oid uuid | uuid_ns_x500 uuid
--> 00000000-0000-0000-0000-000000000000 | 6ba7b810-9dad-11d1-80b4-00c04fd430c8 | 6ba7b811-9dad-11d1-80b4-00c04fd430c8 | 6ba7b812-9dad-11d1-80b4-00c04fd430c8 | 6ba7b814-9dad-11d1-80b4-00c04fd430c8
SELECT uuid_generate_v3(uuid_ns_url(), name), uuid_generate_v5(uuid_ns_dns(), name), uuid_generate_v5(NULL, name)
FROM (VALUES ('example.org'), (''), ('Zürich'), (repeat('long', 40)), (NULL)) AS t (name);
--> uuid_generate_v3 uuid | uuid_generate_v5 uuid | uuid_generate_v5 uuid
--> 14cdb9b4-de01-3faa-aff5-65bc2f771745 | 4ebd0208-8328-5d69-8c44-ec50939c0967 | NULL
--> 39682ca1-9168-3da2-a1bb-f4dbcde99bf9 | aad03681-8b63-5304-89e0-8ca8f49461b5 | NULL
--> 5f447ae8-409c-3021-9e69-2bb968a6e87a | 88bc97ad-c8f5-5a9c-badc-e687205311e8 | NULL
--> NULL | NULL | NULL
--> d4e00063-bfab-3cce-815e-5a4a04aab0a2 | 200caf12-1bcc-54d0-b025-12f3bcbc2368 | NULL
CREATE TABLE page (id uuid PRIMARY KEY DEFAULT uuid_generate_v1mc(), parent uuid DEFAULT uuid_nil(), url text,
  key uuid GENERATED ALWAYS AS (uuid_generate_v5(uuid_ns_url(), url)) STORED);
INSERT INTO page (url) SELECT 'page ' || n FROM generate_series(1, 500) AS n;
--> INSERT 0 500
SELECT parent, key FROM page WHERE url = 'page 1';
--> parent uuid | key uuid
--> 00000000-0000-0000-0000-000000000000 | bc447dfb-16da-5590-bba2-9a4541d6f2ed
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'page'::regclass;
--> pg_get_expr text
--> uuid_generate_v1mc()
--> uuid_generate_v5(uuid_ns_url(), url)
--> uuid_nil()

-- Version 1 has the time, and a node with the multicast bit.
SELECT bool_and(id::text ~ '^.{14}1.{4}[89ab].{5}[13579bdf]') AS has_marks,
  bool_and(abs((('x0' || substr(id::text, 16, 3) || substr(id::text, 10, 4) || substr(id::text, 1, 8))::bit(64)::bigint
    - 122192928000000000) / 1e7 - extract(epoch FROM now())) < 600) AS has_time
FROM page;
--> has_marks boolean | has_time boolean
--> t | t
SELECT count(DISTINCT id), min(substr(id::text, 15, 1)) FROM (SELECT uuid_generate_v1() AS id FROM generate_series(1, 100)) AS t;
--> count bigint | min text
--> 100 | 1

-- An application's own function of such a name takes precedence.
CREATE SCHEMA own;
CREATE FUNCTION own.uuid_nil() RETURNS text RETURN 'own';
SET search_path = own;
SELECT uuid_nil();
--> uuid_nil text
--> own
