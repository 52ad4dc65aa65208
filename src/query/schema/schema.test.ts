/** Tests of KalamDB-compatible DDL on namespaces and tables: messages, names and errors. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { databaseRange } from '../../engine/keyspace/keys.ts'
import { limits } from '../../protocol/limits.ts'
import { systemNamespaces } from '../../sql/schema/system-tables.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** The message of the last statement, or the error. */
async function expect(node: SqlNode, answers: Readonly<Record<string, string | RegExp>>): Promise<void> {
  for (const [text, wanted] of Object.entries(answers)) {
    const said = await node.message(text)
    if (typeof wanted === 'string') assert.equal(said, wanted, text)
    else assert.match(said, wanted, text)
  }
}

describe('namespaces', () => {
  test('are made, found in any case, and made once', () =>
    expect(new SqlNode(), {
      'CREATE NAMESPACE n': "Namespace 'n' created successfully",
      'CREATE NAMESPACE N': "Namespace 'n' already exists",
      'CREATE NAMESPACE IF NOT EXISTS n': "Namespace 'n' created successfully",
      'CREATE NAMESPACE IF NOT EXISTS "default"': "Namespace 'default' created successfully",
      'USE N': "Namespace switched to 'n'",
    }))

  test('are dropped when nothing is in them, or with all that is', async () => {
    const node = new SqlNode()
    await expect(node, {
      'CREATE NAMESPACE n': /created/,
      'CREATE TABLE n.t (id INT PRIMARY KEY)': /created/,
      'DROP NAMESPACE n':
        "Cannot drop namespace 'n': namespace contains 1 table(s). Drop all tables first or use CASCADE.",
      'DROP NAMESPACE n CASCADE': "Namespace 'n' dropped successfully",
      'DROP NAMESPACE N': "Namespace 'n' not found",
      'DROP NAMESPACE IF EXISTS never_there': "Namespace 'never_there' does not exist",
      'SELECT * FROM n.t': /not found/,
      'DROP NAMESPACE system': /reserved/,
    })
    assert.deepEqual(await node.rows("SELECT * FROM system.namespaces WHERE namespace_id = 'n'"), [])
  })

  test('have options, and show them', async () => {
    const node = new SqlNode()
    await expect(node, {
      'CREATE NAMESPACE n': /created/,
      "ALTER NAMESPACE n SET OPTIONS (owner = 'me', compatibility = 'postgresql')":
        "Namespace 'n' altered successfully",
      "ALTER NAMESPACE n SET DESCRIPTION 'ours'": "Namespace 'n' altered successfully",
      "ALTER NAMESPACE n SET OPTIONS (compatibility = 'oracle')": /'postgresql' or 'kalamdb'/,
      'CREATE TABLE n.t (a INT)': /created/,
    })
    assert.deepEqual(await node.rows("SELECT options, table_count FROM system.namespaces WHERE name = 'n'"), [
      ['{"compatibility":"postgresql","description":"ours","owner":"me"}', 1],
    ])
  })

  test('have no names of the system', async () => {
    for (const name of ['system', 'SYS', 'root', 'kalamdb', 'Information_Schema', 'pg_catalog']) {
      await expect(new SqlNode(), { [`CREATE NAMESPACE ${name}`]: /reserved and cannot be used/ })
    }
  })
})

describe('CREATE TABLE', () => {
  test('says what it made, and the same again to who repeats it', () =>
    expect(new SqlNode(), {
      'CREATE NAMESPACE n': /created/,
      "CREATE TABLE n.t (id BIGINT PRIMARY KEY, name TEXT) WITH (TYPE = 'SHARED')":
        'Shared table n.t created successfully',
      'CREATE SHARED TABLE n.t (id BIGINT PRIMARY KEY, name VARCHAR)':
        'Table n.t already exists (IF NOT EXISTS)',
      'CREATE TABLE IF NOT EXISTS n.T (other INT PRIMARY KEY)': 'Table n.t already exists (IF NOT EXISTS)',
      'CREATE TABLE n.t (id INT PRIMARY KEY, name TEXT)': 'Table n.t already exists',
      'DROP STREAM TABLE n.t': "Table 'n.t' is a SHARED table, not a STREAM table",
      'DROP TABLE n.t': /^Table n.t dropped successfully. Cleanup job: CL-[0-9a-f]{12}$/,
      'CREATE TABLE n.t (id INT PRIMARY KEY )': 'Shared table n.t created successfully',
    }))

  test('wants a namespace, and says how to make it', () =>
    expect(new SqlNode(), {
      'CREATE TABLE x.t (id INT PRIMARY KEY)':
        "Namespace 'x' does not exist. Create it first with CREATE NAMESPACE x",
    }))

  test('wants one primary key, but in a schema as PostgreSQL has it', () =>
    expect(new SqlNode(), {
      'CREATE TABLE t (id TEXT, name TEXT)': 'Shared tables require a PRIMARY KEY column',
      'CREATE TABLE t (a INT PRIMARY KEY, b INT PRIMARY KEY)': 'Multiple PRIMARY KEY definitions found',
      'CREATE TABLE t (a INT, b INT, PRIMARY KEY (a, b))': /created/,
      "CREATE NAMESPACE plain WITH (compatibility = 'postgresql')": /created/,
      'CREATE TABLE plain.t (a INT)': /created/,
      'CREATE SCHEMA app': /created/,
      'CREATE TABLE app.t (a INT)': /created/,
    }))

  test('takes the names that tables and columns may have', async () => {
    const node = new SqlNode()
    const long = 'a'.repeat(64)
    await expect(node, {
      'CREATE TABLE "select" (id INT PRIMARY KEY)': /reserved SQL keyword/,
      'CREATE TABLE "1abc" (id INT PRIMARY KEY)': 'Name cannot start with a number',
      'CREATE TABLE _x (id INT PRIMARY KEY)':
        'Name cannot start with underscore (reserved for system columns)',
      'CREATE TABLE "a b" (id INT PRIMARY KEY)': /may contain only letters/,
      'CREATE TABLE "" (id INT PRIMARY KEY)': /./,
      [`CREATE TABLE ${long} (id INT PRIMARY KEY)`]: /created/,
      [`CREATE TABLE ${long}a (id INT PRIMARY KEY)`]: 'Name is too long (65 characters, max 64)',
      'CREATE TABLE words (id INT PRIMARY KEY, "order" INT CHECK ("order" > 0), "group" INT UNIQUE)':
        /created/,
      'ALTER TABLE words RENAME COLUMN "order" TO "select"': /altered/,
      'INSERT INTO words (id, "select", "group") VALUES (1, 0, 2)': /CHECK/,
      'CREATE SCHEMA app': /created/,
      'CREATE TABLE app."order" (id INT)': /created/,
      'ALTER TABLE app."order" ADD PRIMARY KEY (id)': 'ADD PRIMARY KEY is not supported',
      'ALTER TABLE app."order" RENAME TO "table"': /altered/,
      'CREATE TABLE t (id INT PRIMARY KEY, _seq INT)': /underscore/,
      'CREATE TABLE t (id INT PRIMARY KEY, _deleted INT)': /underscore/,
      'CREATE TABLE t (id INT PRIMARY KEY, Name TEXT, name TEXT)':
        "Duplicate column name 'name'. Column names are case-insensitive.",
      'CREATE TABLE t (id INT PRIMARY KEY, message TEXT, name TEXT, value TEXT, timestamp TEXT, key TEXT)':
        /created/,
    })
  })

  test('has all types', async () => {
    const node = new SqlNode()
    const types = [
      ...['BOOLEAN', 'INT', 'BIGINT', 'DOUBLE', 'FLOAT', 'TEXT', 'TIMESTAMP', 'DATE', 'DATETIME', 'TIME'],
      ...['JSON', 'BYTES', 'EMBEDDING(384)', 'UUID', 'DECIMAL(10,2)', 'SMALLINT', 'FILE'],
    ]
    await expect(node, {
      [`CREATE TABLE t (id INT PRIMARY KEY, ${types.map((type, i) => `c${i} ${type}`).join(', ')})`]:
        /created/,
      'CREATE TABLE u (id INT PRIMARY KEY, e EMBEDDING(10000))': /EMBEDDING dimension 10000/,
      'CREATE TABLE u (id INT PRIMARY KEY, d DECIMAL(39,2))': /DECIMAL precision 39/,
      'CREATE TABLE u (id INT PRIMARY KEY, d MONEYBAG)': 'type "moneybag" does not exist',
      'CREATE TABLE u (d JSON PRIMARY KEY)': /cannot be ordered/,
    })
    const { columns } = node.table('t')
    assert.deepEqual(columns[15]?.type, { kind: 'decimal', precision: 10, scale: 2 })
  })

  test('takes options by their names, and refuses what there is not', () =>
    expect(new SqlNode(), {
      "CREATE TABLE a (id INT PRIMARY KEY) WITH (flush_policy = 'rows:5,interval:60', access_level = 'public')":
        /created/,
      'CREATE TABLE b (id INT PRIMARY KEY) STORAGE local FLUSH INTERVAL 300s ROW_THRESHOLD 10': /created/,
      "CREATE TABLE c (id INT PRIMARY KEY) WITH (flush_policy = 'rows:0')":
        "FLUSH_POLICY must specify 'rows' or 'interval' > 0",
      "CREATE TABLE c (id INT PRIMARY KEY) WITH (colour = 'red')": "Unknown table option 'COLOUR'",
      "CREATE SHARED TABLE c (id INT PRIMARY KEY) WITH (type = 'user')": /Conflicting table type/,
      "CREATE USER TABLE c (id INT PRIMARY KEY) WITH (access_level = 'public')": /only supported for SHARED/,
      'CREATE USER TABLE c (id INT PRIMARY KEY) WITH (ttl_seconds = 5)': /only supported for STREAM/,
      'CREATE USER TABLE c (id INT PRIMARY KEY) WITH (use_user_storage = true)': /not supported/,
      'CREATE USER TABLE c (id INT)': 'User tables require a PRIMARY KEY column',
      'CREATE USER TABLE own (id INT PRIMARY KEY)': 'User table default.own created successfully',
      'ALTER TABLE own SET ACCESS LEVEL public': /only supported for SHARED/,
      'STORAGE FLUSH TABLE own': /no pending writes for table 'default.own'/,
      "CREATE TABLE s (id INT) WITH (type = 'stream', ttl_seconds = 60)":
        'Stream table default.s created successfully',
      'CREATE TABLE c (id INT PRIMARY KEY) WITH (ttl_seconds = 60)': /only supported for STREAM tables/,
      "CREATE TABLE c (id INT PRIMARY KEY) WITH (storage_id = 'x')": "Storage 'x' does not exist",
    }))

  test('R20: has as many columns and options as the limits say', async () => {
    const columns = Array.from({ length: limits.sqlColumns }, (_, i) => `c${i} INT`)
    await expect(new SqlNode(), {
      [`CREATE TABLE t (${columns.join(', ')}, PRIMARY KEY (c0))`]: /created/,
      'ALTER TABLE t ADD COLUMN more INT':
        'too many columns in a table: the maximum is 1000 (limit sqlColumns)',
      [`CREATE NAMESPACE n WITH (note = '${'x'.repeat(limits.sqlOptionBytes)}')`]:
        'too many bytes in the options of a namespace: the maximum is 4096 (limit sqlOptionBytes)',
    })
  })

  test('keeps defaults, checks and unique columns', async () => {
    const node = new SqlNode()
    await expect(node, {
      [`CREATE TABLE t (id BIGINT AUTO_INCREMENT PRIMARY KEY, n INT DEFAULT 1 + 1 CHECK (n > 0), u TEXT UNIQUE,
        at TIMESTAMP DEFAULT NOW(), CONSTRAINT pair UNIQUE (n, u), CHECK (n < 10 OR u IS NULL))`]: /created/,
      "CREATE TABLE v (id INT PRIMARY KEY, n INT DEFAULT 'x')": /invalid input/,
      'CREATE TABLE v (id INT PRIMARY KEY, at TIMESTAMP CHECK (at < NOW()))': /not supported/,
      'CREATE TABLE v (id INT PRIMARY KEY, CHECK (other > 0))': /other/,
    })
    const { columns, indexes, checks } = node.table('t')
    assert.deepEqual(columns[1]?.default?.values, [2])
    await node.rows('CREATE TABLE w (id INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY)')
    assert.deepEqual(node.table('w').columns[0]?.type, { kind: 'bigint' })
    assert.deepEqual(
      indexes.map(({ name, state }) => [name, state]),
      [
        ['t_u_key', 'ready'],
        ['pair', 'ready'],
      ],
    )
    assert.deepEqual(
      checks.map(({ name }) => name),
      ['t_n_check', 't_check'],
    )
  })
})

describe('ALTER TABLE', () => {
  test('changes columns, each time one version more, and keeps the versions before', async () => {
    const node = new SqlNode()
    await expect(node, {
      'CREATE TABLE t (id INT PRIMARY KEY, email TEXT)': /created/,
      'ALTER TABLE t ADD COLUMN age INT':
        'Table default.t altered successfully: ADD COLUMN age INT (version 2)',
      "ALTER TABLE t ADD status TEXT DEFAULT 'active'":
        'Table default.t altered successfully: ADD COLUMN status TEXT (version 3)',
      'ALTER TABLE t ADD Age INT': "Column 'age' already exists",
      'ALTER TABLE t DROP COLUMN email': /DROP COLUMN email \(version 4\)/,
      'SELECT email FROM t': /email/,
      'ALTER TABLE t DROP COLUMN _deleted': "Cannot drop column '_deleted': system column cannot be modified",
      'ALTER TABLE t DROP COLUMN id': "Cannot drop column 'id': it is part of the primary key",
      'ALTER TABLE t RENAME COLUMN age TO years': /RENAME COLUMN age TO years \(version 5\)/,
      'ALTER TABLE t MODIFY COLUMN years BIGINT': /MODIFY COLUMN years BIGINT \(version 6\)/,
      'ALTER TABLE t ALTER COLUMN years TYPE BIGINT':
        'Table default.t unchanged: MODIFY COLUMN years BIGINT (version 6 - no changes needed)',
      'ALTER TABLE t SET ACCESS LEVEL public': /SET ACCESS LEVEL Public \(version 7\)/,
      'ALTER TABLE t ADD COLUMN email BIGINT': /version 8/,
      'ALTER TABLE missing ADD COLUMN a INT': /not found/,
      'ALTER TABLE system.users ADD COLUMN a INT':
        "Cannot alter system table 'system.users'. System tables are managed internally.",
    })
    assert.deepEqual(
      (await node.rows('DESCRIBE TABLE t')).map(([name, position, , type]) => [name, position, type]),
      [
        ['id', 1, 'INT'],
        ['years', 2, 'BIGINT'],
        ['status', 3, 'TEXT'],
        ['email', 4, 'BIGINT'],
      ],
    )
    const versions =
      'SELECT schema_version, is_latest FROM system.schemas ORDER BY schema_version DESC LIMIT 2'
    assert.deepEqual(await node.rows(versions), [
      [8, true],
      [7, false],
    ])
    assert.equal(new Set((await node.rows('DESCRIBE TABLE t HISTORY')).map((row) => row[8])).size, 8)
    await expect(node, { 'DROP TABLE t': /dropped/ })
    assert.deepEqual(await node.rows('SELECT * FROM system.schemas'), [])
  })

  test('changes constraints and indexes', async () => {
    const node = new SqlNode()
    await expect(node, {
      'CREATE TABLE t (id INT PRIMARY KEY, a INT, b TEXT)': /created/,
      'ALTER TABLE t ADD CONSTRAINT positive CHECK (a > 0)': /ADD positive \(version 2\)/,
      'ALTER TABLE t ADD CONSTRAINT positive CHECK (a > 1)': "Constraint 'positive' already exists",
      'ALTER TABLE t RENAME COLUMN a TO amount': /version 3/,
      'ALTER TABLE t ALTER COLUMN amount SET NOT NULL': /SET NOT NULL/,
      'ALTER TABLE t ALTER COLUMN amount SET DEFAULT 7': /SET DEFAULT/,
      'CREATE INDEX ON t (b)': 'Index t_b_idx on default.t created successfully',
      'CREATE UNIQUE INDEX both_of ON t (amount, b)': 'Index both_of on default.t created successfully',
      'CREATE INDEX both_of ON t (b)': "Index 'both_of' already exists in namespace 'default'",
      'CREATE INDEX IF NOT EXISTS both_of ON t (b)': 'Index both_of already exists (IF NOT EXISTS)',
      'CREATE INDEX ON t (b || b)': /an index on an expression is not supported/,
      'DROP INDEX t_b_idx': 'Index default.t_b_idx dropped successfully',
      'DROP INDEX "t_b_idx"': "Index 't_b_idx' not found in namespace 'default'",
      'CREATE INDEX t_b_idx ON t (amount)': 'Index t_b_idx on default.t created successfully',
      'DROP INDEX IF EXISTS t_b_idx': 'Index default.t_b_idx dropped successfully',
      'DROP INDEX nothing': "Index 'nothing' not found in namespace 'default'",
      'ALTER TABLE t DROP CONSTRAINT nothing': "Constraint 'nothing' does not exist",
    })
    assert.deepEqual(await node.rows('SHOW INDEXES FROM t'), [['both_of', 'amount, b', true, 'ready', null]])
    assert.deepEqual(
      await node.rows(
        'SELECT constraint_name, constraint_type FROM information_schema.table_constraints ORDER BY 1',
      ),
      [
        ['both_of', 'UNIQUE'],
        ['positive', 'CHECK'],
        ['t_pkey', 'PRIMARY KEY'],
      ],
    )
    const columns = `SELECT column_name, column_default, is_nullable FROM information_schema.columns
      WHERE table_name = 't' AND ordinal_position = 2`
    assert.deepEqual(await node.rows(columns), [['amount', '7', 'NO']])
  })
})

describe('what there is', () => {
  const ALWAYS = ['namespaces', 'tables', 'schemas', 'columns', 'users', 'stats', 'settings', 'datatypes']

  test('every table of the system answers with its own columns', async () => {
    const node = new SqlNode()
    await expect(node, { "CREATE TABLE t (id INT PRIMARY KEY, a TEXT DEFAULT 'it''s')": /created/ })
    for (const [namespace, { tables }] of systemNamespaces) {
      for (const { name, columns } of tables.values()) {
        const { results, error } = await node.answer(`SELECT * FROM "${namespace}".${name}`)
        assert.equal(error, null, name)
        const [result] = results
        assert.ok(result?.kind === 'rows' && (result.count > 0 || !ALWAYS.includes(name)), name)
        assert.deepEqual(
          result.columns.map((column) => column.name),
          columns.map((column) => column.name),
        )
      }
    }
  })

  test('SHOW lists it', async () => {
    const node = new SqlNode()
    await expect(node, {
      'CREATE NAMESPACE n': /created/,
      'CREATE TABLE n.t (id INT PRIMARY KEY)': /created/,
      'CREATE TABLE u (id INT PRIMARY KEY)': /created/,
    })
    assert.deepEqual(
      (await node.rows('SHOW TABLES')).map((row) => row[0]),
      ['default:u', 'n:t'],
    )
    assert.deepEqual(
      (await node.rows('SHOW TABLES IN n')).map((row) => row[0]),
      ['n:t'],
    )
    assert.deepEqual(
      (await node.rows('SHOW NAMESPACES')).map((row) => row[0]),
      ['default', 'n'],
    )
    assert.deepEqual(await node.rows('SHOW STATS FOR TABLE n.t'), [['t', 'n', 1, 0, 0, 0, null]])
    assert.deepEqual(await node.rows('SHOW timezone'), [['UTC']])
    await expect(node, {
      "SET timezone = 'UTC'": 'SET',
      "SET timezone = 'Europe/Vienna'": 'timezone cannot be changed; it is always UTC',
      'SHOW nonsense': 'unrecognized setting "nonsense"',
      'SHOW constructor': 'unrecognized setting "constructor"',
      'DESCRIBE nothing': "Table 'nothing' not found in namespace 'default'",
    })
  })
})

test('DROP, TRUNCATE and DROP NAMESPACE leave no row of a table in the store', async () => {
  const node = new SqlNode()
  const { store } = node.executor
  const left = (id: number): number => {
    const { from, to } = databaseRange(id)
    return store.range(from, to, 1_000).length
  }
  for (const end of ['DROP TABLE n.t', 'TRUNCATE n.t', 'DROP NAMESPACE n CASCADE']) {
    await node.rows('CREATE NAMESPACE IF NOT EXISTS n')
    await node.rows('CREATE TABLE IF NOT EXISTS n.t (id INT PRIMARY KEY, a INT UNIQUE)')
    await node.rows('INSERT INTO n.t VALUES (1, 1), (2, 2), (3, 3)')
    await node.rows('DELETE FROM n.t WHERE id = 2')
    const id = node.executor.engine.tables.definitions.table('n', 't')?.id ?? 0
    assert.ok(left(id) > 0)
    await node.rows(end)
    assert.equal(left(id), 0, end)
  }
})
