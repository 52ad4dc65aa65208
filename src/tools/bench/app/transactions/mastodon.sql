-- Posting a reply with a hashtag, in the style of Rails: prepared statements, a savepoint and an upsert of a counter.
\set account random(1, 2000)
\set parent random(1, 2000)
\set topic random(1, 500)
BEGIN;
SELECT "accounts".* FROM "accounts" WHERE "accounts"."id" = :account LIMIT 1;
INSERT INTO "conversations" ("uri", "created_at", "updated_at") VALUES (NULL, now(), now()) RETURNING "id" \gset conversation_
INSERT INTO "statuses" ("text", "account_id", "in_reply_to_id", "in_reply_to_account_id", "conversation_id", "application_id", "reply", "local", "language",
    "ordered_media_attachment_ids", "created_at", "updated_at")
  VALUES ('The night train was on time for once, and the dining car was open until the border. Would go again.', :account, :parent, :parent, :conversation_id, 1,
    TRUE, TRUE, 'en', '{}', now(), now()) RETURNING "id" \gset status_
UPDATE "statuses" SET "uri" = 'https://example.test/statuses/' || :status_id::bigint WHERE "statuses"."id" = :status_id;
SAVEPOINT active_record_1;
SELECT "tags"."id" FROM "tags" WHERE LOWER("tags"."name") = LOWER('topic' || :topic::int) ORDER BY "tags"."id" ASC LIMIT 1 \gset tag_
INSERT INTO "statuses_tags" ("status_id", "tag_id") VALUES (:status_id, :tag_id);
RELEASE SAVEPOINT active_record_1;
INSERT INTO account_stats (account_id, statuses_count, created_at, updated_at, last_status_at) VALUES (:account, 1, now(), now(), now())
  ON CONFLICT (account_id) DO UPDATE SET statuses_count = account_stats.statuses_count + 1, last_status_at = now(), updated_at = now() RETURNING id;
COMMIT;
