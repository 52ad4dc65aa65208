-- A shop's checkout.
\set c random(1, 2000)
\set p random(1, 500)
BEGIN;
INSERT INTO orders (customer, total) SELECT id, 10 FROM customers WHERE n = :c RETURNING id \gset
INSERT INTO items VALUES (:id, 1, :p, 1);
UPDATE products SET stock = stock - 1 WHERE id = :p;
UPDATE customers SET prefs = prefs || jsonb_build_object('last', :id::bigint) WHERE n = :c;
DELETE FROM wishlist WHERE product = :p;
COMMIT;
