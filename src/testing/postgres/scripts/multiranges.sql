-- Multiranges: literals, constructors, operators, aggregates and keys.
SELECT '{[5,7),[1,3),[2,4],empty}'::int4multirange, ' { } '::int8multirange, '{ [1,2) , (2,3], [3.0,4) }'::nummultirange, '{["2024-01-01 10:00",)}'::tsmultirange, '{(,2024-01-01]}'::datemultirange;
--> int4multirange int4multirange | int8multirange int8multirange | nummultirange nummultirange | tsmultirange tsmultirange | datemultirange datemultirange
--> {[1,7)} | {} | {[1,2),(2,4)} | {["2024-01-01 10:00:00",)} | {(,2024-01-02)}
SELECT '[1,2)'::int4multirange;
--> error 22P02
SELECT '{[1,2),}'::int4multirange;
--> error 22P02
SELECT '{[1,2) [3,4)}'::int4multirange;
--> error 22P02
SELECT '{[1,2)'::int4multirange;
--> error 22P02
SELECT '{[1,2)} x'::int4multirange;
--> error 22P02
SELECT '{[2,1)}'::int4multirange;
--> error 22000
SELECT int4multirange() AS a, int4multirange('{[1,2]}') AS b, int4multirange(int4range(5, 6), '[1,2]', 'empty') AS c, int4multirange(NULL::int4range) AS d,
  int4multirange(VARIADIC ARRAY[int4range(3, 4), int4range(1, 3)]) AS e, multirange(numrange(1, 2)), 'empty'::daterange::datemultirange;
--> a int4multirange | b int4multirange | c int4multirange | d int4multirange | e int4multirange | multirange nummultirange | datemultirange datemultirange
--> {} | {[1,3)} | {[1,3),[5,6)} | NULL | {[1,4)} | {[1,2)} | {}
SELECT int4multirange(int4range(1, 2), NULL);
--> error 22004
SELECT int4multirange(VARIADIC ARRAY[NULL::int4range]);
--> error 22004
SELECT '{[1,2)}'::int4multirange::int4range;
--> error 42846
SELECT int4range(1, 2) = '{[1,2)}'::int4multirange;
--> error 42883
SELECT int4range(1, 2) + '{[1,2)}'::int4multirange;
--> error 42883

CREATE TABLE sets (m nummultirange PRIMARY KEY);
INSERT INTO sets VALUES ('{}'), ('{(,)}'), ('{[1,2)}'), ('{[1,2),(2,3]}'), ('{[1,2),[5,)}'), ('{[2,2]}'), ('{(,0],[2,5)}'), ('{(3,4),[4.5,5)}');
--> INSERT 0 8
INSERT INTO sets VALUES ('{[1.0,1.5),[1.5,2)}');
--> error 23505
SELECT m, lower(m), upper(m), isempty(m), lower_inc(m), upper_inc(m), lower_inf(m), upper_inf(m), range_merge(m), m @> 2.0 AS holds, 4.5 <@ m AS held FROM sets ORDER BY m;
--> m nummultirange | lower numeric | upper numeric | isempty boolean | lower_inc boolean | upper_inc boolean | lower_inf boolean | upper_inf boolean | range_merge numrange | holds boolean | held boolean
--> {} | NULL | NULL | t | f | f | f | f | empty | f | f
--> {(,0],[2,5)} | NULL | 5 | f | f | f | t | f | (,5) | t | t
--> {(,)} | NULL | NULL | f | f | f | t | t | (,) | t | t
--> {[1,2)} | 1 | 2 | f | t | f | f | f | [1,2) | f | f
--> {[1,2),(2,3]} | 1 | 3 | f | t | t | f | f | [1,3] | f | f
--> {[1,2),[5,)} | 1 | NULL | f | t | f | f | t | [1,) | f | f
--> {[2,2]} | 2 | 2 | f | t | t | f | f | [2,2] | t | f
--> {(3,4),[4.5,5)} | 3 | 5 | f | f | f | f | f | (3,5) | f | t
-- Each digit is the result for one right operand.
SELECT a.m, string_agg((a.m && b.m)::int::text, '' ORDER BY b.m) AS "&&", string_agg((a.m @> b.m)::int::text, '' ORDER BY b.m) AS "@>",
  string_agg((a.m -|- b.m)::int::text, '' ORDER BY b.m) AS adjacent, string_agg((a.m << b.m)::int::text, '' ORDER BY b.m) AS "<<",
  string_agg((a.m &< b.m)::int::text, '' ORDER BY b.m) AS "&<", string_agg((a.m && range_merge(b.m))::int::text, '' ORDER BY b.m) AS "&& range",
  string_agg((range_merge(a.m) <@ b.m)::int::text, '' ORDER BY b.m) AS "range <@", string_agg((range_merge(a.m) &> b.m)::int::text, '' ORDER BY b.m) AS "range &>",
  string_agg((range_merge(a.m) -|- b.m)::int::text, '' ORDER BY b.m) AS "range adjacent"
  FROM sets a, sets b GROUP BY a.m ORDER BY a.m DESC;
--> m nummultirange | && text | @> text | adjacent text | << text | &< text | && range text | range <@ text | range &> text | range adjacent text
--> {(3,4),[4.5,5)} | 01100001 | 10000001 | 00001000 | 00000000 | 01100101 | 01100101 | 01100000 | 01111111 | 00001000
--> {[2,2]} | 01100010 | 10000010 | 00010000 | 00000001 | 01101111 | 01101110 | 01100010 | 01111110 | 00010000
--> {[1,2),[5,)} | 00111100 | 10010100 | 00000000 | 00000000 | 00100100 | 01111100 | 00100000 | 01111100 | 00000000
--> {[1,2),(2,3]} | 01111100 | 10011000 | 00000001 | 00000001 | 01101101 | 01111100 | 00100000 | 01111100 | 00000001
--> {[1,2)} | 00111100 | 10010000 | 00000010 | 00000011 | 01111111 | 01111100 | 00111100 | 01111100 | 00000010
--> {(,)} | 01111111 | 11111111 | 00000000 | 00000000 | 00100100 | 01111111 | 00100000 | 01100000 | 00000000
--> {(,0],[2,5)} | 01101011 | 11000011 | 00000000 | 00000000 | 01100101 | 01101111 | 00100000 | 01100000 | 00000000
--> {} | 00000000 | 10000000 | 00000000 | 00000000 | 00000000 | 00000000 | 11111111 | 00000000 | 00000000
SELECT m, m + '{[2,3],(4,6)}' AS joined, m * '{[2,3],(4,6)}' AS common, m - '{[2,3],(4,6)}' AS rest, '{[2,3],(4,6)}' - m AS others FROM sets ORDER BY m;
--> m nummultirange | joined nummultirange | common nummultirange | rest nummultirange | others nummultirange
--> {} | {[2,3],(4,6)} | {} | {} | {[2,3],(4,6)}
--> {(,0],[2,5)} | {(,0],[2,6)} | {[2,3],(4,5)} | {(,0],(3,4]} | {[5,6)}
--> {(,)} | {(,)} | {[2,3],(4,6)} | {(,2),(3,4],[6,)} | {}
--> {[1,2)} | {[1,3],(4,6)} | {} | {[1,2)} | {[2,3],(4,6)}
--> {[1,2),(2,3]} | {[1,3],(4,6)} | {(2,3]} | {[1,2)} | {[2,2],(4,6)}
--> {[1,2),[5,)} | {[1,3],(4,)} | {[5,6)} | {[1,2),[6,)} | {[2,3],(4,5)}
--> {[2,2]} | {[2,3],(4,6)} | {[2,2]} | {} | {(2,3],(4,6)}
--> {(3,4),[4.5,5)} | {[2,4),(4,6)} | {[4.5,5)} | {(3,4)} | {[2,3],(4,4.5),[5,6)}
SELECT m FROM sets WHERE m > '{[1,2)}' AND m @> '{[1,1]}' ORDER BY m;
--> m nummultirange
--> {[1,2),(2,3]}
--> {[1,2),[5,)}

SELECT m, unnest(m) FROM sets;
--> m nummultirange | unnest numrange
--> {(,)} | (,)
--> {(,0],[2,5)} | (,0]
--> {(,0],[2,5)} | [2,5)
--> {(3,4),[4.5,5)} | (3,4)
--> {(3,4),[4.5,5)} | [4.5,5)
--> {[1,2),(2,3]} | (2,3]
--> {[1,2),(2,3]} | [1,2)
--> {[1,2),[5,)} | [1,2)
--> {[1,2),[5,)} | [5,)
--> {[1,2)} | [1,2)
--> {[2,2]} | [2,2]
SELECT * FROM unnest('{[1,2],[5,6]}'::int4multirange) WITH ORDINALITY;
--> unnest int4range | ordinality bigint
--> [1,3) | 1
--> [5,7) | 2
SELECT range_agg(m), range_intersect_agg(m), range_intersect_agg(range_merge(m)) AS hull FROM sets WHERE m @> 1.0;
--> range_agg nummultirange | range_intersect_agg nummultirange | hull numrange
--> {(,)} | {[1,2)} | [1,2)
SELECT range_agg(m), range_intersect_agg(m) FROM sets WHERE false;
--> range_agg nummultirange | range_intersect_agg nummultirange
--> NULL | NULL
SELECT range_agg(r), range_intersect_agg(r) FROM (VALUES ('empty'::int4range), (NULL)) AS v (r);
--> range_agg int4multirange | range_intersect_agg int4range
--> {} | empty
SELECT range_agg(int4range(n, n + 1)) FILTER (WHERE n % 400 <> 0) FROM generate_series(1000, 1, -1) AS n;
--> range_agg int4multirange
--> {[1,400),[401,800),[801,1001)}
SELECT n, range_agg(int4range(n * n, n * n + 5)) OVER (ORDER BY n ROWS 1 PRECEDING) FROM generate_series(1, 4) AS n ORDER BY n;
--> n integer | range_agg int4multirange
--> 1 | {[1,6)}
--> 2 | {[1,9)}
--> 3 | {[4,14)}
--> 4 | {[9,14),[16,21)}
UPDATE sets SET m = (SELECT range_agg(numrange(n, n + 0.5)) FROM generate_series(7, 8) AS n) WHERE isempty(m) RETURNING m;
--> m nummultirange
--> {[7,7.5),[8,8.5)}
