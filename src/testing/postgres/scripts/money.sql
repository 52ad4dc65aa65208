-- The type money.
SELECT t, t::money FROM unnest(ARRAY['1', '', '$1,234.5', ' - $ 1.005', '(1.994)', '1-', '+.5$', '1,2,3.4,5', '0.999999',
  '92233720368547758.07', '-92233720368547758.08']) t;
--> t text | t money
--> $1,234.5 | $1,234.50
--> ' - $ 1.005' | -$1.01
--> '' | $0.00
--> (1.994) | -$1.99
--> +.5$ | $0.50
--> -92233720368547758.08 | -$92,233,720,368,547,758.08
--> 0.999999 | $1.00
--> 1 | $1.00
--> 1,2,3.4,5 | $123.45
--> 1- | -$1.00
--> 92233720368547758.07 | $92,233,720,368,547,758.07
SELECT '92233720368547758.075'::money;
--> error 22003
SELECT '1e3'::money;
--> error 22P02
SELECT '1.2.3'::money;
--> error 22P02
SELECT 12::money, 12::bigint::money, 1.005::money, (-1.005)::money, '1234.5'::money::numeric, '1234.5'::money::numeric(5,0), money(2);
--> money money | money money | money money | money money | numeric numeric | numeric numeric(5,0) | money money
--> $12.00 | $12.00 | $1.01 | -$1.01 | 1234.50 | 1235 | $2.00
SELECT 'NaN'::numeric::money;
--> error 0A000
SELECT 1e17::money;
--> error 22003
SELECT 1.5::float8::money;
--> error 42846
SELECT 1::money::int;
--> error 42846
SELECT 1::money + 1;
--> error 42883
SELECT 1::money = 1;
--> error 42883
SELECT m + '1', m - m, m * 3, 3::smallint * m, m * 0.5, 0.5::real * m, m / 2, m / 2.0, m / '2', m * '2', m > '$1'
  FROM (VALUES (1.05::money), (-1.15::money), (NULL)) v (m);
--> error 42883
SELECT 1::money / 0;
--> error 22012
SELECT 1::money / 0.0;
--> error 22012
SELECT 1::money / 0::money;
--> error 22012
SELECT 1::money * 'NaN'::float8;
--> error 22003
SELECT '92233720368547758.07'::money + '0.01';
--> error 22003
SELECT '92233720368547758.07'::money * 2;
--> error 22003
SELECT cash_words(m::money) FROM unnest(ARRAY[0, 1.01, -21.2, 105.99, 120, 1000, 1234567.89, 300015000000]) m;
--> cash_words text
--> Minus twenty one dollars and twenty cents
--> One dollar and one cent
--> One hundred and five dollars and ninety nine cents
--> One hundred twenty dollars and zero cents
--> One million two hundred thirty four thousand five hundred sixty seven dollars and eighty nine cents
--> One thousand  dollars and zero cents
--> Three hundred billion fifteen million  dollars and zero cents
--> Zero dollars and zero cents
CREATE TABLE price (amount money PRIMARY KEY, fee money DEFAULT 1.5 CHECK (fee >= 0::money));
INSERT INTO price VALUES (3), ('$2.50'), (-0.25);
--> INSERT 0 3
UPDATE price SET fee = fee * 1.1 + amount / 3 WHERE amount > '0';
--> UPDATE 2
SELECT *, to_jsonb(fee), sum(fee) OVER (ORDER BY amount) FROM price ORDER BY amount;
--> amount money | fee money | to_jsonb jsonb | sum money
--> -$0.25 | $1.50 | "$1.50" | $1.50
--> $2.50 | $2.48 | "$2.48" | $3.98
--> $3.00 | $2.65 | "$2.65" | $6.63
SELECT sum(amount), min(amount), max(fee), array_agg(amount ORDER BY amount) FROM price;
--> sum money | min money | max money | array_agg money[]
--> $5.25 | -$0.25 | $2.65 | {-$0.25,$2.50,$3.00}
SELECT avg(amount) FROM price;
--> error 42883
ALTER TABLE price ALTER fee TYPE numeric USING fee::numeric, DROP CONSTRAINT price_fee_check;
ALTER TABLE price ALTER fee TYPE money;
SELECT fee FROM price;
--> fee money
--> $1.50
--> $2.48
--> $2.65
