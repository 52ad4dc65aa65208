-- cidr, macaddr and macaddr8.
SELECT t, t::cidr, abbrev(t::cidr), t::cidr::text AS text, t::cidr::inet AS inet FROM unnest(ARRAY['10', '10.1', '10.1.2.3',
  '130', '192.168', '224', '225', '250', '0/0', '10.128/9', '10/16', '0x0a1', '::/0', '::1', '2001:db8::/32',
  '2001:db8::/64', '2001:0:3:ba::/64', '::ffff:1.2.3.0/120', '8000::/1', '1:0:0:2::3/128']) t;
--> t text | t cidr | abbrev text | text text | inet inet
--> 0/0 | 0.0.0.0/0 | 0/0 | 0.0.0.0/0 | 0.0.0.0/0
--> 0x0a1 | 10.16.0.0/16 | 10.16/16 | 10.16.0.0/16 | 10.16.0.0/16
--> 10 | 10.0.0.0/8 | 10/8 | 10.0.0.0/8 | 10.0.0.0/8
--> 10.1 | 10.1.0.0/16 | 10.1/16 | 10.1.0.0/16 | 10.1.0.0/16
--> 10.1.2.3 | 10.1.2.3/32 | 10.1.2.3/32 | 10.1.2.3/32 | 10.1.2.3
--> 10.128/9 | 10.128.0.0/9 | 10.128/9 | 10.128.0.0/9 | 10.128.0.0/9
--> 10/16 | 10.0.0.0/16 | 10.0/16 | 10.0.0.0/16 | 10.0.0.0/16
--> 130 | 130.0.0.0/16 | 130.0/16 | 130.0.0.0/16 | 130.0.0.0/16
--> 192.168 | 192.168.0.0/24 | 192.168.0/24 | 192.168.0.0/24 | 192.168.0.0/24
--> 1:0:0:2::3/128 | 1:0:0:2::3/128 | 1:0:0:2::3/128 | 1:0:0:2::3/128 | 1:0:0:2::3
--> 2001:0:3:ba::/64 | 2001:0:3:ba::/64 | 2001::3:ba/64 | 2001:0:3:ba::/64 | 2001:0:3:ba::/64
--> 2001:db8::/32 | 2001:db8::/32 | 2001:db8/32 | 2001:db8::/32 | 2001:db8::/32
--> 2001:db8::/64 | 2001:db8::/64 | 2001:db8::/64 | 2001:db8::/64 | 2001:db8::/64
--> 224 | 224.0.0.0/4 | 224/4 | 224.0.0.0/4 | 224.0.0.0/4
--> 225 | 225.0.0.0/8 | 225/8 | 225.0.0.0/8 | 225.0.0.0/8
--> 250 | 250.0.0.0/32 | 250.0.0.0/32 | 250.0.0.0/32 | 250.0.0.0
--> 8000::/1 | 8000::/1 | 8000::/1 | 8000::/1 | 8000::/1
--> ::/0 | ::/0 | ::/0 | ::/0 | ::/0
--> ::1 | ::1/128 | ::1/128 | ::1/128 | ::1
--> ::ffff:1.2.3.0/120 | ::ffff:1.2.3.0/120 | ::ffff:1.2.3/120 | ::ffff:1.2.3.0/120 | ::ffff:1.2.3.0/120
SELECT '10.1.2.3/8'::cidr;
--> error 22P02
SELECT '10.1.2.3.4'::cidr;
--> error 22P02
SELECT '10.0.0.0/33'::cidr;
--> error 22P02
SELECT '2001:db8::1/32'::cidr;
--> error 22P02
SELECT '10.1.2.3/8'::inet::cidr, network('10.1.2.3/20'), cidr('::1/64'::inet), text('10/8'::cidr), host('10/8'::cidr);
--> cidr cidr | network cidr | cidr cidr | text text | host text
--> 10.0.0.0/8 | 10.1.0.0/20 | ::/64 | 10.0.0.0/8 | 10.0.0.0
SELECT inet_merge('10.1.2.3', '10.1.9.0/24'), inet_merge('::1', '::1'), inet_merge('1.0.0.0/4', '1.0.0.1');
--> inet_merge cidr | inet_merge cidr | inet_merge cidr
--> 10.1.0.0/20 | ::1/128 | 0.0.0.0/4
SELECT inet_merge('10.1.2.3', '::1');
--> error 22023
SELECT set_masklen('10.1.2.0/24'::cidr, 8), set_masklen('10.1.2.0/24', 8), abbrev('10.1.0.0/16'), broadcast('10/8'::cidr);
--> set_masklen cidr | set_masklen inet | abbrev text | broadcast inet
--> 10.0.0.0/8 | 10.1.2.0/8 | 10.1.0.0/16 | 10.255.255.255/8
SELECT '10/8'::cidr + 5, ~'10/8'::cidr, '10/8'::cidr >> '10.1.2.3', '10/8'::cidr = '10.0.0.1/8', coalesce('10/8'::cidr, '::1'::inet);
--> ?column? inet | ?column? inet | ?column? boolean | ?column? boolean | coalesce inet
--> 10.0.0.5/8 | 245.255.255.255/8 | t | f | 10.0.0.0/8
CREATE TABLE route (net cidr PRIMARY KEY, mac macaddr UNIQUE, long macaddr8, nets cidr[] DEFAULT '{10,::1}');
INSERT INTO route VALUES ('10.1/16', '0800.2b01.0203', '08002b010203'), ('10/8', 'ff-0-0-0-0-1', '08-00-2b-01-02-03-04-05'),
  ('::/0', NULL, NULL), ('9.9.9.9/24'::inet, '08002b:010204', '0800.2b01.0203.0405');
--> INSERT 0 4
INSERT INTO route VALUES ('10.0.0.0/8');
--> error 23505
CREATE INDEX ON route USING gist (net inet_ops);
CREATE INDEX ON route (long);
SELECT * FROM route ORDER BY net;
--> net cidr | mac macaddr | long macaddr8 | nets cidr[]
--> 9.9.9.0/24 | 08:00:2b:01:02:04 | 08:00:2b:01:02:03:04:05 | {10.0.0.0/8,::1/128}
--> 10.0.0.0/8 | ff:00:00:00:00:01 | 08:00:2b:01:02:03:04:05 | {10.0.0.0/8,::1/128}
--> 10.1.0.0/16 | 08:00:2b:01:02:03 | 08:00:2b:ff:fe:01:02:03 | {10.0.0.0/8,::1/128}
--> ::/0 | NULL | NULL | {10.0.0.0/8,::1/128}
SELECT net FROM route WHERE net = '10.0.0.0/8' OR net IN ('::/0', '1.0.0.0/8') OR net = '1.2.3.4/8';
--> net cidr
--> 10.0.0.0/8
--> ::/0
SELECT net FROM route WHERE net = ANY (ARRAY['10.1/16']::cidr[]);
--> net cidr
--> 10.1.0.0/16
SELECT net FROM route WHERE net >>= '10.1.2.3' AND net > '10.0.0.0/8'::inet;
--> net cidr
--> 10.1.0.0/16
SELECT min(net), max(net) FROM route;
--> min inet | max inet
--> 9.9.9.0/24 | ::/0
SELECT max(mac) FROM route;
--> error 42883
SELECT mac, trunc(mac), ~mac, mac & '0f:0f:0f:0f:0f:0f', mac | '00:00:00:00:00:f0', mac::macaddr8, trunc(long),
  macaddr8_set7bit(long), mac::macaddr8 = long FROM route ORDER BY mac;
--> error 42702
UPDATE route SET net = set_masklen(net, 12), mac = long WHERE mac = '08:00:2B:01:02:03' RETURNING to_json(route);
--> to_json json
--> {"net":"10.0.0.0/12","mac":"08:00:2b:01:02:03","long":"08:00:2b:ff:fe:01:02:03","nets":["10.0.0.0/8","::1/128"]}
SELECT long::macaddr FROM route;
--> error 22003
SELECT '100:0:0:0:0:0'::macaddr;
--> error 22003
SELECT '08:00:2b:01:02'::macaddr;
--> error 22P02
SELECT '08:00-2b:01:02:03'::macaddr8;
--> error 22P02
CREATE VIEW local_route AS SELECT network(net), net::text AS text FROM route WHERE net << '10/8' AND net <> '10.1.0.0/16';
SELECT pg_get_viewdef('local_route');
--> pg_get_viewdef text
--> ' SELECT network((route.net)::inet) AS network,\n    (route.net)::text AS text\n   FROM route\n  WHERE (((route.net)::inet << '10.0.0.0/8'::inet) AND ((route.net)::inet <> '10.1.0.0/16'::inet));'
SELECT trunc('1.5'::numeric), ~1, '10.1.2.3' << '10.0.0.0/8'::inet;
--> trunc numeric | ?column? integer | ?column? boolean
--> 1 | -2 | t
