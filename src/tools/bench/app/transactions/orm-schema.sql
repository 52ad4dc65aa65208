-- An issue tracker with serial keys and foreign keys.
CREATE TABLE users (id serial PRIMARY KEY, email varchar(254) NOT NULL UNIQUE, name text NOT NULL);
CREATE TABLE issues (
  id bigserial PRIMARY KEY, author_id int NOT NULL REFERENCES users, state text NOT NULL, title text NOT NULL,
  comment_count int NOT NULL DEFAULT 0, created_at timestamptz NOT NULL DEFAULT now());
CREATE TABLE comments (
  id bigserial PRIMARY KEY, issue_id bigint NOT NULL REFERENCES issues ON DELETE CASCADE, author_id int NOT NULL REFERENCES users,
  body text NOT NULL, created_at timestamptz NOT NULL DEFAULT now());
CREATE INDEX ON issues (author_id);
CREATE INDEX ON issues (state, created_at);
CREATE INDEX ON comments (issue_id, created_at);
CREATE INDEX ON comments (author_id);

INSERT INTO users (email, name) SELECT g || '@example.com', 'User ' || g FROM generate_series(1, 1000) g;
INSERT INTO issues (author_id, state, title) SELECT 1 + g % 1000, 'open', 'Issue ' || md5(g::text) FROM generate_series(1, 10000) g;
ANALYZE;
