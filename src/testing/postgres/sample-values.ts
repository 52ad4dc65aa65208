/** Sample values of every type of the `postgres` dialect, as the texts of literals. Edge cases are frequent. */

function list(texts: string): readonly string[] {
  return texts.split('|')
}

const TEXTS = list(
  "|a|ab |Hello World|  x  |äÖß😀|a,b,,c|it's|%a_|(a+)(b)?|\\d+|1|42|-7|1.50|true|2024-02-29|{1,2}|day|month|epoch|UTC|Europe/Berlin|YYYY-MM-DD HH24:MI|999D99|hex|base64|g|%s-%L",
)
const JSONS = list(
  'null|true|1.50|"a"|[]|{}|[1, "a", null, [2]]|{"a": 1, "b": {"c": [1, 2]}, "day": null}|{"b":2,"a":"x","a":"y"}|1e2|[{"a": 1}, {"a": 2}]',
)
const TIMESTAMPS = list(
  '2024-02-29 13:14:15.678|2000-01-01 00:00:00|1969-12-31 23:59:59.999999|2026-10-25 02:30:00|0001-01-01 12:00|2023-01-31 08:00|infinity',
)

/** By the name that format_type() prints. */
export const SAMPLES: ReadonlyMap<string, readonly string[]> = new Map([
  ['boolean', list('t|f')],
  ['smallint', list('0|1|-1|2|7|32767|-32768')],
  ['integer', list('0|1|-1|2|3|-2|5|10|12|31|65|1000|2024|2147483647|-2147483648')],
  ['bigint', list('0|1|-1|3|20|150|4294967296|9007199254740993|9223372036854775807|-9223372036854775808')],
  [
    'numeric',
    list(
      '0|0.00|1|1.0|-1|2|0.5|-2.5|1.005|0.95|10|9999.99|10000|0.000000000001|-123456.789|1e20|3.14159265358979323846264338327950288419716939937510',
    ),
  ],
  ['real', list('0|-0|1|-1.5|0.1|2.5|16777217|1e6|123456.7|3e38|1e-40|NaN|Infinity')],
  [
    'double precision',
    list('0|-0|1|-1|0.1|0.5|-0.4|2.5|30|-135|1e15|123456789.125|1e308|5e-324|NaN|Infinity|-Infinity'),
  ],
  ['text', TEXTS],
  ['character varying', TEXTS],
  ['name', list('a|Hello World')],
  ['"char"', list('a|r')],
  ['bytea', list('|abc|\\x00ff80|\\x61')],
  ['uuid', list('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11|00000000-0000-0000-0000-000000000000')],
  ['oid', list('0|23|4294967295')],
  [
    'inet',
    list('10.1.2.3|10.1.2.3/8|10.0.0.0/16|255.255.255.255|::1|2001:db8::1:0:0:1/32|::ffff:1.2.3.4|::/0'),
  ],
  ['date', list('2024-02-29|2000-01-01|1969-12-31|2023-01-31|0044-03-15 BC|2021-01-03|infinity')],
  ['time without time zone', list('00:00|13:14:15.678|23:59:59.999999|24:00')],
  ['timestamp without time zone', TIMESTAMPS],
  ['timestamp with time zone', [...TIMESTAMPS, '2024-06-01 12:00+05:30']],
  [
    'interval',
    list('0|1 day|24 hours|1 mon|-1 year 2 mons 3 days 04:05:06.7|90 minutes|-0.5 seconds|40 days -25:00'),
  ],
  ['json', JSONS],
  ['jsonb', JSONS],
  ['integer[]', list('{}|{1}|{3,1,2,1}|{1,NULL}|{{3,1},{2,1}}|{{{1}},{{NULL}}}')],
  ['bigint[]', list('{}|{1,4294967296}')],
  ['numeric[]', list('{1.0,2.50}|{1.00,NULL}|{{1.0},{2.50}}')],
  ['double precision[]', list('{0.25,0.5}|{NaN}|{{0.25},{0.5}}')],
  ['text[]', list('{}|{a}|{b,c}|{a,NULL,"x y",""}|{b,c,0}|{0}|{{b,c}}|{{a,b},{c,NULL}}')],
  ['timestamp with time zone[]', list('{"2024-02-29 13:14:15+01"}')],
])

/** Types with modifiers, as the targets of casts. */
export const MODIFIED_TYPES = list(
  'numeric(5,2)|numeric(3)|numeric(2,-2)|numeric(50,20)|varchar(3)|char(4)|timestamp(0)|timestamptz(1)|time(2)|interval(0)|varchar(1)[]|numeric(4,1)[]',
)
