-- A delete that cascades to ten rows on two levels, which are then inserted again. Each of up to 16 clients has its own carts.
\set cart 16 * random(0, 49) + :client_id
BEGIN;
DELETE FROM carts WHERE id = :cart RETURNING revision + 1 AS revision \gset
INSERT INTO carts (id, revision) VALUES (:cart, :revision);
INSERT INTO lines (cart_id, product) VALUES (:cart, 1), (:cart, 2), (:cart, 3), (:cart, 4), (:cart, 5);
INSERT INTO options SELECT id, 'size', 'M' FROM lines WHERE cart_id = :cart;
COMMIT;
