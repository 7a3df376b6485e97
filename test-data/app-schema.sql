-- A schema with much of what pg_dump can write. Tests load it, dump it, and load the dump.
CREATE EXTENSION citext;
CREATE SCHEMA "My App";
CREATE TYPE "My App".state AS ENUM ('new', 'it''s; done');
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE job_locks (name text PRIMARY KEY, owner text NOT NULL, ends_at timestamptz NOT NULL);
CREATE TABLE "My App"."Job;s" (
  id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, -- a comment; with a semicolon
  state "My App".state DEFAULT 'it''s; done',
  "end" positive,
  mail citext,
  note text
);
CREATE TABLE log (id serial, job int REFERENCES "My App"."Job;s", day date NOT NULL) PARTITION BY RANGE (day);
CREATE TABLE log_rest PARTITION OF log DEFAULT;
CREATE INDEX log_day ON log (day);
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $body$
BEGIN
  -- $$; /* '
  NEW.note := coalesce(NEW.note, $$none; at all$$);
  RETURN NEW;
END $body$;
CREATE TRIGGER touch BEFORE UPDATE ON "My App"."Job;s" FOR EACH ROW EXECUTE FUNCTION touch();
CREATE VIEW notes AS SELECT id, note, CASE WHEN "end" > 1 THEN 'a' ELSE 'b' END AS kind FROM "My App"."Job;s" GROUP BY id;
CREATE RULE twice AS ON DELETE TO notes DO INSTEAD (DELETE FROM log; DELETE FROM job_locks);
CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM log;
/* a /* nested; */ comment */
COMMENT ON TABLE job_locks IS E'one\'s locks;\n\\restrict is text here';
INSERT INTO "My App"."Job;s" (mail, note) VALUES ('A@b', E'a;b\n\\.\n\t\\N \'€é'), (NULL, E'\nCOPY x FROM stdin;\n--');
INSERT INTO log (job, day) VALUES (1, '2026-01-01');
