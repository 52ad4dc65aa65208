-- Carts with five lines each, and an option for each line.
CREATE TABLE carts (id int PRIMARY KEY, revision int NOT NULL, created_at timestamptz NOT NULL DEFAULT now());
CREATE TABLE lines (id bigserial PRIMARY KEY, cart_id int NOT NULL REFERENCES carts ON DELETE CASCADE, product int NOT NULL);
CREATE INDEX ON lines (cart_id);
CREATE TABLE options (line_id bigint REFERENCES lines ON DELETE CASCADE, name text, value text NOT NULL, PRIMARY KEY (line_id, name));

INSERT INTO carts (id, revision) SELECT i, 0 FROM generate_series(0, 799) i;
INSERT INTO lines (cart_id, product) SELECT id, p FROM carts, generate_series(1, 5) p;
INSERT INTO options SELECT id, 'size', 'M' FROM lines;
ANALYZE;
