/** Exchanges of protocol messages, with the replies that PostgreSQL gives. They run in order on one connection. */
import {
  bind,
  COPY_DONE,
  close,
  copyData,
  describe,
  execute,
  FLUSH,
  parse,
  query,
  run,
  SYNC,
  transcript,
} from './messages.ts'
import { int16, int32, type WireClient, type WireMessage, wireMessage } from './wire-client.ts'

export type ProtocolExchange = readonly [title: string, sent: readonly Buffer[], replies: string]

const ROWS = 'SELECT id FROM t WHERE id <= 3 ORDER BY id'
const INSERT = 'INSERT INTO t VALUES ($1, $2)'
const BAD_UTF8 = Buffer.of(0xc3, 0x28)
const END = query("SELECT 'end' AS mark")

const BINARY_ROW = '5047434f50590aff0d0a000000000000000000' + '00010000000400000009'

/** Each byte is a message of its own. */
function copyIn(options: string, data: string | Buffer): Buffer {
  const bytes = [...Buffer.from(data)].map((byte) => copyData(Buffer.of(byte)))
  return Buffer.concat([query(`COPY c ${options}`), ...bytes, COPY_DONE])
}

export const exchanges: readonly ProtocolExchange[] = [
  ['a schema change', [query('CREATE TABLE t (id int PRIMARY KEY, v text)')], 'C(CREATE TABLE) Z'],
  ['a write', [query("INSERT INTO t VALUES (1, 'a'), (2, 'é'), (3, NULL)")], 'C(INSERT 0 3) Z'],
  [
    'several statements in a Query',
    [query('SELECT v FROM t WHERE id = 2; SELECT v FROM t WHERE id = 3; SELECT id FROM t WHERE id = 9')],
    'T(v:25) D(é) C(SELECT 1) T(v:25) D(null) C(SELECT 1) T(id:23) C(SELECT 0) Z',
  ],
  ['an empty Query', [query(''), query(' ; -- nothing')], 'I Z I Z'],
  [
    'an error ends a Query',
    [query('SELECT 1 AS a; SELECT * FROM missing; SELECT 2')],
    'T(a:23) D(1) C(SELECT 1) E(42P01) Z',
  ],
  ['invalid UTF-8 in a Query', [wireMessage('Q', Buffer.from("SELECT '"), BAD_UTF8, "'")], 'E(22021) Z'],
  ['a changed setting', [query("SET application_name = 'x'")], 'C(SET) S(application_name,x) Z'],
  ['a notice', [query('COMMIT')], 'N(25P01) C(COMMIT) Z'],
  [
    'a described statement and portal',
    [
      parse('s', 'SELECT id, v FROM t WHERE id = $1'),
      describe('S', 's'),
      bind('s', ['1']),
      describe('P'),
      execute(),
      SYNC,
    ],
    '1 t(23) T(id:23,v:25) 2 T(id:23,v:25) D(1,a) C(SELECT 1) Z',
  ],
  [
    'a format for each parameter and column',
    [bind('s', [int32(1)], { formats: [1], results: [1, 0] }), describe('P'), execute(), SYNC],
    '2 T(id:23b,v:25) D(x00000001,a) C(SELECT 1) Z',
  ],
  ['a NULL parameter', [bind('s', [null]), execute(), SYNC], '2 C(SELECT 0) Z'],
  [
    'given parameter types',
    [parse('', 'SELECT $1 AS a, $2 AS b', [20, 0]), describe('S'), SYNC],
    '1 t(20,25) T(a:20,b:25) Z',
  ],
  ['a statement without rows', [parse('w', INSERT), describe('S', 'w'), SYNC], '1 t(23,25) n Z'],
  [
    'an empty statement',
    [parse('', ''), describe('S'), bind(''), describe('P'), execute(), SYNC],
    '1 t n 2 n I Z',
  ],
  ['two statements in a Parse', [parse('', 'SELECT 1; SELECT 2'), SYNC], 'E(42601) Z'],
  ['a name in use', [parse('s', 'SELECT 1'), SYNC], 'E(42P05) Z'],
  [
    'unknown names',
    [bind('x'), SYNC, execute('x'), SYNC, describe('P'), SYNC],
    'E(26000) Z E(34000) Z E(34000) Z',
  ],
  ['closing unknown names', [close('S', 'x'), close('P', 'x'), SYNC], '3 3 Z'],
  [
    'a Query drops the unnamed statement',
    [parse('', ROWS), SYNC, query(''), bind(''), SYNC],
    '1 Z I Z E(26000) Z',
  ],
  [
    'wrong parameters',
    [[], ['x'], ['99999999999'], [BAD_UTF8]].flatMap((values) => [bind('s', values), execute(), SYNC]),
    'E(08P01) Z E(22P02) Z E(22003) Z E(22021) Z',
  ],
  [
    'wrong formats',
    [{ formats: [2] }, { formats: [0, 0] }, { results: [0, 0, 0] }].flatMap((options) => [
      bind('s', ['1'], options),
      SYNC,
    ]),
    'E(22023) Z E(08P01) Z E(08P01) Z',
  ],
  [
    'malformed messages',
    [
      wireMessage('B', '', 's'),
      wireMessage('E', Buffer.from('x')),
      wireMessage('D', 'Xs'),
      wireMessage('C', 'Ss', int16(0)),
    ].flatMap((message) => [message, SYNC]),
    'E(08P01) Z E(08P01) Z E(08P01) Z E(08P01) Z',
  ],
  [
    'an error skips to the Sync',
    [run('SELEC'), query('SELECT 1'), run(ROWS), FLUSH, SYNC, SYNC],
    'E(42601) Z Z',
  ],
  ['stray COPY messages', [wireMessage('d', 'x'), wireMessage('c'), wireMessage('f', 'no'), SYNC], 'Z'],
  [
    'a row limit',
    [parse('r', ROWS), bind('r'), execute('', 2), execute('', 2), execute('', 2), SYNC],
    '1 2 D(1) D(2) s D(3) C(SELECT 1) C(SELECT 0) Z',
  ],
  [
    'a limit equal to the rows',
    [bind('r'), execute('', 3), execute(), SYNC],
    '2 D(1) D(2) D(3) s C(SELECT 0) Z',
  ],
  [
    'interleaved portals',
    [
      ...['p', 'q'].map((portal) => bind('r', [], { portal })),
      ...['p', 'q', 'p'].map((portal) => execute(portal, 1)),
      ...[close('P', 'p'), bind('s', ['1']), execute(), execute('q'), execute('p'), SYNC],
    ],
    '2 2 D(1) s D(1) s D(2) s 3 2 D(1,a) C(SELECT 1) D(2) D(3) C(SELECT 2) E(34000) Z',
  ],
  [
    'a replaced portal',
    [bind('r'), execute('', 1), bind('s', ['1']), execute(), SYNC],
    '2 D(1) s 2 D(1,a) C(SELECT 1) Z',
  ],
  [
    'a portal name in use',
    [bind('r', [], { portal: 'p' }), bind('r', [], { portal: 'p' }), SYNC],
    '2 E(42P03) Z',
  ],
  ['a Sync ends the portals', [bind('r'), execute('', 1), SYNC, execute(), SYNC], '2 D(1) s Z E(34000) Z'],
  [
    'writes and reads before one Sync',
    [
      bind('w', ['4', 'd']),
      describe('P'),
      execute(),
      run(INSERT, '5', 'e'),
      bind('s', ['5']),
      describe('P'),
      execute(),
      close('P'),
      SYNC,
    ],
    '2 n C(INSERT 0 1) 1 2 C(INSERT 0 1) 2 T(id:23,v:25) D(5,e) C(SELECT 1) 3 Z',
  ],
  [
    'a failed write skips what follows it',
    [
      bind('w', ['1', 'x']),
      execute(),
      parse('later', ROWS),
      bind('w', ['6', 'f']),
      execute(),
      SYNC,
      bind('later'),
      SYNC,
    ],
    '2 E(23505) Z E(26000) Z',
  ],
  [
    'a Close after a failed write is skipped, and one before it is not',
    [
      ...[parse('a', 'SELECT 1'), parse('b', 'SELECT 2'), run(INSERT, '20', 'x'), close('S', 'a')],
      ...[run(INSERT, '1', 'x'), close('S', 'b'), parse('b', 'SELECT 3'), SYNC],
      ...[bind('b'), execute(), bind('a'), SYNC],
    ],
    '1 1 1 2 C(INSERT 0 1) 3 1 2 E(23505) Z 2 D(2) C(SELECT 1) E(26000) Z',
  ],
  [
    'the unnamed statement outlasts the messages after a failed write',
    [
      parse('', 'SELECT 1'),
      ...[parse('', 'SELECT 2'), parse('', 'SELEC'), close('S', '')].flatMap((skipped) => [
        ...[bind('w', ['1', 'x']), execute(), skipped, SYNC],
        ...[bind(''), execute(), SYNC],
      ]),
    ],
    `1${' 2 E(23505) Z 2 D(1) C(SELECT 1) Z'.repeat(3)}`,
  ],
  [
    'a holdable cursor outlasts a Close after a failed write',
    [
      query('DECLARE h CURSOR WITH HOLD FOR SELECT 1 AS a'),
      ...[run(INSERT, '1', 'x'), close('P', 'h'), SYNC, query('FETCH h; CLOSE h')],
    ],
    'C(DECLARE CURSOR) Z 1 2 E(23505) Z T(a:23) D(1) C(FETCH 1) C(CLOSE CURSOR) Z',
  ],
  [
    'a portal from before a savepoint outlasts a Close after a failed write',
    [
      ...[query('BEGIN'), bind('r', [], { portal: 'p' }), query('SAVEPOINT s'), run(INSERT, '1', 'x')],
      ...[close('P', 'p'), SYNC, query('ROLLBACK TO s'), execute('p', 1), SYNC, query('ROLLBACK')],
    ],
    'C(BEGIN) Z(T) 2 C(SAVEPOINT) Z(T) 1 2 E(23505) Z(E) C(ROLLBACK) Z(T) D(1) s Z(T) C(ROLLBACK) Z',
  ],
  [
    'pipelining past a Sync',
    [
      ['6', 'f'],
      ['6', 'g'],
      ['7', 'h'],
    ].flatMap((values) => [bind('w', values), execute(), SYNC]),
    '2 C(INSERT 0 1) Z 2 E(23505) Z 2 C(INSERT 0 1) Z',
  ],
  ['a Flush just before the Sync', [bind('w', ['8', 'i']), execute('', 1), FLUSH, SYNC], '2 C(INSERT 0 1) Z'],
  [
    'RETURNING with a row limit',
    [parse('', "UPDATE t SET v = 'z' WHERE id > 6 RETURNING v"), bind(''), execute('', 1), SYNC],
    '1 2 D(z) s Z',
  ],
  [
    'an explicit transaction before one Sync',
    [run('BEGIN'), run('DELETE FROM t WHERE id = 8'), run('COMMIT'), SYNC],
    '1 2 C(BEGIN) 1 2 C(DELETE 1) 1 2 C(COMMIT) Z',
  ],
  [
    'the results before a failed write',
    [
      run(INSERT, '20', 'x'),
      run(`${INSERT} RETURNING id`, '21', 'x'),
      run(INSERT, '1', 'x'),
      run(ROWS),
      SYNC,
    ],
    '1 2 C(INSERT 0 1) 1 2 D(21) C(INSERT 0 1) 1 2 E(23505) Z',
  ],
  [
    'the results before a failed write of a Query',
    [query('INSERT INTO t VALUES (20); INSERT INTO t VALUES (20); SELECT * FROM missing')],
    'C(INSERT 0 1) E(23505) Z',
  ],
  [
    'the results before a failed Bind',
    [run(INSERT, '20', 'x'), run(INSERT, 'x', 'x'), SYNC],
    '1 2 C(INSERT 0 1) 1 E(22P02) Z',
  ],
  [
    'an error after BEGIN fails the transaction',
    [run('BEGIN'), run('SELEC'), SYNC, run(INSERT, '20', 'x'), SYNC, run('COMMIT'), SYNC],
    '1 2 C(BEGIN) E(42601) Z(E) E(25P02) Z(E) 1 2 C(ROLLBACK) Z',
  ],
  [
    'an error after COMMIT leaves the transaction committed',
    [
      run('BEGIN'),
      run(INSERT, '0', 'x'),
      run('COMMIT'),
      run('SELEC'),
      SYNC,
      query('DELETE FROM t WHERE id = 0'),
    ],
    '1 2 C(BEGIN) 1 2 C(INSERT 0 1) 1 2 C(COMMIT) E(42601) Z C(DELETE 1) Z',
  ],
  [
    'what the writes left',
    [query('SELECT v FROM t WHERE id > 3 ORDER BY id')],
    'T(v:25) D(d) D(e) D(f) D(z) C(SELECT 4) Z',
  ],
  [
    'the status of a transaction',
    ['BEGIN', 'BEGIN', 'SAVEPOINT s', 'SELEC', '', 'SELECT 1', 'ROLLBACK TO s', 'COMMIT'].map((text) =>
      query(text),
    ),
    'C(BEGIN) Z(T) N(25001) C(BEGIN) Z(T) C(SAVEPOINT) Z(T) E(42601) Z(E) I Z(E) E(25P02) Z(E) C(ROLLBACK) Z(T) ' +
      'C(COMMIT) Z',
  ],
  [
    'a setting is reported when an error undoes it',
    ["BEGIN; SAVEPOINT s; SET application_name = 'y'", 'SELEC', 'ROLLBACK'].map((text) => query(text)),
    'C(BEGIN) C(SAVEPOINT) C(SET) S(application_name,y) Z(T) E(42601) S(application_name,x) Z(E) C(ROLLBACK) Z',
  ],
  [
    'a Flush after a write leaves its transaction open',
    [
      run(INSERT, '30', 'x'),
      FLUSH,
      bind('s', ['30']),
      execute(),
      run('SELEC'),
      SYNC,
      bind('s', ['30']),
      execute(),
      SYNC,
    ],
    '1 2 C(INSERT 0 1) 2 D(30,x) C(SELECT 1) E(42601) Z 2 C(SELECT 0) Z',
  ],
  [
    'a Query continues the transaction of an Execute',
    [run(INSERT, '30', 'x'), query('DELETE FROM t WHERE id = 30')],
    '1 2 C(INSERT 0 1) C(DELETE 1) Z',
  ],
  [
    'a portal lasts until its transaction ends, and does not see later writes',
    [
      ...[query('BEGIN'), bind('r', [], { portal: 'p' }), execute('p', 1), SYNC],
      ...[query('DELETE FROM t WHERE id <= 3'), execute('p', 1), SYNC, query('ROLLBACK'), execute('p'), SYNC],
    ],
    'C(BEGIN) Z(T) 2 D(1) s Z(T) C(DELETE 3) Z(T) D(2) s Z(T) C(ROLLBACK) Z E(34000) Z',
  ],
  [
    'portals and savepoints',
    [
      ...[query('BEGIN'), bind('r', [], { portal: 'p' }), execute('p', 1), query('SAVEPOINT s')],
      ...[bind('r', [], { portal: 'q' }), query('SELEC'), execute('p'), SYNC, query('ROLLBACK TO s')],
      ...[execute('p', 1), execute('q'), SYNC, query('ROLLBACK')],
    ],
    'C(BEGIN) Z(T) 2 D(1) s C(SAVEPOINT) Z(T) 2 E(42601) Z(E) E(25P02) Z(E) C(ROLLBACK) Z(T) D(2) s E(34000) Z(E) ' +
      'C(ROLLBACK) Z',
  ],
  [
    'the rows of a write are fetched in parts',
    [
      ...[query('BEGIN'), parse('', 'UPDATE t SET v = v WHERE id < 3 RETURNING 0 AS n')],
      ...[
        bind('', [], { portal: 'p' }),
        execute('p', 1),
        query('SELECT 1 AS a'),
        execute('p'),
        query('COMMIT'),
      ],
    ],
    'C(BEGIN) Z(T) 1 2 D(0) s T(a:23) D(1) C(SELECT 1) Z(T) D(0) C(UPDATE 1) C(COMMIT) Z',
  ],
  [
    'a cursor with a parameter, described as a portal and fetched in binary',
    [
      ...[query('BEGIN'), run('DECLARE c CURSOR FOR SELECT id FROM t WHERE id > $1 ORDER BY id', '1')],
      ...[
        describe('P', 'c'),
        parse('', 'FETCH 1 FROM c'),
        bind('', [], { results: [1] }),
        describe('P'),
        execute(),
      ],
      ...[SYNC, query('MOVE 2 c'), close('P', 'c'), query('FETCH c'), query('ROLLBACK')],
    ],
    'C(BEGIN) Z(T) 1 2 C(DECLARE CURSOR) T(id:23) 1 2 T(id:23b) D(x00000002) C(FETCH 1) Z(T) C(MOVE 2) Z(T) 3 ' +
      'E(34000) Z(E) C(ROLLBACK) Z',
  ],
  [
    'PREPARE and Parse share their statements',
    [
      query('PREPARE n AS SELECT 1 AS a'),
      bind('n'),
      execute(),
      parse('', 'EXECUTE s (1)'),
      bind(''),
      describe('P'),
      execute(),
      SYNC,
    ],
    'C(PREPARE) Z 2 D(1) C(SELECT 1) 1 2 T(id:23,v:25) D(1,a) C(SELECT 1) Z',
  ],
  [
    'notifications follow the commit, in order and without repetitions',
    [
      "BEGIN; LISTEN a; NOTIFY a, '2'; NOTIFY a, '1'; NOTIFY b",
      "NOTIFY a, '2'; SAVEPOINT s; NOTIFY a, '3'; ROLLBACK TO s",
      'COMMIT',
      "NOTIFY a, '4'; UNLISTEN a",
    ].map((text) => query(text)),
    'C(BEGIN) C(LISTEN) C(NOTIFY) C(NOTIFY) C(NOTIFY) Z(T) C(NOTIFY) C(SAVEPOINT) C(NOTIFY) C(ROLLBACK) Z(T) ' +
      'C(COMMIT) A(a,2) A(a,1) Z C(NOTIFY) C(UNLISTEN) Z',
  ],
  [
    'a notification is committed by the Sync',
    [run('LISTEN a'), run('SELECT 1 FROM pg_notify($1, $2)', 'a', 'x'), SYNC, query('UNLISTEN *')],
    '1 2 C(LISTEN) 1 2 D(1) C(SELECT 1) A(a,x) Z C(UNLISTEN) Z',
  ],
  [
    'a deferred constraint fails the commit, which ends the transaction',
    [
      query('CREATE TABLE child (id int REFERENCES t DEFERRABLE INITIALLY DEFERRED)'),
      ...['BEGIN', 'INSERT INTO child VALUES (99)', 'COMMIT'].map((text) => query(text)),
      query('BEGIN; INSERT INTO child VALUES (99); COMMIT'),
      query('INSERT INTO child VALUES (99); SELECT 1 AS a'),
      ...[run('INSERT INTO child VALUES (99)'), run('SELECT 1'), SYNC, query('DROP TABLE child')],
    ],
    'C(CREATE TABLE) Z C(BEGIN) Z(T) C(INSERT 0 1) Z(T) E(23503) Z C(BEGIN) C(INSERT 0 1) E(23503) Z ' +
      'C(INSERT 0 1) T(a:23) D(1) E(23503) Z 1 2 C(INSERT 0 1) 1 2 D(1) C(SELECT 1) E(23503) Z C(DROP TABLE) Z',
  ],
  [
    'a schema change and its use before one Sync',
    [run('CREATE TABLE u (id int)'), run('INSERT INTO u VALUES ($1)', '1'), run('DROP TABLE u'), SYNC],
    '1 2 C(CREATE TABLE) 1 2 C(INSERT 0 1) 1 2 C(DROP TABLE) Z',
  ],
  [
    'a changed result type',
    [parse('all', 'SELECT * FROM t'), SYNC, query('ALTER TABLE t ADD COLUMN n int'), bind('all'), SYNC],
    '1 Z C(ALTER TABLE) Z E(0A000) Z',
  ],
  [
    'COPY in text, with defaults and an identity column',
    [
      query("CREATE TABLE c (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, v varchar(9) DEFAULT 'd')"),
      copyIn('(v) FROM STDIN', 'a\\tb\\303\\251\r\n\\N\r\n\r\n\\.\r\nignored'),
      copyIn('(id) FROM STDIN', '4'),
      query('COPY c TO STDOUT'),
    ],
    'C(CREATE TABLE) Z G C(COPY 3) Z G C(COPY 1) Z H d(1\ta\\tbé\n) d(2\t\\N\n) d(3\t\n) d(4\td\n) c C(COPY 4) Z',
  ],
  [
    'COPY in CSV',
    [
      copyIn("FROM STDIN CSV HEADER DELIMITER ';'", 'id;v\n5;"a;""\nb"\n6;\n7;""\n'),
      query(
        'COPY (SELECT * FROM c WHERE id > 4 ORDER BY id) TO STDOUT (FORMAT csv, HEADER, FORCE_QUOTE (id))',
      ),
    ],
    'G C(COPY 3) Z H d(id,v\n) d("5","a;""\nb"\n) d("6",\n) d("7",""\n) c C(COPY 3) Z',
  ],
  [
    'COPY in binary, and in the extended protocol',
    [
      ...[
        run('COPY c (id) FROM STDIN BINARY'),
        SYNC,
        copyData(Buffer.from(`${BINARY_ROW}ffff`, 'hex')),
        COPY_DONE,
      ],
      ...[SYNC, run('COPY (DELETE FROM c WHERE id = 9 RETURNING id) TO STDOUT (FORMAT binary)'), SYNC],
    ],
    `1 2 G C(COPY 1) Z 1 2 H d(x${BINARY_ROW}) d(\ufffd\ufffd) c C(COPY 1) Z`,
  ],
  [
    'a COPY that fails changes nothing',
    [
      ...['x\ta', '11', '11\ta\tb', '1\ta', '11\t0123456789'].map((line) =>
        copyIn('FROM STDIN', `10\ta\n${line}\n`),
      ),
      copyIn('FROM STDIN CSV', '10,"a\n'),
      ...[query('COPY c FROM STDIN'), copyData('10\ta\n'), wireMessage('f', 'no')],
      ...[query('BEGIN'), copyIn('FROM STDIN', '10\ta\n'), query('ROLLBACK; SELECT id FROM c WHERE id = 10')],
    ],
    'G E(22P02) Z G E(22P04) Z G E(22P04) Z G E(23505) Z G E(22001) Z G E(22P04) Z G E(57014) Z ' +
      'C(BEGIN) Z(T) G C(COPY 1) Z(T) C(ROLLBACK) T(id:23) C(SELECT 0) Z',
  ],
  [
    'a COPY that cannot begin',
    ['missing FROM STDIN', 'c (x) TO STDOUT', "c TO STDOUT (QUOTE 'x')", 'c TO STDOUT (FORMAT x)'].map(
      (rest) => query(`COPY ${rest}`),
    ),
    'E(42P01) Z E(42703) Z E(0A000) Z E(22023) Z',
  ],
  ['DO with a notice', [run("DO 'BEGIN RAISE NOTICE ''a''; END'"), SYNC], '1 2 N(00000) C(DO) Z'],
  ['a closed statement', [close('S', 's'), bind('s', ['1']), SYNC], '3 E(26000) Z'],
]

/** Runs all exchanges, and describes those that get other replies. `send` writes the bytes of one. */
export async function exchangeDifferences(
  client: WireClient,
  send: (bytes: Buffer) => unknown = (bytes) => client.socket.write(bytes),
): Promise<string[]> {
  const differences: string[] = []
  for (const [title, sent, expected] of exchanges) {
    await send(Buffer.concat([...sent, END]))
    const replies: WireMessage[] = []
    let part = await client.untilReady()
    for (; part.length > 0 && !transcript(part).startsWith('T(mark:'); part = await client.untilReady())
      replies.push(...part)
    const found = transcript(replies)
    if (found !== expected) differences.push(`${title}: ${found}, expected ${expected}`)
  }
  return differences
}
