/**
 * Generator of the statements that send a value of every type, and its NULL, through every operator and every way of
 * storing or passing a value (P1). `npm run tool -- postgres-record every-type` writes PostgreSQL's answers.
 *
 * The recorded file has a line for each form that PostgreSQL accepts for some type. Tabs separate the form's name and
 * its answers, and each answer follows the types that give it. `*` stands for all other types, and `$` for the value.
 */

import { readFileSync } from 'node:fs'
import { callableNames } from '../../sql/functions/function-table.ts'
import { SCRIPTS, type ScriptSession } from './scripts.ts'
import { VALUE_PATHS } from './value-paths.ts'

export const EVERY_TYPE = `${SCRIPTS}every-type.tsv`

const SETUP = `
  CREATE EXTENSION citext;
  CREATE EXTENSION hstore;
  CREATE EXTENSION ltree;
  CREATE TABLE item (id int);
  CREATE FUNCTION one(int) RETURNS int LANGUAGE sql RETURN 1;
  CREATE TYPE mood AS ENUM ('sad', 'ok');
  CREATE DOMAIN code AS char(4) CHECK (VALUE LIKE 'a%');
  CREATE DOMAIN relation AS regclass`

/** Each type has one value, written as the type prints it. */
export const TYPED_VALUES: Readonly<Record<string, string>> = {
  bool: 'f',
  int2: '7',
  int4: '7',
  int8: '7',
  'numeric(5,2)': '2.50',
  float4: '2.5',
  float8: '2.5',
  text: 'ab',
  'varchar(4)': 'ab',
  bpchar: 'ab',
  'char(4)': 'ab  ',
  name: 'ab',
  '"char"': 'a',
  citext: 'Ab',
  hstore: '"ab"=>"c"',
  ltree: 'ab.c',
  lquery: 'ab.*',
  ltxtquery: 'ab & !c',
  bytea: '\\x6162',
  uuid: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11',
  inet: '10.1.2.3/8',
  cidr: '10.1.0.0/16',
  macaddr: '08:00:2b:01:02:03',
  macaddr8: '08:00:2b:01:02:03:04:05',
  money: '-$1,002.50',
  point: '(1.5,2)',
  xml: '<a>b</a>',
  'bit(4)': '0101',
  varbit: '0101',
  date: '2024-02-29',
  time: '13:14:15',
  timetz: '13:14:15+02',
  timestamp: '2024-02-29 13:14:15',
  timestamptz: '2024-02-29 13:14:15+00',
  interval: '1 day 02:00:00',
  json: '{"ab": 1}',
  jsonb: '{"ab": 1}',
  jsonpath: '$."ab"',
  tsvector: "'ab':1",
  tsquery: "'ab'",
  xid: '23',
  xid8: '23',
  pg_snapshot: '3:9:4',
  txid_snapshot: '3:9:4',
  int4range: '[1,5)',
  int8range: 'empty',
  numrange: '(1.50,2]',
  daterange: '[2024-02-29,)',
  tsrange: '(,"2024-02-29 13:14:15"]',
  tstzrange: '["2024-02-29 13:14:15+00",)',
  int4multirange: '{[1,2),[3,5)}',
  int8multirange: '{(,)}',
  nummultirange: '{[1.50,2],(3,)}',
  datemultirange: '{[2024-02-29,infinity]}',
  tsmultirange: '{(,"2024-02-29 13:14:15"]}',
  tstzmultirange: '{["2024-02-29 13:14:15+00",)}',
  pg_lsn: '16/B374D848',
  oid: '23',
  regclass: 'item',
  regtype: 'mood',
  regnamespace: 'public',
  regproc: 'one',
  regprocedure: 'one(integer)',
  regrole: 'root',
  regconfig: 'english',
  regdictionary: 'simple',
  mood: 'ok',
  code: 'ab  ',
  relation: 'item',
  'int4[]': '{7,NULL}',
  'char(4)[]': '{"ab  ",NULL}',
  'regclass[]': '{item,NULL}',
  'varchar(4)[]': '{{ab},{NULL}}',
  'regtype[]': '{{mood,NULL}}',
}

const SYMBOLS = [...new Set(callableNames('postgres'))].filter((name) => /^[^\w\s]+$/.test(name))
const COMPARISONS = ['=', '<>', '<', '<=', '>', '>=', 'IS DISTINCT FROM']
const PATTERNS = ['LIKE', 'NOT LIKE', 'ILIKE', 'NOT ILIKE', 'SIMILAR TO', 'NOT SIMILAR TO']

/** `a` and `b` are values of the type. All operands are columns of the table `operands`. */
const OPERATIONS = [
  ...[...new Set([...SYMBOLS, ...COMPARISONS, ...PATTERNS, 'AND', 'OR'])]
    .sort()
    .flatMap((operator) => [
      `${operator} a`,
      `t ${operator} a`,
      ...['b', 't', 'i', 'd', 'l', 'p', 'q'].map((right) => `a ${operator} ${right}`),
    ]),
  ...['=', '<', 'LIKE', 'NOT ILIKE', '~', '!~*'].flatMap((operator) => [
    `a ${operator} ANY (ARRAY[b])`,
    `a ${operator} ALL (ARRAY[t])`,
    `a ${operator} ANY (SELECT t)`,
  ]),
  "a LIKE t || '%' ESCAPE '!'",
  "a LIKE '__ _'",
  "a ~ 'b$'",
  'NOT a',
  'a IS NULL',
  'a IS NOT NULL',
  'a IN (b, b)',
  'a NOT IN (SELECT b)',
  'a BETWEEN b AND b',
  "a AT TIME ZONE 'UTC'",
  'a[1]',
  '(a, 1) = (b, 1)',
  'CASE a WHEN b THEN 1 END',
  'COALESCE(a, b)',
  'NULLIF(a, b) IS NULL',
  'GREATEST(a, b)',
]

interface Form {
  readonly name: string
  /** The last one returns the answer. $T stands for the type, and $V for the literal. */
  readonly statements: readonly string[]
}

const FORMS: readonly Form[] = [
  ...OPERATIONS.map((name) => ({
    name,
    statements: [`SELECT ${name} FROM operands ORDER BY id`],
  })),
  ...Object.entries(VALUE_PATHS).map(([name, text]) => ({ name, statements: text.split(/;\n\s*/) })),
]

const OTHER_OPERANDS = "'ab', 2, '1 day', '{ab}', '$.ab', 'ab'"
const TABLES = `
  CREATE TABLE src (id int PRIMARY KEY, v $T);
  INSERT INTO src VALUES (1, $V), (2, NULL);
  CREATE TABLE dst (id int PRIMARY KEY, v $T);
  CREATE TABLE operands (id int PRIMARY KEY, a $T, b $T, t text, i int, d interval, l text[], p jsonpath, q tsquery);
  INSERT INTO operands VALUES (1, $V, $V, ${OTHER_OPERANDS}), (2, NULL, $V, ${OTHER_OPERANDS});
  INSERT INTO operands VALUES (3, $V)`

/** PostgreSQL has no such operator or function for the type. */
const UNDEFINED = /^error (?:42883|42725|42804|42601|42846|42704|42809)$/
const ABSENT = '-'

/** By form and then by type. */
export type AnswerTable = Map<string, Map<string, string>>

/** Runs the forms for which `isWanted` holds. An error has its message after a line break. */
export async function answersOf(
  session: ScriptSession,
  isWanted: (form: string, type: string) => boolean = () => true,
): Promise<AnswerTable> {
  const table: AnswerTable = new Map(FORMS.map(({ name }) => [name, new Map()]))
  await session.query(SETUP)
  for (const [type, value] of Object.entries(TYPED_VALUES)) {
    const literal = `'${value.replaceAll("'", "''")}'`
    const answerTo = async (statements: readonly string[]): Promise<string> => {
      let cells: (string | null)[] = []
      for (const statement of statements) {
        const answer = await session.query(
          statement.replace(/\$[TV]/g, (it) => (it === '$T' ? type : literal)),
        )
        if ('error' in answer) {
          await session.query('ROLLBACK')
          return `error ${answer.error.C}\n${answer.error.M}`
        }
        if (answer.columns !== null) cells = answer.rows.flat()
      }
      return cells.map((cell) => (cell === value ? '$' : (cell?.replaceAll(value, '$') ?? 'N'))).join('|')
    }
    const failure = await answerTo(['CREATE SCHEMA work', 'SET search_path = work, public', TABLES])
    for (const { name, statements } of FORMS) {
      if (!isWanted(name, type)) continue
      table.get(name)?.set(type, failure || (await answerTo(statements)))
      if (statements.some((text) => text.includes('dst'))) await session.query('DELETE FROM dst')
    }
    await session.query('DISCARD ALL')
    await session.query('DROP SCHEMA work CASCADE')
  }
  return table
}

/** The text of the recorded file, with the answers of `session`. */
export async function recordedAnswers(session: ScriptSession): Promise<string> {
  const lines: string[] = []
  for (const [name, answers] of await answersOf(session)) {
    const groups = new Map<string, string[]>()
    for (const [type, text] of answers) {
      const [answer = ''] = text.split('\n')
      const key = UNDEFINED.test(answer) ? ABSENT : answer
      groups.set(key, [...(groups.get(key) ?? []), type])
    }
    const fields = [...groups]
      .sort(([, a], [, b]) => b.length - a.length)
      .map(([answer, types], at) => `${at === 0 ? '*' : types.join(' ')}: ${answer}`)
      .filter((field) => field !== `*: ${ABSENT}`)
    if (fields.length > 0) lines.push([name, ...fields].join('\t'))
  }
  return `${lines.join('\n')}\n`
}

export interface TypeDifference {
  readonly form: string
  readonly type: string
  readonly expected: string
  readonly found: string
}

/** Runs the forms that PostgreSQL accepts, and returns the answers that differ from the recorded ones. */
export async function typeDifferences(session: ScriptSession): Promise<TypeDifference[]> {
  const recorded: AnswerTable = new Map()
  for (const line of readFileSync(EVERY_TYPE, 'utf8').split('\n')) {
    const [name = '', ...fields] = line.split('\t')
    const answers = fields.flatMap((field) => {
      const [, types = '', answer = ''] = /^(.*?): (.*)$/.exec(field) ?? []
      return types.split(' ').map((type) => [type, answer] as const)
    })
    recorded.set(name, new Map(answers))
  }
  const expectedOf = (form: string, type: string): string =>
    recorded.get(form)?.get(type) ?? recorded.get(form)?.get('*') ?? ABSENT
  const table = await answersOf(session, (form, type) => expectedOf(form, type) !== ABSENT)
  return [...table].flatMap(([form, answers]) =>
    [...answers]
      .map(([type, found]) => ({ form, type, expected: expectedOf(form, type), found }))
      .filter(({ expected, found }) => found.split('\n')[0] !== expected),
  )
}
