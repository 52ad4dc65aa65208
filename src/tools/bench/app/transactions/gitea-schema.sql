-- A code forge, modeled on Gitea: wide rows, an index on most columns, times as integers, and no foreign keys.
CREATE TABLE issue (
  id bigserial PRIMARY KEY, repo_id bigint, "index" bigint, poster_id bigint, original_author varchar(255), original_author_id bigint, name varchar(255),
  content text, content_version int NOT NULL DEFAULT 0, milestone_id bigint, priority int, is_closed bool, is_pull bool, num_comments int, ref varchar(255),
  pin_order int DEFAULT 0, deadline_unix bigint, created_unix bigint, updated_unix bigint, closed_unix bigint, is_locked bool NOT NULL DEFAULT false);
CREATE UNIQUE INDEX ON issue (repo_id, "index");
CREATE INDEX ON issue (repo_id);
CREATE INDEX ON issue (poster_id);
CREATE INDEX ON issue (original_author_id);
CREATE INDEX ON issue (milestone_id);
CREATE INDEX ON issue (is_closed);
CREATE INDEX ON issue (is_pull);
CREATE INDEX ON issue (deadline_unix);
CREATE INDEX ON issue (created_unix);
CREATE INDEX ON issue (updated_unix);
CREATE INDEX ON issue (closed_unix);
CREATE TABLE comment (
  id bigserial PRIMARY KEY, type int, poster_id bigint, original_author varchar(255), original_author_id bigint, issue_id bigint, label_id bigint,
  old_milestone_id bigint, milestone_id bigint, assignee_id bigint, removed_assignee bool, resolve_doer_id bigint, old_title varchar(255), new_title varchar(255),
  dependent_issue_id bigint, commit_id bigint, line bigint, tree_path varchar(4000), content text, patch text, created_unix bigint, updated_unix bigint,
  commit_sha varchar(64), review_id bigint, invalidated bool, ref_repo_id bigint, ref_issue_id bigint, ref_comment_id bigint, ref_action smallint, ref_is_pull bool);
CREATE INDEX ON comment (type);
CREATE INDEX ON comment (poster_id);
CREATE INDEX ON comment (issue_id);
CREATE INDEX ON comment (dependent_issue_id);
CREATE INDEX ON comment (created_unix);
CREATE INDEX ON comment (updated_unix);
CREATE INDEX ON comment (review_id);
CREATE INDEX ON comment (ref_repo_id);
CREATE INDEX ON comment (ref_issue_id);
CREATE INDEX ON comment (ref_comment_id);
CREATE TABLE action (
  id bigserial PRIMARY KEY, user_id bigint, op_type int, act_user_id bigint, repo_id bigint, comment_id bigint, is_deleted bool NOT NULL DEFAULT false,
  ref_name varchar(255), is_private bool NOT NULL DEFAULT false, content text, created_unix bigint);
CREATE INDEX ON action (comment_id);
CREATE INDEX ON action (repo_id, user_id, is_deleted);
CREATE INDEX ON action (act_user_id, repo_id, created_unix, user_id, is_deleted);
CREATE INDEX ON action (created_unix, user_id, is_deleted);

INSERT INTO issue (repo_id, "index", poster_id, original_author, original_author_id, name, content, milestone_id, priority, is_closed, is_pull, num_comments, ref,
    deadline_unix, created_unix, updated_unix, closed_unix)
  SELECT 1 + i % 100, 1 + i / 100, 1 + i % 500, '', 0, 'Issue ' || i, repeat(md5(i::text) || ' ', 12), 0, 0, i % 4 = 0, i % 3 = 0, 0, '', 0, 1700000000 + i, 1700000000 + i, 0
  FROM generate_series(1, 4000) i;
INSERT INTO comment (type, poster_id, issue_id, label_id, content, created_unix, updated_unix)
  SELECT 7, 1 + i % 500, i, 1 + i % 9, '1', 1700000000 + i, 1700000000 + i FROM generate_series(1, 4000) i;
ANALYZE;
