/**
 * Generated owners, memberships, grants, policies, views, triggers and statements of several roles. Each statement must
 * be allowed or denied as in PostgreSQL, and return its rows. Errors are not compared, because Kvorum reports a hidden
 * object as missing.
 */

import { must } from '../../lib/assert.ts'
import { SeededChoices } from '../random-choice.ts'
import { LocalSession } from './local-session.ts'
import type { ReferenceServer } from './reference-server.ts'
import { answerLines, type ScriptSession } from './scripts.ts'
import type { WireAnswer } from './wire-client.ts'

const STATEMENTS = 400
const LOGINS = ['ann', 'bob', 'cat']
const ROLES = [...LOGINS, 'staff', 'readers']
const SCHEMAS = ['one', 'two']
const TABLES = ['one.a', 'one.b', 'two.c']
const VIEWS = ['one.v', 'two.w']
const RELATIONS = [...TABLES, ...VIEWS]
const TABLE_PRIVILEGES = ['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'TRUNCATE', 'REFERENCES', 'TRIGGER']
const COLUMN_PRIVILEGES = ['SELECT', 'SELECT', 'INSERT', 'UPDATE', 'ALL']
const PREDEFINED = ['pg_read_all_data', 'pg_write_all_data']
const POLICIES = ['p', 'q', 'r', 's']

/** It records what it is shown, and the role that it runs as. */
function triggerFunction(name: string, seen: string, from = '', rest = ''): string {
  return `CREATE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    INSERT INTO public.log SELECT current_user, TG_NAME, TG_OP, ${seen} ${from};
    ${rest} RETURN coalesce(NEW, OLD); END $$`
}

/** A trigger passes to the new owner of its relation, who then limits what these may do (F26). */
const USING_TABLES = [
  'DROP FUNCTION IF EXISTS log_table, write_table CASCADE',
  triggerFunction('log_table', 'n::text', 'FROM two.c'),
  triggerFunction('write_table', 'NEW::text', '', 'UPDATE one.b SET n = 3 WHERE id = NEW.id;'),
].join(';')

const SET_UP = [
  ...ROLES.map((role) => `CREATE ROLE ${role}${LOGINS.includes(role) ? ' LOGIN' : ''}`),
  // PostgreSQL gives it to everybody by default (F25).
  'GRANT CONNECT ON DATABASE kvorum TO PUBLIC',
  ...SCHEMAS.map((schema) => `CREATE SCHEMA ${schema}; GRANT ALL ON SCHEMA ${schema} TO ${ROLES}`),
  'GRANT CREATE ON SCHEMA public TO PUBLIC; CREATE SEQUENCE s',
  "CREATE FUNCTION one.f() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM one.a); END'",
  'CREATE TABLE log (role text, name text, operation text, seen text); GRANT INSERT ON log TO PUBLIC',
  triggerFunction('log_row', "concat(OLD, '>', NEW)"),
  triggerFunction('log_changed', 'changed::text', 'FROM changed'),
  USING_TABLES,
]

/** Even seeds start with these, so that more of their statements get as far as columns, policies and triggers. */
const OBJECTS = [
  ...TABLES.map(
    (table) =>
      `CREATE TABLE ${table} (id int PRIMARY KEY, n int); INSERT INTO ${table} VALUES (1, 1), (2, 3)`,
  ),
  'CREATE VIEW one.v AS SELECT n, id FROM one.a WHERE n < 3; CREATE VIEW two.w AS SELECT id, n FROM one.v',
  'ALTER VIEW one.v OWNER TO ann; ALTER VIEW two.w OWNER TO bob',
  ...RELATIONS.map(
    (relation) => `GRANT SELECT (id), INSERT (id), UPDATE (n), DELETE ON ${relation} TO ${LOGINS}`,
  ),
]

/** These views go to root, because their owners would limit the invoker (F26). Every view depends on itself. */
const OVER_INVOKERS = `SELECT DISTINCT v.oid::regclass FROM pg_class v JOIN pg_rewrite r ON r.ev_class = v.oid
  JOIN pg_depend d ON d.objid = r.oid JOIN pg_class used ON used.oid = d.refobjid
  WHERE 'security_invoker=true' = ANY (used.reloptions) AND v.relowner <> 'root'::regrole`

type Sessions = readonly [kvorum: ScriptSession, postgres: ScriptSession]

class PrivilegeStatements {
  readonly #choices: SeededChoices

  constructor(seed: number) {
    this.#choices = new SeededChoices(seed)
  }

  /** The account that sends it, and its text. */
  next(): readonly [string, string] {
    const c = this.#choices
    const login = c.pick(LOGINS)
    return c.weighted<readonly [string, string]>(
      [3, () => ['root', this.#membership()]],
      [1, () => ['root', `ALTER ROLE ${c.pick(ROLES)} ${c.pick(['INHERIT', 'INHERIT', 'NOINHERIT'])}`]],
      [1, () => [login, this.#membership()]],
      [8, () => ['root', this.#grant()]],
      [7, () => ['root', this.#columnGrant()]],
      [
        1,
        () => [
          'root',
          `${c.pick(['GRANT % TO', 'REVOKE % FROM', 'REVOKE % FROM']).replace('%', c.pick(PREDEFINED))} ${c.pick(ROLES)}`,
        ],
      ],
      [10, () => [login, this.#grant()]],
      [2, () => [c.pick(['root', login]), this.#ownership()]],
      [2, () => [login, c.chance(50) ? 'RESET ROLE' : `SET ROLE ${c.pick(ROLES)}`]],
      [2, () => [login, this.#defaults()]],
      [10, () => [login, this.#definition()]],
      [3, () => ['root', this.#rowSecurity()]],
      [1, () => [login, this.#rowSecurity()]],
      [8, () => [c.pick(['root', 'root', login]), this.#policy()]],
      [1, () => ['root', `ALTER ROLE ${c.pick(ROLES)} ${c.chance(25) ? '' : 'NO'}BYPASSRLS`]],
      // Policies only matter for tables that have rows, and that others may use.
      [2, () => ['root', `GRANT SELECT, INSERT, UPDATE, DELETE ON ${c.pick(TABLES)} TO ${c.pick(ROLES)}`]],
      [3, () => ['root', this.#rows()]],
      [2, () => [c.pick(['root', login]), this.#viewChange()]],
      [4, () => ['root', this.#trigger()]],
      [2, () => ['root', c.pick(['DELETE FROM log RETURNING *', `SELECT * FROM ${c.pick(TABLES)}`])]],
      [55, () => [login, this.#access()]],
      [10, () => [login, this.#merge()]],
      [5, () => [login, this.#systemColumns()]],
    )
  }

  #membership(): string {
    const c = this.#choices
    const [role, member] = [c.pick(ROLES), c.pick(ROLES)]
    return c.chance(65)
      ? `GRANT ${role} TO ${member}${c.chance(30) ? ' WITH ADMIN OPTION' : ''}`
      : `REVOKE ${c.chance(20) ? 'ADMIN OPTION FOR ' : ''}${role} FROM ${member}`
  }

  #action(privileges: readonly string[], target: string): string {
    const c = this.#choices
    const what = `${c.chance(20) ? 'ALL' : c.some(privileges, 3)} ON ${target}`
    const grantee = c.chance(10) ? 'PUBLIC' : c.pick(ROLES)
    if (c.chance(70)) return `GRANT ${what} TO ${grantee}${c.chance(35) ? ' WITH GRANT OPTION' : ''}`
    return `REVOKE ${c.chance(20) ? 'GRANT OPTION FOR ' : ''}${what} FROM ${grantee} ${c.pick(['CASCADE', ''])}`
  }

  #grant(): string {
    const c = this.#choices
    return c.weighted(
      [10, () => this.#action(TABLE_PRIVILEGES, c.pick(TABLES))],
      [5, () => this.#action(TABLE_PRIVILEGES.slice(0, 4), c.pick(VIEWS))],
      [1, () => this.#action(TABLE_PRIVILEGES, `ALL TABLES IN SCHEMA ${c.pick(SCHEMAS)}`)],
      [2, () => this.#action(['USAGE', 'CREATE'], `SCHEMA ${c.pick(SCHEMAS)}`)],
      [2, () => this.#action(['USAGE', 'SELECT', 'UPDATE'], 'SEQUENCE s')],
      [1, () => this.#action(['EXECUTE'], 'FUNCTION one.f()')],
    )
  }

  /** It has no grant option: PostgreSQL keeps what a role has passed on after its option on the table has ended. */
  #columnGrant(): string {
    const c = this.#choices
    const [privilege, columns] = [c.pick(COLUMN_PRIVILEGES), c.pick(['id', 'n', 'id, n'])]
    const what = `${privilege} (${columns}) ON ${c.pick(RELATIONS)}`
    return c.chance(80) ? `GRANT ${what} TO ${c.pick(ROLES)}` : `REVOKE ${what} FROM ${c.pick(ROLES)}`
  }

  #defaults(): string {
    const c = this.#choices
    const role = c.chance(20) ? `FOR ROLE ${c.pick(ROLES)}` : ''
    const schema = c.chance(50) ? `IN SCHEMA ${c.pick(SCHEMAS)}` : ''
    return `ALTER DEFAULT PRIVILEGES ${role} ${schema} ${this.#action(TABLE_PRIVILEGES, 'TABLES')}`
  }

  #ownership(): string {
    const c = this.#choices
    const to = c.pick(ROLES)
    return c.weighted(
      [5, () => `ALTER TABLE ${c.pick(TABLES)} OWNER TO ${to}`],
      [2, () => `ALTER VIEW ${c.pick(VIEWS)} OWNER TO ${to}`],
      [1, () => `ALTER SEQUENCE s OWNER TO ${to}`],
      [1, () => `ALTER SCHEMA ${c.pick(SCHEMAS)} OWNER TO ${to}`],
      [1, () => `REASSIGN OWNED BY ${c.pick(ROLES)} TO ${to}`],
    )
  }

  #definition(): string {
    const c = this.#choices
    const table = c.pick(TABLES)
    return c.weighted(
      [8, () => `CREATE TABLE ${table} (id int PRIMARY KEY, n int)`],
      [4, () => this.#view()],
      [1, () => `DROP TABLE ${table}`],
      [1, () => `DROP VIEW ${c.pick(VIEWS)}`],
      [1, () => `ALTER TABLE ${table} ALTER n SET DEFAULT ${c.below(5)}`],
      [1, () => `CREATE INDEX ON ${table} (n)`],
      [1, () => `COMMENT ON TABLE ${table} IS 'text'`],
      [1, () => `TRUNCATE ${table}`],
    )
  }

  #view(): string {
    const c = this.#choices
    const items = c.pick(['id, n', 'id, n', 'n, id', 'id, n + 0 AS n', 'id, 1 AS n'])
    const where = c.chance(50) ? `WHERE ${this.#condition()}` : ''
    const option = c.pick(['', '', 'WITH LOCAL CHECK OPTION', 'WITH CHECK OPTION'])
    const query = `SELECT ${items} FROM ${c.pick(RELATIONS)} ${where} ${option}`
    return `CREATE VIEW ${c.pick(VIEWS)} WITH (security_invoker = ${c.chance(30)}) AS ${query}`
  }

  #viewChange(): string {
    const c = this.#choices
    const change = c.pick([
      `SET (security_invoker = ${c.chance(50)})`,
      `SET (security_barrier = ${c.chance(50)})`,
      `SET (check_option = ${c.pick(['local', 'cascaded'])})`,
      'RESET (check_option)',
      `ALTER n SET DEFAULT ${c.below(5)}`,
    ])
    return `ALTER VIEW ${c.pick(VIEWS)} ${change}`
  }

  /** Only root sends it, because the author of a trigger limits its privileges (F26). */
  #trigger(): string {
    const c = this.#choices
    const [name, table, event] = [c.pick(['t', 'u']), c.pick(TABLES), c.pick(['INSERT', 'UPDATE', 'DELETE'])]
    const version = event === 'INSERT' || (event === 'UPDATE' && c.chance(50)) ? 'NEW' : 'OLD'
    const rows = (...functions: string[]): string => `FOR EACH ROW EXECUTE FUNCTION ${c.pick(functions)}()`
    const transition = `REFERENCING ${version} TABLE changed EXECUTE FUNCTION log_changed()`
    return c.pick([
      `CREATE TRIGGER ${name} INSTEAD OF ${event} ON ${c.pick(VIEWS)} ${rows('log_row', 'write_table')}`,
      `CREATE TRIGGER ${name} AFTER ${event} ON ${table} ${transition}`,
      `CREATE CONSTRAINT TRIGGER ${name} AFTER ${event} ON ${table} INITIALLY DEFERRED ${rows('log_row', 'log_table')}`,
      `DROP TRIGGER ${name} ON ${c.pick(RELATIONS)}`,
    ])
  }

  #rowSecurity(): string {
    const c = this.#choices
    const action = c.pick(['ENABLE', 'ENABLE', 'ENABLE', 'DISABLE', 'FORCE', 'FORCE', 'NO FORCE'])
    return `ALTER TABLE ${c.pick(TABLES)} ${action} ROW LEVEL SECURITY`
  }

  #policy(): string {
    const c = this.#choices
    const policy = `${c.pick(POLICIES)} ON ${c.pick(TABLES)}`
    const command = c.pick(['ALL', 'ALL', 'SELECT', 'SELECT', 'INSERT', 'UPDATE', 'DELETE'])
    const kind = c.chance(25) ? 'RESTRICTIVE' : 'PERMISSIVE'
    const roles = c.chance(50) ? '' : `TO ${c.some(ROLES, 3)}`
    const using = command !== 'INSERT' && c.chance(90) ? `USING (${this.#condition()})` : ''
    const mayCheck = command !== 'SELECT' && command !== 'DELETE'
    const check = mayCheck && c.chance(using === '' ? 90 : 40) ? `WITH CHECK (${this.#condition()})` : ''
    return c.weighted(
      [6, () => `CREATE POLICY ${policy} AS ${kind} FOR ${command} ${roles} ${using} ${check}`],
      [1, () => `ALTER POLICY ${policy} ${roles} ${using} ${check}`],
      [2, () => `DROP POLICY ${policy}`],
    )
  }

  /** It has no subquery, because the author of a policy needs SELECT on what it reads (F26). */
  #condition(): string {
    const c = this.#choices
    return c.pick([
      'true',
      `id % 2 = ${c.below(2)}`,
      `id <> ${c.below(6)}`,
      `n < ${1 + c.below(4)}`,
      `n > 0 OR current_user = '${c.pick(ROLES)}'`,
      `nullif(n, ${c.below(5)}) >= 0`,
    ])
  }

  #rows(): string {
    const c = this.#choices
    const rows = `SELECT id, (id + ${c.below(5)}) % 5 FROM generate_series(0, 4) id`
    return `INSERT INTO ${c.pick(TABLES)} ${rows} ON CONFLICT DO NOTHING`
  }

  /** No row of the source matches twice, and the order of its rows does not matter. */
  #merge(): string {
    const c = this.#choices
    const source = c.chance(50) ? c.pick(TABLES) : `(SELECT ${c.below(6)} AS id, ${c.below(5)} AS n)`
    const value = (): string => c.pick(['2', '2', 'DEFAULT', 's.n', 't.n', '(SELECT t.n)', '(SELECT s.n)'])
    const and = (...conditions: string[]): string => (c.chance(30) ? `AND ${c.pick(conditions)}` : '')
    const change = c.pick([`UPDATE SET n = ${value()}`, `UPDATE SET n = ${value()}`, 'DELETE', 'DO NOTHING'])
    const insert = c.pick([
      '(id) VALUES (s.id)',
      'VALUES (s.id)',
      'VALUES (s.id, s.n)',
      'VALUES (s.id, DEFAULT)',
    ])
    const matched = `WHEN MATCHED ${and('t.n < 3', 's.n < 3', 't IS NOT NULL')} THEN ${change}`
    const unmatched = `WHEN NOT MATCHED ${and('s.n < 3')} THEN INSERT ${insert}`
    const on = c.pick(['t.id = s.id', 't.id = s.id', 't.id = s.id AND t.n < 4', 's.id = 1 AND t.id = 1'])
    const clauses = c.pick([matched, unmatched, `${matched} ${unmatched}`])
    return `MERGE INTO ${c.pick(TABLES)} t USING ${source} s ON ${on} ${clauses}`
  }

  /** Their values differ from PostgreSQL's, so they are only compared with each other. */
  #systemColumns(): string {
    const c = this.#choices
    const [table, column, id] = [c.pick(TABLES), c.pick(['ctid', 'ctid', 'xmin']), c.below(6)]
    const found = `ctid ${c.pick(['IN (', '= ANY (ARRAY('])}SELECT ctid FROM ${table} WHERE id <= ${id})`
    const where = `WHERE ${found}${found.includes('ANY') ? ')' : ''}`
    return c.pick([
      `SELECT count(${column}) FROM ${c.pick(RELATIONS)}`,
      `SELECT a.id FROM ${table} a JOIN ${table} b ON a.${column} = b.${column} AND a.id = b.id`,
      `SELECT ${c.pick(['id', 'n'])} FROM ${table} ${where}`,
      `UPDATE ${table} SET n = 2 ${c.pick([where, `RETURNING ${column} IS NULL`])}`,
      `DELETE FROM ${table} ${where}`,
      `MERGE INTO ${table} t USING (SELECT) s ON t.${column} IS NOT NULL WHEN MATCHED THEN UPDATE SET n = 1`,
    ])
  }

  #access(): string {
    const c = this.#choices
    const [table, relation, target, id] = [c.pick(TABLES), c.pick(RELATIONS), c.pick(RELATIONS), c.below(6)]
    const insert = `INSERT INTO ${target} (id, n) VALUES (${id}, ${c.chance(15) ? 'DEFAULT' : c.below(5)})`
    const where = c.pick(['', `WHERE id = ${id}`, 'WHERE n < 2'])
    const returning = c.pick(['', '', '', 'RETURNING n', 'RETURNING id', 'RETURNING 1', 'RETURNING *'])
    return c.weighted(
      [6, () => `SELECT ${c.pick(['*', 'count(*)', 'id', 'n'])} FROM ${relation} ${where}`],
      [
        1,
        () =>
          `SELECT a.id FROM ${table} a WHERE EXISTS (SELECT FROM ${relation} b WHERE b.id = a.${c.pick(['id', 'n'])})`,
      ],
      [
        2,
        () =>
          `INSERT INTO ${target} (id) VALUES (${id}) ${c.pick(['', 'ON CONFLICT DO NOTHING'])} ${returning}`,
      ],
      [1, () => `SELECT id FROM ${table} ${where} FOR ${c.pick(['UPDATE', 'SHARE'])}`],
      [4, () => `${insert} ${c.pick(['', 'ON CONFLICT DO NOTHING'])} ${returning}`],
      [
        2,
        () =>
          `${insert} ON CONFLICT (id) DO ${c.pick(['NOTHING', 'UPDATE SET n = 1', 'UPDATE SET n = excluded.n'])}`,
      ],
      [1, () => `INSERT INTO ${target} (id, n) SELECT id, n FROM ${relation} ON CONFLICT DO NOTHING`],
      [
        4,
        () =>
          `UPDATE ${target} SET n = ${c.pick(['2', '2', 'DEFAULT', '(n + 1) % 5'])} ${where} ${returning}`,
      ],
      [
        1,
        () =>
          `UPDATE ${target} t SET n = 1 WHERE EXISTS (SELECT WHERE ${c.pick(['t.id = 1', 't.n = 2', 't IS NOT NULL'])})`,
      ],
      [3, () => `DELETE FROM ${target} ${where} ${returning}`],
      [
        1,
        () =>
          `DO 'BEGIN LOCK ${table} IN ${c.pick(['ACCESS SHARE', 'ROW EXCLUSIVE', 'EXCLUSIVE'])} MODE; END'`,
      ],
      [1, () => c.pick(["SELECT nextval('s') > 0", "SELECT setval('s', 5)"])],
      [1, () => 'SELECT one.f()'],
    )
  }
}

function outcomeOf(text: string, answer: WireAnswer): string {
  return 'error' in answer ? 'denied' : answerLines(text, answer).join('\n')
}

/** Kvorum's answer and PostgreSQL's. What one refuses for a known reason is not sent to the other. */
async function answersTo(text: string, [ours, theirs]: Sessions): Promise<readonly WireAnswer[]> {
  const messageOf = (answer: WireAnswer): string => ('error' in answer ? (answer.error.M ?? '') : '')
  if (text.startsWith('CREATE VIEW')) {
    // Kvorum requires SELECT on what a view reads, because binding it reveals the columns.
    const answer = await ours.query(text)
    return /^permission denied for (table|view)/.test(messageOf(answer))
      ? []
      : [answer, await theirs.query(text)]
  }
  const answer = await theirs.query(text)
  // PostgreSQL also revokes from each column, and fails if the role has no privilege that columns can have.
  if (messageOf(answer).startsWith('permission denied for column')) return []
  // It ignores pg_write_all_data if a statement needs two privileges to write, and one of them has been granted.
  if (messageOf(answer).startsWith('permission denied') && /DO UPDATE|WHEN MATCHED.*WHEN NOT/.test(text)) {
    const members = await theirs.query(
      "SELECT FROM pg_auth_members WHERE roleid = 'pg_write_all_data'::regrole",
    )
    if ('rows' in members && members.rows.length > 0) return []
  }
  return [await ours.query(text), answer]
}

/** Returns the statements up to the first whose outcome differs, or null if none does. */
export function privilegeDifference(server: ReferenceServer, seed: number): Promise<string | null> {
  return server.withDatabase(async (reference, connect) => {
    const root = new LocalSession()
    await reference.query(`DROP ROLE IF EXISTS ${ROLES}`)
    const sessions = new Map<string, Sessions>([['root', [root, reference]]])
    const history: string[] = []
    const differs = async (account: string, text: string): Promise<boolean> => {
      const answers = await answersTo(text, must(sessions.get(account), 'sessions'))
      const [ours, theirs] = answers.map((answer) => outcomeOf(text, answer))
      if ((theirs ?? 'denied') !== 'denied' || ours !== theirs) history.push(`${account}: ${text}`)
      if (ours !== theirs) history.push(...answers.map((answer) => JSON.stringify(answer)))
      return ours !== theirs
    }
    const report = (): string => `Seed ${seed}, with Kvorum's answer first:\n${history.join('\n')}`
    for (const text of seed % 2 === 0 ? [...SET_UP, ...OBJECTS] : SET_UP)
      if (await differs('root', text)) return report()
    const clients = await Promise.all(LOGINS.map(connect))
    try {
      for (const [i, name] of LOGINS.entries()) {
        const ours = new LocalSession(root.node, { principal: await root.node.principalOf(name) })
        sessions.set(name, [ours, clients[i] as ScriptSession])
      }
      const statements = new PrivilegeStatements(seed)
      for (let i = 0; i < STATEMENTS; i++) {
        const [account, text] = statements.next()
        if (await differs(account, text)) return report()
        if (/OWNER TO|REASSIGN/.test(text) && (await differs('root', USING_TABLES))) return report()
        const limiting = / VIEW |REASSIGN/.test(text) ? await reference.query(OVER_INVOKERS) : null
        for (const [view] of limiting && 'rows' in limiting ? limiting.rows : [])
          if (await differs('root', `ALTER VIEW ${view} OWNER TO root`)) return report()
        // PostgreSQL lets a session keep a role that it is no longer a member of.
        if (/^REVOKE \w+ FROM/.test(text)) for (const name of LOGINS) await differs(name, 'RESET ROLE')
      }
      return null
    } finally {
      for (const client of clients) client.close()
    }
  })
}
