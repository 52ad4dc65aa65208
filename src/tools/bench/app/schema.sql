-- A multi-tenant issue tracker. Project p belongs to tenant 1 + (p - 1) / 5, and user u to tenant 1 + (u - 1) / 25.
-- Issues are skewed: tenant 1 has about a quarter, and tenant 150 about 80. Tenant 2 has no recent issues or events.
-- All data is fixed, except sessions.expires_at, which is relative to the time of the load.
CREATE TABLE tenants (id serial PRIMARY KEY, slug text NOT NULL UNIQUE, plan text NOT NULL);
CREATE TABLE users (id serial PRIMARY KEY, tenant_id int NOT NULL, email varchar(254) NOT NULL UNIQUE, name text NOT NULL, is_staff boolean NOT NULL);
CREATE TABLE projects (id serial PRIMARY KEY, tenant_id int NOT NULL, name text NOT NULL, archived boolean NOT NULL);
CREATE TABLE labels (id serial PRIMARY KEY, tenant_id int NOT NULL, name text NOT NULL, UNIQUE (tenant_id, name));
CREATE TABLE issues (id bigserial PRIMARY KEY, tenant_id int NOT NULL, project_id int NOT NULL, author_id int NOT NULL, assignee_id int, state text NOT NULL, priority int NOT NULL, pinned boolean NOT NULL, slug varchar(64) NOT NULL, title text NOT NULL, meta jsonb NOT NULL, comment_count int NOT NULL DEFAULT 0, created_at timestamptz NOT NULL, deleted_at timestamptz);
CREATE TABLE issue_labels (issue_id bigint NOT NULL, label_id int NOT NULL, PRIMARY KEY (issue_id, label_id));
CREATE TABLE comments (id bigserial PRIMARY KEY, issue_id bigint NOT NULL, author_id int NOT NULL, body text NOT NULL, created_at timestamptz NOT NULL DEFAULT now());
CREATE TABLE events (id bigserial PRIMARY KEY, tenant_id int NOT NULL, actor_id int NOT NULL, subject_type text NOT NULL, subject_id bigint NOT NULL, kind text NOT NULL, payload text NOT NULL, created_at timestamptz NOT NULL, sent_at timestamptz);
CREATE TABLE sessions (token text PRIMARY KEY, user_id int NOT NULL, expires_at timestamptz NOT NULL, revoked_at timestamptz);
CREATE TABLE usage (tenant_id int NOT NULL, day date NOT NULL, calls bigint NOT NULL, PRIMARY KEY (tenant_id, day));
CREATE TABLE jobs (id bigserial PRIMARY KEY, queue text NOT NULL, state text NOT NULL, priority int NOT NULL, run_at timestamptz NOT NULL, attempts int NOT NULL DEFAULT 0, args jsonb NOT NULL);

INSERT INTO tenants (slug, plan) SELECT 'tenant-' || g, CASE WHEN g <= 10 THEN 'enterprise' ELSE 'free' END FROM generate_series(1, 200) g;
INSERT INTO users (tenant_id, email, name, is_staff) SELECT 1 + (g - 1) / 25, 'User' || g || '@example.com', 'User ' || g, g % 500 = 0 FROM generate_series(1, 5000) g;
INSERT INTO projects (tenant_id, name, archived) SELECT 1 + (g - 1) / 5, 'Project ' || g, g % 10 = 0 FROM generate_series(1, 1000) g;
INSERT INTO labels (tenant_id, name) SELECT 1 + (g - 1) / 5, (ARRAY['bug', 'feature', 'docs', 'question', 'security'])[1 + (g - 1) % 5] FROM generate_series(1, 1000) g;
INSERT INTO issues (tenant_id, project_id, author_id, assignee_id, state, priority, pinned, slug, title, meta, created_at, deleted_at)
SELECT t + 1, 5 * t + 1 + g / 3 % 5, 25 * t + 1 + g / 7 % 25, CASE WHEN g % 499 <> 0 THEN 25 * t + 1 + g / 11 % 25 END,
  CASE WHEN g % 503 = 0 THEN 'blocked' WHEN g % 9 = 0 THEN 'open' ELSE 'closed' END, g % 4, g % 997 = 0, substr(md5(g::text), 1, 12), 'Issue ' || g || ' ' || md5(g::text),
  jsonb_build_object('ref', 'EXT-' || g, 'points', g % 8), timestamptz '2024-01-01 00:00+00' + g * interval '10 minutes', CASE WHEN g % 41 = 0 THEN timestamptz '2025-01-01 00:00+00' END
FROM (SELECT g, CASE WHEN t = 1 AND g > 20000 THEN 2 ELSE t END AS t FROM (SELECT g, (r * r * r * r / 50000000000000)::int AS t FROM (SELECT g, g::bigint * 7919 % 9973 AS r FROM generate_series(1, 50000) g) a) b) c;
INSERT INTO issue_labels SELECT id, 5 * (tenant_id - 1) + CASE WHEN id % 202 = 0 THEN 5 ELSE 1 + id / 2 % 4 END FROM issues WHERE id % 2 = 0;
INSERT INTO comments (issue_id, author_id, body, created_at) SELECT CASE WHEN g % 40 = 0 THEN 777 ELSE 1 + g * 7919 % 49999 END, 1 + g * 31 % 4999, 'Comment ' || g || repeat(' word', 15), timestamptz '2024-01-01 00:00+00' + g * interval '6 minutes' FROM generate_series(1, 80000) g;
INSERT INTO events (tenant_id, actor_id, subject_type, subject_id, kind, payload, created_at, sent_at)
SELECT t + 1, 25 * t + 1 + g / 7 % 25, CASE WHEN g % 10 = 0 THEN 'Comment' ELSE 'Issue' END, 1 + g * 4001 % 50000, CASE WHEN g % 1009 = 0 THEN 'export' WHEN g % 5 = 0 THEN 'update' ELSE 'view' END,
  repeat(md5(g::text), 4), timestamptz '2024-01-01 00:00+00' + g * interval '3 minutes', CASE WHEN g <= 149900 THEN timestamptz '2024-01-01 00:01+00' + g * interval '3 minutes' END
FROM (SELECT g, CASE WHEN t = 1 AND g > 60000 THEN 2 ELSE t END AS t FROM (SELECT g, (r * r * r * r / 50000000000000)::int AS t FROM (SELECT g, g::bigint * 7919 % 9973 AS r FROM generate_series(1, 150000) g) a) b) c;
INSERT INTO sessions SELECT md5(g::text), 1 + g % 5000, now() + CASE WHEN g % 400 = 0 THEN interval '-60 days' ELSE interval '3650 days' END + g * interval '1 second', CASE WHEN g > 10000 THEN timestamptz '2025-01-01 00:00+00' END FROM generate_series(1, 20000) g;
INSERT INTO usage SELECT 1 + g % 200, date '2024-01-01' + g / 200, g FROM generate_series(0, 3999) g;
INSERT INTO jobs (queue, state, priority, run_at, args) SELECT CASE WHEN g % 20 = 0 THEN 'mail' ELSE 'default' END, CASE WHEN g % 101 = 0 THEN 'running' ELSE 'available' END, g % 3, timestamptz '2024-01-01 00:00+00' + g * interval '1 second', jsonb_build_object('issue', g) FROM generate_series(1, 40000) g;

CREATE INDEX users_tenant ON users (tenant_id);
CREATE UNIQUE INDEX users_lower_email ON users (lower(email));
CREATE INDEX projects_tenant ON projects (tenant_id);
CREATE INDEX issues_state ON issues (state);
CREATE INDEX issues_tenant_created ON issues (tenant_id, created_at);
CREATE INDEX issues_project ON issues (project_id);
CREATE INDEX issues_author ON issues (author_id);
CREATE INDEX issues_assignee ON issues (assignee_id);
CREATE INDEX issues_created ON issues (created_at);
CREATE INDEX issues_pinned ON issues (pinned);
CREATE INDEX issues_slug ON issues (slug varchar_pattern_ops);
CREATE INDEX issues_ref ON issues ((meta ->> 'ref'));
CREATE INDEX issues_open ON issues (project_id, priority) WHERE state = 'open' AND deleted_at IS NULL;
CREATE INDEX issue_labels_label ON issue_labels (label_id);
CREATE INDEX comments_issue ON comments (issue_id, created_at);
CREATE INDEX comments_author ON comments (author_id);
CREATE INDEX events_tenant ON events (tenant_id);
CREATE INDEX events_subject ON events (subject_type, subject_id);
CREATE INDEX events_created ON events (created_at);
CREATE INDEX events_unsent ON events (id) WHERE sent_at IS NULL;
CREATE INDEX sessions_expires ON sessions (expires_at);
CREATE INDEX sessions_live ON sessions (user_id) WHERE revoked_at IS NULL;
CREATE INDEX jobs_poll ON jobs (state, queue, priority, run_at, id);
ALTER TABLE users ADD FOREIGN KEY (tenant_id) REFERENCES tenants;
ALTER TABLE projects ADD FOREIGN KEY (tenant_id) REFERENCES tenants;
ALTER TABLE issues ADD FOREIGN KEY (project_id) REFERENCES projects ON DELETE CASCADE, ADD FOREIGN KEY (author_id) REFERENCES users;
ALTER TABLE issue_labels ADD FOREIGN KEY (issue_id) REFERENCES issues ON DELETE CASCADE, ADD FOREIGN KEY (label_id) REFERENCES labels;
ALTER TABLE comments ADD FOREIGN KEY (issue_id) REFERENCES issues ON DELETE CASCADE, ADD FOREIGN KEY (author_id) REFERENCES users;
CREATE VIEW issue_list AS SELECT i.id, i.tenant_id, i.title, i.state, i.created_at, p.name AS project, u.name AS author FROM issues i JOIN projects p ON p.id = i.project_id LEFT JOIN users u ON u.id = i.author_id WHERE i.deleted_at IS NULL;
CREATE VIEW live_issues AS SELECT * FROM issues WHERE deleted_at IS NULL;
CREATE VIEW comment_totals AS SELECT issue_id, count(*) AS n, max(created_at) AS last_at FROM comments GROUP BY issue_id;

-- Workers have finished 32,000 jobs.
DELETE FROM jobs WHERE id <= 4000;
DELETE FROM jobs WHERE id <= 8000;
DELETE FROM jobs WHERE id <= 12000;
DELETE FROM jobs WHERE id <= 16000;
DELETE FROM jobs WHERE id <= 20000;
DELETE FROM jobs WHERE id <= 24000;
DELETE FROM jobs WHERE id <= 28000;
DELETE FROM jobs WHERE id <= 32000;
