-- An ORM's ordinary transaction.
\set issue random(1, 10000)
\set author random(1, 1000)
BEGIN;
INSERT INTO comments (issue_id, author_id, body) VALUES (:issue, :author, 'Looks good to me') RETURNING id;
UPDATE issues SET comment_count = comment_count + 1 WHERE id = :issue;
COMMIT;
