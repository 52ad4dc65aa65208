/** The requests of a web application whose round trips between nodes are counted, as node-postgres sends them. */
import { bind, describe, execute, parse, query, SYNC } from './messages.ts'

/** A statement and its parameters. */
type Statement = readonly [text: string, ...values: string[]]

const ROWS = 1_000

export const WEB_SCHEMA = `
  CREATE TABLE users (id serial PRIMARY KEY, name text NOT NULL);
  CREATE TABLE issues (id bigserial PRIMARY KEY, author_id int NOT NULL REFERENCES users, comment_count int NOT NULL);
  CREATE TABLE comments (id bigserial PRIMARY KEY, issue_id bigint NOT NULL REFERENCES issues,
    author_id int NOT NULL REFERENCES users, body text NOT NULL);
  CREATE INDEX ON comments (issue_id);
  CREATE TABLE events (id bigserial PRIMARY KEY, issue_id bigint NOT NULL, kind text NOT NULL);
  INSERT INTO users (name) SELECT 'User ' || g FROM generate_series(1, ${ROWS}) g;
  INSERT INTO issues (author_id, comment_count) SELECT g, 0 FROM generate_series(1, ${ROWS}) g`

const SELECT_USER = 'SELECT * FROM users WHERE id = $1'
const INSERT_COMMENT = 'INSERT INTO comments (issue_id, author_id, body) VALUES ($1, $2, $3) RETURNING id'
const UPDATE_ISSUE = 'UPDATE issues SET comment_count = comment_count + 1 WHERE id = $1'

const REQUESTS = {
  'SELECT by key': (id) => [[SELECT_USER, id]],
  INSERT: (id) => [[INSERT_COMMENT, id, id, 'Looks good']],
  'BEGIN, INSERT, UPDATE, COMMIT': (id) => [
    ['BEGIN'],
    [INSERT_COMMENT, id, id, 'Looks good'],
    [UPDATE_ISSUE, id],
    ['COMMIT'],
  ],
  'Seven statements in a transaction': (id) => [
    ['BEGIN'],
    [SELECT_USER, id],
    ['SELECT * FROM issues WHERE id = $1 FOR UPDATE', id],
    [INSERT_COMMENT, id, id, 'Looks good'],
    [UPDATE_ISSUE, id],
    ['INSERT INTO events (issue_id, kind) VALUES ($1, $2)', id, 'comment'],
    ['SELECT count(*) FROM comments WHERE issue_id = $1', id],
    ['SELECT c.body, u.name FROM comments c JOIN users u ON u.id = c.author_id WHERE c.issue_id = $1', id],
    ['COMMIT'],
  ],
} satisfies Record<string, (id: string) => readonly Statement[]>

export type WebRequest = keyof typeof REQUESTS

export const WEB_REQUESTS = Object.keys(REQUESTS) as WebRequest[]

/** The messages of each statement of the `run`th such request. A client waits for each answer before it goes on. */
export function exchangesOf(request: WebRequest, run: number): Buffer[][] {
  const statements: readonly Statement[] = REQUESTS[request](`${1 + (run % ROWS)}`)
  return statements.map(([text, ...values]) =>
    values.length === 0 ? [query(text)] : [parse('', text), bind('', values), describe('P'), execute(), SYNC],
  )
}
