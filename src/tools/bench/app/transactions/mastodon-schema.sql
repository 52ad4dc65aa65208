-- A social network, modeled on Mastodon: ids from a function, partial and expression indexes, and counters in tables of their own.
CREATE SEQUENCE status_numbers;
CREATE FUNCTION status_id() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (extract(epoch FROM now()) * 1000)::bigint * 65536 + nextval('status_numbers') % 65536; END $$;
CREATE TABLE accounts (
  id bigserial PRIMARY KEY, username varchar NOT NULL DEFAULT '', domain varchar, display_name varchar NOT NULL DEFAULT '', note text NOT NULL DEFAULT '',
  public_key text NOT NULL DEFAULT '', uri varchar NOT NULL DEFAULT '', url varchar, inbox_url varchar NOT NULL DEFAULT '', avatar_file_name varchar,
  avatar_file_size int, locked boolean NOT NULL DEFAULT false, discoverable boolean, fields jsonb, also_known_as varchar[], silenced_at timestamp,
  suspended_at timestamp, created_at timestamp NOT NULL DEFAULT now(), updated_at timestamp NOT NULL DEFAULT now());
CREATE UNIQUE INDEX ON accounts (lower(username), coalesce(lower(domain), ''));
CREATE TABLE conversations (id bigserial PRIMARY KEY, uri varchar, created_at timestamp NOT NULL, updated_at timestamp NOT NULL);
CREATE UNIQUE INDEX ON conversations (uri) WHERE uri IS NOT NULL;
CREATE TABLE statuses (
  id bigint PRIMARY KEY DEFAULT status_id(), uri varchar, url varchar, text text NOT NULL DEFAULT '', spoiler_text text NOT NULL DEFAULT '',
  account_id bigint NOT NULL REFERENCES accounts ON DELETE CASCADE, in_reply_to_id bigint REFERENCES statuses ON DELETE SET NULL,
  in_reply_to_account_id bigint REFERENCES accounts ON DELETE SET NULL, reblog_of_id bigint REFERENCES statuses ON DELETE CASCADE,
  conversation_id bigint, application_id bigint, poll_id bigint, sensitive boolean NOT NULL DEFAULT false, visibility int NOT NULL DEFAULT 0,
  reply boolean NOT NULL DEFAULT false, local boolean, trendable boolean, language varchar, ordered_media_attachment_ids bigint[],
  created_at timestamp NOT NULL, updated_at timestamp NOT NULL, edited_at timestamp, deleted_at timestamp);
CREATE INDEX ON statuses (account_id, id DESC, visibility, updated_at) WHERE deleted_at IS NULL;
CREATE INDEX ON statuses (account_id);
CREATE INDEX ON statuses (id DESC, account_id) WHERE (local OR uri IS NULL) AND deleted_at IS NULL AND visibility = 0 AND reblog_of_id IS NULL;
CREATE INDEX ON statuses (deleted_at) WHERE deleted_at IS NOT NULL;
CREATE INDEX ON statuses (in_reply_to_id) WHERE in_reply_to_id IS NOT NULL;
CREATE INDEX ON statuses (in_reply_to_account_id) WHERE in_reply_to_account_id IS NOT NULL;
CREATE INDEX ON statuses (reblog_of_id, account_id);
CREATE UNIQUE INDEX ON statuses (uri) WHERE uri IS NOT NULL;
CREATE TABLE tags (id bigserial PRIMARY KEY, name varchar NOT NULL DEFAULT '', usable boolean, listable boolean, last_status_at timestamp);
CREATE UNIQUE INDEX ON tags (lower(name));
CREATE TABLE statuses_tags (
  status_id bigint REFERENCES statuses ON DELETE CASCADE, tag_id bigint REFERENCES tags ON DELETE CASCADE, PRIMARY KEY (tag_id, status_id));
CREATE INDEX ON statuses_tags (status_id);
CREATE TABLE account_stats (
  id bigserial PRIMARY KEY, account_id bigint NOT NULL UNIQUE REFERENCES accounts ON DELETE CASCADE, statuses_count bigint NOT NULL DEFAULT 0,
  following_count bigint NOT NULL DEFAULT 0, followers_count bigint NOT NULL DEFAULT 0, last_status_at timestamp,
  created_at timestamp NOT NULL, updated_at timestamp NOT NULL);
CREATE INDEX ON account_stats (last_status_at DESC NULLS LAST, account_id);

INSERT INTO accounts (username, display_name, note, public_key, fields)
  SELECT 'user' || i, 'User ' || i, 'Gardens, trains and compilers', repeat(md5(i::text), 14), '[{"name": "Site", "value": "example.test"}]' FROM generate_series(1, 2000) i;
INSERT INTO tags (name) SELECT 'Topic' || i FROM generate_series(1, 500) i;
INSERT INTO statuses (id, uri, text, account_id, local, language, created_at, updated_at)
  SELECT i, 'https://example.test/statuses/' || i, 'Hello ' || md5(i::text), i, true, 'en', now(), now() FROM generate_series(1, 2000) i;
INSERT INTO account_stats (account_id, created_at, updated_at) SELECT i, now(), now() FROM generate_series(1, 1500) i;
ANALYZE;
