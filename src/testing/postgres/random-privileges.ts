/**
 * Generated owners, memberships, grants, policies and statements of several roles. Each statement must be allowed or
 * denied as in PostgreSQL, and return its rows. Errors are not compared, because Kvorum reports a hidden object as
 * missing.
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
const TABLE_PRIVILEGES = ['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'TRUNCATE', 'REFERENCES', 'TRIGGER']
const COLUMN_PRIVILEGES = ['SELECT', 'SELECT', 'INSERT', 'UPDATE', 'ALL']
const PREDEFINED = ['pg_read_all_data', 'pg_write_all_data']
const POLICIES = ['p', 'q', 'r', 's']

const SET_UP = [
  ...ROLES.map((role) => `CREATE ROLE ${role}${LOGINS.includes(role) ? ' LOGIN' : ''}`),
  // PostgreSQL gives it to everybody by default (F25).
  'GRANT CONNECT ON DATABASE kvorum TO PUBLIC',
  ...SCHEMAS.map((schema) => `CREATE SCHEMA ${schema}; GRANT ALL ON SCHEMA ${schema} TO ${ROLES}`),
  'GRANT CREATE ON SCHEMA public TO PUBLIC; CREATE SEQUENCE s',
  "CREATE FUNCTION one.f() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM one.a); END'",
]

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
      [45, () => [login, this.#access()]],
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
      [3, () => this.#action(['SELECT'], c.pick(VIEWS))],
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
    const what = `${privilege} (${columns}) ON ${c.pick(privilege === 'SELECT' ? [...TABLES, ...VIEWS] : TABLES)}`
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
      [4, () => `CREATE VIEW ${c.pick(VIEWS)} AS SELECT id, n FROM ${c.pick([...TABLES, ...VIEWS])}`],
      [1, () => `DROP TABLE ${table}`],
      [1, () => `DROP VIEW ${c.pick(VIEWS)}`],
      [1, () => `ALTER TABLE ${table} ALTER n SET DEFAULT ${c.below(5)}`],
      [1, () => `CREATE INDEX ON ${table} (n)`],
      [1, () => `COMMENT ON TABLE ${table} IS 'text'`],
      [1, () => `TRUNCATE ${table}`],
    )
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

  #access(): string {
    const c = this.#choices
    const [table, relation, id] = [c.pick(TABLES), c.pick([...TABLES, ...VIEWS]), c.below(6)]
    const insert = `INSERT INTO ${table} VALUES (${id}, ${c.below(5)}) ON CONFLICT`
    const where = c.pick(['', `WHERE id = ${id}`, 'WHERE n < 2'])
    const returning = c.pick(['', '', 'RETURNING n', 'RETURNING 1'])
    return c.weighted(
      [6, () => `SELECT ${c.pick(['*', 'count(*)', 'id', 'n'])} FROM ${relation} ${where}`],
      [
        1,
        () =>
          `SELECT a.id FROM ${table} a WHERE EXISTS (SELECT FROM ${relation} b WHERE b.id = a.${c.pick(['id', 'n'])})`,
      ],
      [1, () => `INSERT INTO ${table} (id) VALUES (${id}) ON CONFLICT DO NOTHING ${returning}`],
      [1, () => `SELECT id FROM ${table} ${where} FOR ${c.pick(['UPDATE', 'SHARE'])}`],
      [4, () => `${insert} DO NOTHING ${returning}`],
      [2, () => `${insert} (id) DO ${c.pick(['NOTHING', 'UPDATE SET n = 1', 'UPDATE SET n = excluded.n'])}`],
      [1, () => `INSERT INTO ${table} SELECT * FROM ${relation} ON CONFLICT DO NOTHING`],
      [3, () => `UPDATE ${table} SET n = ${c.pick(['2', '(n + 1) % 5'])} ${where} ${returning}`],
      [2, () => `DELETE FROM ${table} ${where} ${returning}`],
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
  // PostgreSQL also revokes from each column, and fails if the role has no privilege that columns can have.
  const answer = await theirs.query(text)
  return messageOf(answer).startsWith('permission denied for column') ? [] : [await ours.query(text), answer]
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
    for (const text of SET_UP) if (await differs('root', text)) return report()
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
        // PostgreSQL lets a session keep a role that it is no longer a member of.
        if (/^REVOKE \w+ FROM/.test(text)) for (const name of LOGINS) await differs(name, 'RESET ROLE')
      }
      return null
    } finally {
      for (const client of clients) client.close()
    }
  })
}
