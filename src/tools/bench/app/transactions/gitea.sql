-- Commenting on an issue, in the style of XORM: every column is named, and a counter is counted again. The values are in the text.
\set issue random(1, 4000)
\set repo 1 + :issue % 100
\set poster random(1, 500)
\set time random(1800000000, 1800100000)
BEGIN;
SELECT "id", "repo_id", "index", "poster_id", "original_author", "original_author_id", "name", "content", "content_version", "milestone_id", "priority", "is_closed",
    "is_pull", "num_comments", "ref", "pin_order", "deadline_unix", "created_unix", "updated_unix", "closed_unix", "is_locked"
  FROM "issue" WHERE "id" = :issue LIMIT 1;
INSERT INTO "comment" ("type", "poster_id", "original_author", "original_author_id", "issue_id", "label_id", "old_milestone_id", "milestone_id", "assignee_id",
    "removed_assignee", "resolve_doer_id", "old_title", "new_title", "dependent_issue_id", "commit_id", "line", "tree_path", "content", "patch", "created_unix",
    "updated_unix", "commit_sha", "review_id", "invalidated", "ref_repo_id", "ref_issue_id", "ref_comment_id", "ref_action", "ref_is_pull")
  VALUES (0, :poster, '', 0, :issue, 0, 0, 0, 0, false, 0, '', '', 0, 0, 0, '', 'I can reproduce this on the main branch, but only with an empty cache.', '', :time,
    :time, '', 0, false, 0, 0, 0, 0, false) RETURNING "id" \gset comment_
UPDATE "issue" SET "num_comments" = (SELECT count(*) FROM "comment" WHERE "issue_id" = :issue AND "type" IN (0, 22)) WHERE "id" = :issue;
UPDATE "issue" SET "updated_unix" = :time WHERE "id" = :issue;
INSERT INTO "action" ("user_id", "op_type", "act_user_id", "repo_id", "comment_id", "is_deleted", "ref_name", "is_private", "content", "created_unix")
  VALUES (:poster, 10, :poster, :repo, :comment_id, false, '', false, 'I can reproduce this on the main branch', :time) RETURNING "id";
COMMIT;
